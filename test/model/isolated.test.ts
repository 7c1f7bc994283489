/** An isolated environment reaches its own repositories and identity provider, and resolves only listed names. */
import { ConfigError, formatProblem } from "../../config/error";
import { checkConfig } from "../../config/read/check";
import { REGISTRIES_REQUIRING_MIRRORS } from "../../config/schema/registry-schema";
import type { StackConfig } from "../../config/schema/schema";
import { ROUTE53_RESOLVER_SERVICE } from "../../model/aws/route53-resolver";
import { compareConfigurations } from "../../model/change/compare";
import { buildDeployRolePolicies } from "../../model/deploy-role/policies";
import { collectRequiredActions, IAM_ACTIONS_BY_RESOURCE_TYPE } from "../../model/deploy-role/type-actions";
import { buildJwtAuthenticator, planAuthenticationFile } from "../../model/machine/authentication";
import { findConnectionBlocker } from "../../model/machine/blocked-connections";
import { cidrContains } from "../../model/network/cidr";
import { planDnsFirewall } from "../../model/network/dns-firewall";
import { buildPlan, planProblems } from "../../model/plan";
import { toFlatConfigMap } from "../support/config/arbitrary";
import { createExistingVpcSection } from "../support/config/existing-vpc";
import { createEditedSample } from "../support/config/sample";
import { BASE_STACK_FILES } from "../support/model/change/base-stack-files";
import { planEditedSample } from "../support/model/change/edited-configs";
import { listAuthorizedResourceTypes } from "../support/model/deploy-role/authorization-reference";
import { TEST_STATE_BACKEND } from "../support/model/deploy-role/backend";
import { simulateSinglePolicy } from "../support/model/iam-evaluator";

const CERTIFICATE = "-----BEGIN CERTIFICATE-----\nMAMCAQE=\n-----END CERTIFICATE-----\n";
const SIGN_ON = { issuerUrl: "https://login.corp.example.com", clientId: "a" };
const cloneFrom = (url: string) => ({ "gitOps.repositories": [{ namespace: "shop", url }] });
const mirrorAt = (host: string) => ({
  registryMirrors: REGISTRIES_REQUIRING_MIRRORS.map((registry) => ({
    registry,
    endpoint: `https://${host}/v2/${registry}`,
    cidrs: ["10.200.20.0/24"],
  })),
});

function load(keys: object): StackConfig {
  const isolated = {
    "network.mode": "isolated",
    "access.transitGatewayId": "tgw-0a1b2c3d4e5f60718",
    ...mirrorAt("mirror.example.com"),
  };
  const values = toFlatConfigMap(createEditedSample(Object.entries({ ...isolated, ...keys })));
  return checkConfig({ environment: "prod", values, isSecret: () => false }, planProblems).config;
}

function listProblems(keys: object): string {
  try {
    load(keys);
    return "";
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return error.problems.map(formatProblem).join("\n");
  }
}

function findFluxObject(config: StackConfig, name: RegExp): object | undefined {
  return buildPlan(config)
    .addOns.parts.flatMap((part) => ("objects" in part && part.name === "flux-system" ? part.objects : []))
    .find(({ metadata }) => name.test(metadata.name));
}

describe("servers in private networks", () => {
  const SERVERS = {
    "access.singleSignOn": { ...SIGN_ON, cidrs: ["10.200.40.0/24"], certificateAuthority: CERTIFICATE },
    ...cloneFrom("https://git.corp.example.com/shop"),
    "gitOps.cidrs": ["10.200.30.0/24"],
  };

  it.each(["isolated", "public-egress"])("are open to control plane nodes and not to workers: %s", (mode) => {
    const config = load({ ...SERVERS, "network.mode": mode });
    const { network, flows } = buildPlan(config);
    for (const host of ["10.200.30.5", "10.200.40.5"]) {
      const target = { protocol: "tcp", host, port: 443 } as const;
      expect(findConnectionBlocker({ config, network, flows }, "control-plane", target)).toBeUndefined();
      if (mode === "isolated")
        expect(findConnectionBlocker({ config, network, flows }, "worker", target)).toBe("security group");
    }
  });

  it("are open in the control plane's network ACL, for requests and replies", () => {
    const entries = buildPlan(load(SERVERS)).networkAcls.find(({ segment }) => segment === "control-plane")?.entries;
    const isOpen = (wanted: string, port: number) =>
      entries?.some(
        ({ direction, cidr, fromPort, toPort }) =>
          direction === wanted && cidrContains(cidr, "10.200.30.0/24") && fromPort <= port && port <= toPort,
      );
    expect([isOpen("egress", 443), isOpen("ingress", 40_000)]).toEqual([true, true]);
  });

  it("are open to Flux, even inside a destination of the teams", () => {
    const company = { name: "company", reason: "r", cidrs: ["10.200.0.0/16"], ports: [443] };
    const config = load({ ...SERVERS, "network.destinations": [company] });
    expect(findFluxObject(config, /^allow-private-repositories$/)).toMatchObject({
      spec: { egress: [{ to: [{ ipBlock: { cidr: "10.200.30.0/24" } }], ports: [{ port: 443 }] }] },
    });
    expect(findFluxObject(config, /^deny-/)).toBeUndefined();
  });

  it("need no cidrs on a mirror's host, and Flux trusts the mirror's CA", () => {
    const roots = { "talos.trustedRoots": [{ name: "company", certificates: CERTIFICATE }] };
    const config = load({ ...cloneFrom("oci://mirror.example.com/shop"), ...roots });
    expect(JSON.stringify(findFluxObject(config, /^allow-private-repositories$/))).toContain("10.200.20.0/24");
    expect(findFluxObject(config, /^trusted-roots-/)).toMatchObject({ data: { "trusted-roots.pem": CERTIFICATE } });
    const online = load({ ...cloneFrom("oci://mirror.example.com/shop"), ...roots, "network.mode": "public-egress" });
    expect(findFluxObject(online, /^trusted-roots-|^allow-private/)).toBeUndefined();
  });

  it("give the API server the identity provider's CA, as a file on Talos 1.13", () => {
    const { cluster } = buildPlan(load(SERVERS)).machines;
    expect(cluster.singleSignOn && buildJwtAuthenticator(cluster.singleSignOn)).toMatchObject({
      issuer: { certificateAuthority: CERTIFICATE },
    });
    expect(JSON.stringify(planAuthenticationFile(cluster))).toContain("MAMCAQE=");
  });

  it.each<[object, RegExp]>([
    [{ "access.singleSignOn": SIGN_ON }, /add "cidrs: .*" to palisade:access.singleSignOn, .* login.corp.example.com/],
    [cloneFrom("https://10.200.30.5/shop"), /add "cidrs: \[10.200.30.5\/32\]" to palisade:gitOps/],
    [{ ...SERVERS, ...cloneFrom("https://10.200.31.5/shop") }, /is outside palisade:gitOps.cidrs/],
    [{ ...SERVERS, "gitOps.cidrs": ["10.244.0.0/24"] }, /overlaps palisade:network.podCidr/],
    [{ ...SERVERS, "access.transitGatewayId": undefined }, /gitOps.cidrs\[0\].*has no route/],
    [{ "gitOps.cidrs": ["10.200.30.0/24"] }, /unused without repositories/],
  ])("rejects %j", (keys, message) => expect(listProblems(keys)).toMatch(message));
});

describe("network.dnsAllowList", () => {
  const LIMITED = { "network.dnsAllowList": ["ldap.example.com"] };

  /** Matches as AWS documents it: a wildcard stands for one or more labels. */
  function resolves(config: StackConfig, name: string): boolean {
    const domains = planDnsFirewall(config)?.allowed.domains ?? [];
    return domains.some((entry) =>
      entry.startsWith("*.") ? `${name}.`.endsWith(entry.slice(1)) : `${name}.` === entry,
    );
  }

  it("allows the listed names and those that the plan needs, and no others", () => {
    const config = load({
      ...LIMITED,
      "access.singleSignOn": { ...SIGN_ON, cidrs: ["10.200.40.0/24"] },
      "applications.images": ["111122223333.dkr.ecr.eu-central-1.amazonaws.com/shop/"],
      "logs.siem": { endpoint: "tls://siem.example.com:6514", cidrs: ["10.200.50.0/24"] },
      "network.workloadBuckets": ["uploads"],
      "network.destinations": [{ name: "db", reason: "r", subnets: "database", ports: [5432] }],
    });
    const { dns, storage } = buildPlan(config);
    const backups = storage.buckets.find(({ key }) => key === "backups")?.name;
    const ofAws = ["sts", "kms", "api.ecr", "111122223333.dkr.ecr", "s3", "uploads.s3", `${backups}.s3`, "a.elb"];
    const needed = [
      ...ofAws.map((name) => `${name}.eu-central-1.amazonaws.com`),
      ...["ldap", "mirror", "siem", "login.corp"].map((name) => `${name}.example.com`),
      "prod-eu-central-1-starport-layer-bucket.s3.eu-central-1.amazonaws.com",
      "db.abc.eu-central-1.rds.amazonaws.com",
      "ip-10-20-16-4.eu-central-1.compute.internal",
      dns.apiName,
    ];
    expect(needed.filter((name) => !resolves(config, name))).toEqual([]);
    const others = ["data.ldap.example.com", "example.org", "stranger.s3.eu-central-1.amazonaws.com"];
    expect(others.filter((name) => resolves(config, name))).toEqual([]);
  });

  it("allows what an idle bastion looks up, so that it raises no alarm", () => {
    const bastion = { image: { owner: "137112412989", name: "al2023-ami-2023.12.20260914.0-kernel-6.18-x86_64" } };
    const config = load({ ...LIMITED, "access.bastion": bastion });
    const names = [
      "time.aws.com",
      "ec2messages.eu-central-1.amazonaws.com",
      "al2023-repos-eu-central-1-de612dc2.s3.dualstack.eu-central-1.amazonaws.com",
    ];
    expect(names.filter((name) => !resolves(config, name))).toEqual([]);
  });

  it.each<[unknown, unknown, RegExp]>([
    [undefined, [], /^blocks DNS queries/],
    [[], undefined, /^lets every name resolve/],
    [[], ["a.example.com"], /^lets pods and nodes resolve more names$/],
    [["a.example.com"], [], /^stops the removed names from resolving$/],
  ])("describes a change from %j to %j", (before, after, text) => {
    const describeList = (names: unknown) =>
      planEditedSample({ ...BASE_STACK_FILES.isolated, "network.dnsAllowList": names }).configuration;
    const effects = compareConfigurations(describeList(before), describeList(after));
    expect(effects.flatMap((effect) => (/IAM/.test(effect.text) ? [] : effect.text))).toEqual([
      expect.stringMatching(text),
    ]);
  });

  it("plans another rule for another list, so that both exist while nodes are replaced", () => {
    const [before, after] = ["old", "new"].map(
      (host) => planDnsFirewall(load({ ...LIMITED, ...mirrorAt(`${host}.example.com`) }))?.allowed,
    );
    expect(after?.key).not.toBe(before?.key);
    expect(after?.priority).not.toBe(before?.priority);
    expect(planDnsFirewall(load({}))).toBeUndefined();
  });

  it.each<[object, RegExp]>([
    [{ "network.dnsAllowList": ["*", "*.com", "https://a.example.com"] }, /\[0\].*\n.*\[1\].*\n.*\[2\].*DNS name/],
    [{ ...LIMITED, "network.mode": "public-egress" }, /needs network.mode: isolated/],
    [{ network: { ...createExistingVpcSection(3), mode: "isolated", dnsAllowList: [] } }, /ask the VPC's owner/],
  ])("rejects %j", (keys, message) => expect(listProblems(keys)).toMatch(message));

  it("lets the deploy role manage its own firewall, and only read another environment's", () => {
    const policies = buildDeployRolePolicies(
      load(LIMITED),
      Object.keys(IAM_ACTIONS_BY_RESOURCE_TYPE),
      TEST_STATE_BACKEND,
    );
    const Statement = policies.flatMap(({ document }) => document.Statement);
    const actions = [...collectRequiredActions(Object.keys(ROUTE53_RESOLVER_SERVICE.types))].filter((action) =>
      action.startsWith("route53resolver:"),
    );
    const listAllowed = (owner: string) =>
      actions.filter((action) => {
        const isCreation = /:(?:Associate|CreateFirewall(?:DomainList|RuleGroup))/.test(action);
        const context = { [`aws:${isCreation ? "Request" : "Resource"}Tag/palisade:environment`]: owner };
        const types = listAuthorizedResourceTypes(action).filter(({ type }) => /^firewall-(?:domain|rule)/.test(type));
        expect(types).not.toEqual([]);
        return types.every(({ type }) => {
          const resource = `arn:aws:route53resolver:eu-central-1:111122223333:${type}/rslvr-1`;
          return simulateSinglePolicy({ Statement }, { action, resource, context }) === "allowed";
        });
      });
    expect(listAllowed("prod")).toEqual(actions);
    expect(listAllowed("other")).toEqual(actions.filter((action) => /:(?:Get|List)/.test(action)));
  });
});
