/** The `doctor` check that compares the environment's DNS names with the account's hosted zones and their records. */
import { paginateListHostedZones, type ResourceRecordSet, Route53, type VPCRegion } from "@aws-sdk/client-route-53";
import { renderPath } from "../../../config/read/secret-text";
import { listGateways } from "../../../config/schema/gateways";
import { isWithin } from "../../../config/schema/host-schema";
import { planDns } from "../../../model/network/dns";
import { ignoreMissing } from "../../../operations/aws-error";
import { collect, connect } from "../../lib/aws/client";
import { tolerateDenial } from "./resource-lookups";
import { gather, type Results, report, type Surroundings } from "./result";

/** A Route 53 hosted zone that the VPC resolves. */
interface Zone {
  readonly id: string;
  readonly name: string;
  readonly isPrivate: boolean;
  readonly isInAccount: boolean;
}

/** Converts a DNS name from Route 53's form, which ends with a dot and has the octal code `\052` for an asterisk. */
function normalize(name = ""): string {
  return name.replace(/\.$/, "").replace("\\052", "*");
}

export async function checkDns({ config, getManaged }: Surroundings): Promise<Results> {
  const { account, applications, network } = config;
  const client = connect(Route53, account);
  const managed = [...(await getManaged())].map(String);
  const dns = planDns(config);
  const zones = new Map<string, Zone>();
  const inAccount = await collect(paginateListHostedZones({ client }, {}), (page) => page.HostedZones);
  const add = (path = "", name = "", isPrivate = true): void => {
    const id = path.replace("/hostedzone/", "");
    const isInAccount = inAccount.some(({ Id }) => Id?.endsWith(id));
    zones.set(id, { id, name: normalize(name), isPrivate, isInAccount });
  };
  for (const { Id, Name, Config: { PrivateZone = false } = {} } of inAccount) {
    if (!PrivateZone || Id?.endsWith(`/${dns.hostedZoneId}`)) add(Id, Name, PrivateZone);
  }
  const VPCId = network.vpcId ?? managed.find((id) => /^vpc-[0-9a-f]+$/.test(id));
  const addAssociated = async (): Promise<Results> => {
    if (VPCId === undefined) return [];
    const found = await client.listHostedZonesByVPC({ VPCId, VPCRegion: account.region as VPCRegion });
    for (const { HostedZoneId, Name } of found.HostedZoneSummaries ?? []) add(HostedZoneId, Name);
    return [];
  };
  const associated = addAssociated().catch(tolerateDenial(`ask the owner of ${VPCId} which private zones it has`));
  await Promise.allSettled([associated]);

  /**
   * Returns the first page of a zone's records, starting at `name`. One page is enough, because Route 53 sorts records
   * by their reversed labels, so that those at and below the name come first.
   */
  const listRecords = async (HostedZoneId: string, name: string): Promise<readonly ResourceRecordSet[]> => {
    const page = await client.listResourceRecordSets({ HostedZoneId, StartRecordName: name }).catch(ignoreMissing);
    return page?.ResourceRecordSets ?? [];
  };
  const checkHidden = async ({ id, name, isPrivate, isInAccount }: Zone): Promise<Results> => {
    if (dns.hostedZoneId !== undefined || managed.includes(id)) return [];
    const records = isInAccount && isWithin(dns.zone, name) ? await listRecords(id, dns.zone) : [];
    // Another private zone is hidden only if it has the same name, because of two private zones the more specific one
    // answers.
    const names = [...(isPrivate && name !== dns.zone ? [] : [name]), ...records.map(({ Name }) => normalize(Name))];
    const hidden = names.find((one) => isWithin(one, dns.zone) && one !== dns.apiName);
    if (hidden === undefined) return [];
    const found = `network.dnsZone: ${dns.zone} hides ${hidden} (zone ${id}) from the whole VPC`;
    return managed.includes(dns.zone)
      ? report("warn", `${found}; add the records that the VPC needs to the private zone`)
      : report("fail", `${found}; choose an unused name before the first up`);
  };
  // Names without a `hostedZoneId` are skipped, because the team provides their record and certificate, which may be
  // private.
  const names = listGateways(applications).flatMap(({ names, dnsRecord }) =>
    names.map(async ({ name, hostedZoneId, path }): Promise<Results> => {
      if (hostedZoneId === undefined) return [];
      // A standby's records aren't checked for conflicts, because a standby overwrites the records of its primary.
      const records = dnsRecord === "none" || config.standby !== undefined ? [] : await listRecords(hostedZoneId, name);
      // A record's ID in the state doesn't follow changes of its set identifier, so the alias target shows which record
      // is the stack's.
      const isInState = managed.some((id) => id.startsWith(`${hostedZoneId}_${name}_A`));
      const conflict = records
        .filter(({ Name, Type }) => normalize(Name) === name && (Type === "A" || Type === "CNAME"))
        .filter(({ AliasTarget }) => !(isInState && AliasTarget && managed.includes(normalize(AliasTarget.DNSName))))
        .find(({ Type, Weight }) => dnsRecord !== "shared" || Type !== "A" || Weight === undefined);
      const fix =
        dnsRecord === "shared" ? "make it a weighted A record" : "delete it, or set dnsRecord to shared or none";
      return [
        ...(conflict
          ? [`the stack does not own the ${conflict.Type} record of ${name} in ${hostedZoneId}; ${fix}`]
          : []),
        ...[...zones.values()]
          .filter((zone) => zone.isPrivate && isWithin(name, zone.name))
          .map(
            (zone) =>
              `the VPC's private zone ${zone.name} (${zone.id}) hides ${name} from pods and cert-manager, so no certificate is issued; use a name outside it, or your own certificate and record instead of hostedZoneId`,
          ),
      ].flatMap((problem) => report("fail", `${renderPath(path).replace("palisade:", "")}: ${problem}`));
    }),
  );
  return gather([associated, ...[...zones.values()].map(checkHidden), ...names], "no zone or record is in the way");
}
