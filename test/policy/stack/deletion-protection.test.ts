import type { StateResource } from "../../../cli/evaluate/state-view";
import { deletionProtection } from "../../../policy/stack/every-resource";
import {
  environment,
  failed,
  NOT_APPLICABLE,
  PASS,
  resource,
  told,
  UNKNOWN,
  undecided,
} from "../../support/policy/fixture";

const BUCKET = "aws:s3/bucket:Bucket";
const PROTECT = "must have the resource option protect";
const FORCE = "forceDestroy must be false: it deletes what the bucket holds";

describe("deletion-protection", () => {
  const stateful = [
    "aws:kms/key:Key",
    "aws:kms/replicaKey:ReplicaKey",
    BUCKET,
    "aws:s3/bucketV2:BucketV2",
    "aws:secretsmanager/secret:Secret",
    "aws:cloudwatch/logGroup:LogGroup",
    "aws:dynamodb/table:Table",
    "aws:ebs/volume:Volume",
    "aws:efs/fileSystem:FileSystem",
    "aws:rds/cluster:Cluster",
    "aws:rds/instance:Instance",
    "aws:backup/vault:Vault",
  ];

  test("a database's own deletion protection is not enough: it doesn't stop a replacement in the preview", () => {
    const database = resource("aws:rds/instance:Instance", "orders", { deletionProtection: true });
    expect(told(deletionProtection, environment(), database)).toEqual(failed(`orders: ${PROTECT}`));
  });

  test.each(stateful)("asks protection of %s", (type) => {
    expect(told(deletionProtection, environment(), resource(type, "kept", {}, { protect: true }))).toEqual(PASS);
    expect(told(deletionProtection, environment(), resource(type, "lost"))).toEqual(failed(`lost: ${PROTECT}`));
  });

  test.each([true, "true"])("fails for a bucket that a destroy empties (%j)", (forceDestroy) => {
    expect(told(deletionProtection, resource(BUCKET, "data", { forceDestroy }, { protect: true }))).toEqual(
      failed(`data: ${FORCE}`),
    );
    expect(told(deletionProtection, resource(BUCKET, "data", { forceDestroy }))).toEqual(
      failed(`data: ${PROTECT}`, `data: ${FORCE}`),
    );
  });

  test("fails for a secret whose deletion can't be undone", () => {
    const secret = (recoveryWindowInDays: unknown) =>
      resource("aws:secretsmanager/secret:Secret", "data", { recoveryWindowInDays }, { protect: true });
    expect(told(deletionProtection, secret(0))).toEqual(
      failed("data: recoveryWindowInDays must not be 0: the secret would be gone at once"),
    );
    expect(told(deletionProtection, secret(7))).toEqual(PASS);
    expect(told(deletionProtection, secret(UNKNOWN))).toEqual(undecided("data: recoveryWindowInDays is not known"));
  });

  test("exempts only secrets whose value the stack writes", () => {
    const secret = resource("aws:secretsmanager/secret:Secret", "written", {}, { id: "secret-1" });
    const version = (secretId: string) =>
      resource("aws:secretsmanager/secretVersion:SecretVersion", "value", { secretId });
    expect(told(deletionProtection, secret, version("secret-1"))).toEqual(PASS);
    expect(told(deletionProtection, secret, version("secret-2"))).toEqual(failed(`written: ${PROTECT}`));
  });

  test("passes for forceDestroy false or left out", () => {
    expect(told(deletionProtection, resource(BUCKET, "data", { forceDestroy: false }, { protect: true }))).toEqual(
      PASS,
    );
    const left = resource(BUCKET, "data", {}, { protect: true, outputs: { forceDestroy: UNKNOWN } });
    expect(told(deletionProtection, left)).toEqual(PASS);
  });

  test("cannot judge a forceDestroy that is not known", () => {
    const bucket = resource(BUCKET, "data", { forceDestroy: UNKNOWN }, { protect: true });
    expect(told(deletionProtection, bucket)).toEqual(undecided("data: forceDestroy is not known"));
  });

  test("exempts only an environment that is disposable and alone in its stack", () => {
    const lost = resource(BUCKET, "lost", { forceDestroy: true });
    expect(told(deletionProtection, environment({ disposable: true }), lost)).toEqual(NOT_APPLICABLE);
    const findings = failed(`lost: ${PROTECT}`, `lost: ${FORCE}`);
    for (const disposable of [false, UNKNOWN, "true", null]) {
      expect(told(deletionProtection, environment({ disposable }), lost)).toEqual(findings);
    }
    expect(told(deletionProtection, lost)).toEqual(findings);
    const second = { ...environment({ disposable: true }), urn: "urn:pulumi:test::palisade::Environment::second" };
    expect(told(deletionProtection, environment({ disposable: true }), second, lost)).toEqual(findings);
  });

  test("never exempts production", () => {
    const inProduction = (made: StateResource) => ({
      ...made,
      urn: made.urn.replace("urn:pulumi:test:", "urn:pulumi:prod:"),
    });
    const stack = [environment({ disposable: true }), resource(BUCKET, "lost")].map(inProduction);
    expect(told(deletionProtection, ...stack)).toEqual(failed(`lost: ${PROTECT}`));
  });

  test("ignores resources that can be created again", () => {
    expect(told(deletionProtection, environment(), resource("aws:ec2/instance:Instance", "node"))).toEqual(
      NOT_APPLICABLE,
    );
  });
});
