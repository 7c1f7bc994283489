/**
 * A public Application Load Balancer with a certificate, WAF and access logs, and an internal Network Load Balancer.
 * Palisade creates their security groups and target groups: docs/guides/load-balancers.md.
 */
import * as aws from "@pulumi/aws";
import * as pulumi from "@pulumi/pulumi";
import type { Cluster, DeclaredLoadBalancer } from "palisade";

const palisade = new pulumi.Config("palisade");
const account = palisade.requireObject<{ id: string; region: string }>("account");
const protection = palisade.getObject<{ disposable?: boolean; deletionProtection?: boolean }>("protection");
const isDisposable = protection?.disposable === true;
const isStandby = palisade.get("standby") !== undefined;

// The deploy role's permissions rely on this prefix. If the environment's name has more than 12 characters, write the
// shortened prefix that its other resources have.
const prefix = `palisade-${pulumi.getStack()}`;

const shop = new pulumi.Config("shop");
const hostname = shop.require("hostname");
const zoneId = shop.require("hostedZoneId");

/** Returns the DNS names that AWS has given to the load balancers. */
export function createLoadBalancers(
  cluster: Cluster,
  nodePorts: { web: number; stock: number },
): Record<string, pulumi.Output<string>> {
  const [web, stock] = [createWebBalancer(cluster, nodePorts.web), createStockBalancer(cluster, nodePorts.stock)];
  watchTargets(cluster, "shop", web, nodePorts.web);
  watchTargets(cluster, "stock", stock, nodePorts.stock);
  return { web: web.dnsName, stock: stock.dnsName };
}

function getEntry(cluster: Cluster, name: string): DeclaredLoadBalancer {
  const entry = cluster.network.loadBalancers?.[name];
  if (entry === undefined) throw new Error(`network.loadBalancers has no entry ${name}`);
  return entry;
}

/** Creates the load balancer of an entry of network.loadBalancers. */
function createBalancer(cluster: Cluster, entry: string, args: aws.lb.LoadBalancerArgs): aws.lb.LoadBalancer {
  const { internal, subnetIds, securityGroupId } = getEntry(cluster, entry);
  return new aws.lb.LoadBalancer(
    entry,
    {
      name: `${prefix}-${entry}`,
      internal,
      subnets: subnetIds,
      securityGroups: [securityGroupId],
      // The end of a rehearsal must be able to delete it.
      enableDeletionProtection: !cluster.isRehearsal && !isDisposable && protection?.deletionProtection !== false,
      ...args,
    },
    // A target group serves only one load balancer at a time.
    { provider: cluster.aws, deleteBeforeReplace: true },
  );
}

/** Raises an alarm while no node passes the health checks of a target group. Palisade's topic needs the prefix. */
function watchTargets(cluster: Cluster, entry: string, balancer: aws.lb.LoadBalancer, nodePort: number): void {
  const group = pulumi.output(getEntry(cluster, entry).targetGroupArns[nodePort] ?? "");
  new aws.cloudwatch.MetricAlarm(
    entry,
    {
      name: `${prefix}-${entry}-targets`,
      alarmDescription: pulumi.interpolate`Urgent: The load balancer ${entry} has no healthy target.
First look: \`npx palisade shell ${pulumi.getStack()} -- aws elbv2 describe-target-health --target-group-arn ${group} --region ${account.region}\`
Runbook: node_modules/palisade/docs/guides/load-balancers.md#unhealthy-targets`,
      namespace: balancer.loadBalancerType.apply((type) => `AWS/${type === "network" ? "Network" : "Application"}ELB`),
      metricName: "HealthyHostCount",
      dimensions: { LoadBalancer: balancer.arnSuffix, TargetGroup: group.apply((arn) => arn.replace(/.*:/, "")) },
      statistic: "Maximum",
      comparisonOperator: "LessThanThreshold",
      threshold: 1,
      period: 60,
      evaluationPeriods: 5,
      // A group sends no metric until it has a listener and targets, so the first deployment raises no alarm.
      treatMissingData: "missing",
      alarmActions: [cluster.outputs.alarmTopicArn],
      okActions: [cluster.outputs.alarmTopicArn],
    },
    { provider: cluster.aws },
  );
}

function createStockBalancer(cluster: Cluster, nodePort: number): aws.lb.LoadBalancer {
  const args = { loadBalancerType: "network", enableCrossZoneLoadBalancing: true };
  const balancer = createBalancer(cluster, "stock", args);
  const targetGroupArn = getEntry(cluster, "stock").targetGroupArns[nodePort];
  const defaultActions = [{ type: "forward", targetGroupArn }];
  const listener = { loadBalancerArn: balancer.arn, port: 9000, protocol: "TCP", defaultActions };
  new aws.lb.Listener("stock", listener, { provider: cluster.aws });
  return balancer;
}

function createWebBalancer(cluster: Cluster, nodePort: number): aws.lb.LoadBalancer {
  const opts = { provider: cluster.aws };
  const balancer = createBalancer(cluster, "shop", {
    loadBalancerType: "application",
    dropInvalidHeaderFields: true,
    // A bucket with logs in it would stop the end of a rehearsal.
    accessLogs: cluster.isRehearsal ? undefined : { enabled: true, bucket: createLogBucket(cluster) },
  });
  const association = { resourceArn: balancer.arn, webAclArn: createWebAcl(cluster).arn };
  const waf = new aws.wafv2.WebAclAssociation("shop", association, opts);

  const targetGroupArn = getEntry(cluster, "shop").targetGroupArns[nodePort];
  const https = {
    loadBalancerArn: balancer.arn,
    port: 443,
    protocol: "HTTPS",
    sslPolicy: "ELBSecurityPolicy-TLS13-1-2-Res-PQ-2025-09",
    certificateArn: createCertificate(cluster),
    defaultActions: [{ type: "forward", targetGroupArn }],
  };
  // No request is forwarded before WAF inspects it.
  const listener = new aws.lb.Listener("shop", https, { ...opts, dependsOn: waf });

  // A standby takes the name from its primary only in the last step of a failover, when its workloads are ready.
  if (cluster.ownsDnsNames) {
    const aliases = [{ name: balancer.dnsName, zoneId: balancer.zoneId, evaluateTargetHealth: false }];
    const record = { zoneId, name: hostname, type: "A", aliases, allowOverwrite: isStandby };
    new aws.route53.Record("shop", record, { ...opts, dependsOn: listener });
  }
  return balancer;
}

/** Returns the certificate's ARN, once ACM has issued it. */
function createCertificate(cluster: Cluster): pulumi.Output<string> {
  const opts = { provider: cluster.aws };
  const args = { domainName: hostname, validationMethod: "DNS", tags: { Name: `${prefix}-shop` } };
  const certificate = new aws.acm.Certificate("shop", args, opts);

  // ACM asks for the same record in every region of an account, and needs it for each renewal. So a rehearsal relies on
  // the primary's, a failover writes the same value again, and no environment deletes it.
  const proof = certificate.domainValidationOptions[0];
  const record = {
    zoneId,
    name: proof.resourceRecordName,
    type: "CNAME",
    records: [proof.resourceRecordValue],
    ttl: 300,
    allowOverwrite: true,
  };
  const dependsOn = cluster.isRehearsal
    ? []
    : [new aws.route53.Record("shop-validation", record, { ...opts, retainOnDelete: true })];
  const validation = { certificateArn: certificate.arn };
  return new aws.acm.CertificateValidation("shop", validation, { ...opts, dependsOn }).certificateArn;
}

/** AWS' two baseline rule groups. The first also blocks request bodies of more than 8 KB. */
function createWebAcl(cluster: Cluster): aws.wafv2.WebAcl {
  const name = `${prefix}-shop`;
  // Samples are off, because they show the headers of requests, with their cookies.
  const measure = (metricName: string) => ({
    metricName,
    cloudwatchMetricsEnabled: true,
    sampledRequestsEnabled: false,
  });
  const rules = ["AWSManagedRulesCommonRuleSet", "AWSManagedRulesKnownBadInputsRuleSet"].map((group, priority) => ({
    name: group,
    priority,
    statement: { managedRuleGroupStatement: { vendorName: "AWS", name: group } },
    overrideAction: { none: {} },
    visibilityConfig: measure(group),
  }));
  const args = { name, scope: "REGIONAL", defaultAction: { allow: {} }, rules, visibilityConfig: measure(name) };
  return new aws.wafv2.WebAcl("shop", args, { provider: cluster.aws });
}

/** Returns the bucket's name, once the load balancer may write to it. S3 encrypts it, and blocks public access. */
function createLogBucket(cluster: Cluster): pulumi.Output<string> {
  const opts = { provider: cluster.aws };
  const { id, region } = account;
  const name = `${prefix}-shop-${id}-${region}`;
  const args = { bucket: name, forceDestroy: isDisposable };
  const { bucket } = new aws.s3.Bucket("access-logs", args, { ...opts, protect: !isDisposable });
  const rules = [{ id: "expire", status: "Enabled", filter: {}, expiration: { days: 90 } }];
  new aws.s3.BucketLifecycleConfiguration("access-logs", { bucket, rules }, opts);

  const delivery = {
    Effect: "Allow",
    Principal: { Service: "logdelivery.elasticloadbalancing.amazonaws.com" },
    Action: "s3:PutObject",
    Resource: `arn:aws:s3:::${name}/AWSLogs/${id}/*`,
    Condition: { ArnLike: { "aws:SourceArn": `arn:aws:elasticloadbalancing:${region}:${id}:loadbalancer/*` } },
  };
  const onlyTls = {
    Effect: "Deny",
    Principal: "*",
    Action: "s3:*",
    Resource: [`arn:aws:s3:::${name}`, `arn:aws:s3:::${name}/*`],
    Condition: { Bool: { "aws:SecureTransport": "false" } },
  };
  const policy = JSON.stringify({ Version: "2012-10-17", Statement: [delivery, onlyTls] });
  return new aws.s3.BucketPolicy("access-logs", { bucket, policy }, opts).bucket;
}
