import * as cloudwatch from "@pulumi/aws/cloudwatch";
import * as ec2clientvpn from "@pulumi/aws/ec2clientvpn";
import type * as pulumi from "@pulumi/pulumi";
import { type ClientVpnPlan, REVOCATION_LIST_WARNING_DAYS } from "../../model/access";
import { Component, planned, tagged } from "../component";
import type { BaseInfrastructure } from "../foundation";
import { createPulumiRunError } from "../nodes/imported-secrets";
import { getSubnetId, type SubnetIdsByTierAndZone } from "../nodes/instance";
import { whenResolved, withFallbackIfUnknown } from "../when-resolved";

export interface ClientVpnArgs {
  /** The Client VPN's plan, from `plan.access.clientVpn`. */
  readonly clientVpn: ClientVpnPlan;
  /** ID of the VPC. */
  readonly vpcId: pulumi.Input<string>;
  /** Subnet IDs by tier and zone letter, such as `worker-a`. */
  readonly subnetIds: SubnetIdsByTierAndZone;
  /** ID of the `admin` security group. It limits what VPN clients can reach, regardless of the authorization rules. */
  readonly securityGroupId: pulumi.Input<string>;
  /** Name of the CloudWatch log group for the connection log. */
  readonly logGroupName: pulumi.Input<string>;
  /** ARN of the SNS topic for the alarm that warns before the certificate revocation list expires. */
  readonly alarmTopicArn?: pulumi.Input<string> | undefined;
  /**
   * While the revocation list has expired, the IDs of the only endpoints that may accept connections. If there is none,
   * the endpoint gets no subnet. Otherwise another endpoint fails the run.
   */
  readonly allowedEndpoints?: readonly string[] | undefined | Promise<readonly string[] | undefined>;
  /** Tags for every resource: `plan.tags`. */
  readonly tags: Readonly<Record<string, string>>;
}

/**
 * An AWS Client VPN endpoint with certificate (and optionally SAML) authentication, a split tunnel, a log of every
 * connection, and one authorization rule for each reachable network.
 */
export class ClientVpn extends Component {
  /** ID of the Client VPN endpoint. */
  readonly endpointId: pulumi.Output<string>;
  private readonly associated: unknown;

  constructor(name: string, args: ClientVpnArgs, opts?: pulumi.ComponentResourceOptions) {
    super("palisade:aws:ClientVpn", name, opts);
    const { clientVpn } = args;
    this.endpointId = this.createEndpoint(args).id;
    this.associated = whenResolved(args.allowedEndpoints, (allowed) => this.associateSubnets(args, allowed));
    for (const { key, cidr, description, accessGroupId } of clientVpn.authorizations) {
      new ec2clientvpn.AuthorizationRule(
        `${name}-${key}`,
        {
          clientVpnEndpointId: this.endpointId,
          targetNetworkCidr: cidr,
          description,
          ...(accessGroupId === undefined ? { authorizeAllGroups: true } : { accessGroupId }),
        },
        this.child(),
      );
    }
    this.createRevocationListAlarm(args);
    this.registerOutputs({ endpointId: this.endpointId });
  }

  /** Waits until the associations have been created, so that a `dependsOn` of this component includes them. */
  protected override async initialize(): Promise<void> {
    // The base class calls `initialize` before the constructor has set any field.
    await Promise.resolve();
    await this.associated;
  }

  /** Associates the endpoint with a subnet in every zone, so that losing one zone locks nobody out. */
  private associateSubnets({ clientVpn, subnetIds }: ClientVpnArgs, allowed: readonly string[] | undefined): void {
    if (allowed?.length === 0) return;
    const clientVpnEndpointId = allowed ? requireAllowedVpnEndpoint(this.endpointId, allowed) : this.endpointId;
    for (const zoneKey of clientVpn.zoneKeys) {
      new ec2clientvpn.NetworkAssociation(
        `${this.name}-${zoneKey}`,
        { clientVpnEndpointId, subnetId: getSubnetId(subnetIds, "management", zoneKey) },
        this.child(),
      );
    }
  }

  private createRevocationListAlarm({ clientVpn: { revocationAlarm }, alarmTopicArn, tags }: ClientVpnArgs): void {
    if (revocationAlarm === undefined || alarmTopicArn === undefined) return;
    const { name, text } = revocationAlarm;
    new cloudwatch.MetricAlarm(
      `${this.name}-revocation-list`,
      {
        name,
        alarmDescription: text,
        namespace: "AWS/ClientVPN",
        metricName: "CrlDaysToExpiry",
        dimensions: { Endpoint: this.endpointId },
        statistic: "Maximum",
        comparisonOperator: "LessThanThreshold",
        threshold: REVOCATION_LIST_WARNING_DAYS,
        period: 3600,
        evaluationPeriods: 1,
        treatMissingData: "ignore",
        alarmActions: [alarmTopicArn],
        tags: tagged(tags, name),
      },
      this.child(),
    );
  }

  private createEndpoint(args: ClientVpnArgs): ec2clientvpn.Endpoint {
    const { clientVpn } = args;
    const stream = new cloudwatch.LogStream(
      this.name,
      { name: "connections", logGroupName: args.logGroupName },
      this.child(),
    );
    return new ec2clientvpn.Endpoint(
      this.name,
      {
        description: clientVpn.name,
        clientCidrBlock: clientVpn.clientCidr,
        serverCertificateArn: clientVpn.serverCertificateArn,
        authenticationOptions: [
          { type: "certificate-authentication", rootCertificateChainArn: clientVpn.clientCaCertificateArn },
          ...(clientVpn.samlProviderArn === undefined
            ? []
            : [{ type: "federated-authentication", samlProviderArn: clientVpn.samlProviderArn }]),
        ],
        connectionLogOptions: {
          enabled: true,
          cloudwatchLogGroup: args.logGroupName,
          cloudwatchLogStream: stream.name,
        },
        // With a split tunnel, only traffic for the cluster's networks enters the VPN. Clients' own internet traffic
        // stays out of it.
        splitTunnel: true,
        transportProtocol: "udp",
        vpnPort: 443,
        dnsServers: [clientVpn.dnsServer],
        sessionTimeoutHours: clientVpn.sessionHours,
        disconnectOnSessionTimeout: true,
        selfServicePortal: "disabled",
        vpcId: args.vpcId,
        securityGroupIds: [args.securityGroupId],
        tags: tagged(args.tags, clientVpn.name, { "palisade:role": "admin" }),
      },
      this.child(),
    );
  }
}

/**
 * Returns an endpoint's ID, or fails the run if that isn't one of `allowed`. A replacement already fails the preview,
 * in which its ID is unknown.
 */
function requireAllowedVpnEndpoint(id: pulumi.Output<string>, allowed: readonly string[]): pulumi.Output<string> {
  return withFallbackIfUnknown(id, "").apply((known) => {
    if (allowed.includes(known)) return known;
    throw createPulumiRunError(
      "palisade:access.clientVpn.revocationList: has expired and cannot be imported, but this change replaces the Client VPN endpoint, and the new one would accept revoked certificates",
      {
        next: "generate a new list with your CA, or revert the change that replaces the endpoint",
      },
    );
  });
}

/** Creates the Client VPN, or returns undefined if the plan has none. */
export function createClientVpn(
  { plan, network, securityGroups, logGroups }: BaseInfrastructure,
  alarmTopicArn: pulumi.Input<string> | undefined,
  opts: pulumi.ComponentResourceOptions,
  allowedEndpoints?: ClientVpnArgs["allowedEndpoints"],
): ClientVpn | undefined {
  const { clientVpn } = plan.access;
  if (clientVpn === undefined) return undefined;
  return new ClientVpn(
    "client-vpn",
    {
      clientVpn,
      vpcId: network.vpcId,
      subnetIds: network.subnetIds,
      securityGroupId: securityGroups.id("admin"),
      logGroupName: planned(logGroups.names["client-vpn"], "log group client-vpn"),
      alarmTopicArn,
      allowedEndpoints,
      tags: plan.tags,
    },
    opts,
  );
}
