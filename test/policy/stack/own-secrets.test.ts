import type { StateResource } from "../../../cli/evaluate/state-view";
import { ownSecrets } from "../../../policy/stack/own-environment";
import {
  environment,
  failed,
  type Inputs,
  NOT_APPLICABLE,
  PASS,
  resource,
  told,
  UNKNOWN,
  undecided,
} from "../../support/policy/fixture";
import { ACCOUNT, awsProvider, document, OTHER_ACCOUNT } from "../../support/policy/policy-documents";

const ours = environment({ environment: "prod" });
const secret = (name: string, account = ACCOUNT) => `arn:aws:secretsmanager:eu-central-1:${account}:secret:${name}`;
const judged = (inputs: Inputs, ...more: readonly StateResource[]) =>
  told(ownSecrets, ours, awsProvider(), ...more, resource("aws:iam/rolePolicy:RolePolicy", "made", inputs));
const reading = (...Resource: readonly string[]) => ({
  policy: document({ Action: "secretsmanager:GetSecretValue", Resource }),
});
const another = (path: string, kind: string) => failed(`made: ${path} names a ${kind} of another environment`);

describe("own-secrets", () => {
  test.each<Inputs>([
    reading(secret("/palisade/prod/talos-secrets*"), "arn:aws:s3:::palisade-prod-backups/*"),
    { kmsKeyId: "alias/palisade-prod-volumes" },
    { kmsKeyId: "alias/aws/ebs" },
    { kmsKeyId: `arn:aws:kms:eu-central-1:${ACCOUNT}:key/1234` },
    reading("arn:aws:s3:::dev-registry-of-somebody/*"),
  ])("passes for %j", (inputs) => {
    expect(judged(inputs)).toEqual(PASS);
  });

  test.each<[Inputs, string, string]>([
    [reading(secret("/palisade/staging/talos-secrets-AbCdEf")), "policy", "secret"],
    [reading(secret("/palisade/*")), "policy", "secret"],
    [reading("arn:aws:s3:::palisade-production-backups/*"), "policy", "bucket"],
    [{ rootBlockDevice: [{ kmsKeyId: "alias/palisade-staging-volumes" }] }, "rootBlockDevice.0.kmsKeyId", "key"],
    [{ bucket: "palisade-dev-backups" }, "bucket", "bucket"],
    [{ secretId: "/palisade/dev/talos-secrets" }, "secretId", "secret"],
    [{ environment: { KEY: "alias/palisade-dev-secrets" } }, "environment.KEY", "key"],
  ])("fails for %j", (inputs, path, kind) => {
    expect(judged(inputs)).toEqual(another(path, kind));
  });

  test("fails for copies to a bucket of another account", () => {
    const copied = (account: string) =>
      judged({ rules: [{ destination: { bucket: "arn:aws:s3:::elsewhere", account } }] });
    expect(copied(ACCOUNT)).toEqual(PASS);
    expect(copied(OTHER_ACCOUNT)).toEqual(
      failed("made: rules.0.destination.account names a bucket of another account"),
    );
  });

  test("fails for another account, whatever the name", () => {
    expect(judged(reading(secret("/palisade/prod/talos-secrets", OTHER_ACCOUNT)))).toEqual(
      failed("made: policy names a secret of another account"),
    );
  });

  test("accepts a value without an id yet if the engine says that it is the stack's own", () => {
    const key = resource("aws:kms/key:Key", "key", {}, { id: null });
    const volume = (refersTo: object) => resource("aws:ebs/volume:Volume", "made", { kmsKeyId: UNKNOWN }, refersTo);
    expect(told(ownSecrets, ours, key, volume({ refersTo: { kmsKeyId: [key] } }))).toEqual(NOT_APPLICABLE);
    expect(told(ownSecrets, ours, key, volume({}))).toEqual(
      undecided("made: kmsKeyId is not known, and with it whose key it names"),
    );
  });

  test("accepts a second account only as the declared destination of backups", () => {
    const [id, arn] = ["777788889999", "arn:aws:s3:::palisade-prod-copy"];
    const keyArn = `arn:aws:kms:eu-north-1:${id}:key/1`;
    const declared = environment({ environment: "prod", backupCopy: { id, keyArn, bucket: { arn } } });
    const replicate = (bucket: string, replicaKmsKeyId = keyArn) =>
      resource("aws:s3/bucketReplicationConfig:BucketReplicationConfig", "made", {
        rules: [{ destination: { bucket, account: id, encryptionConfiguration: { replicaKmsKeyId } } }],
      });
    const role = resource("aws:iam/rolePolicy:RolePolicy", "role", reading(keyArn));
    expect(told(ownSecrets, declared, awsProvider(), replicate(arn), role)).toEqual(PASS);
    for (const resources of [
      [ours, replicate(arn)],
      [declared, replicate("arn:aws:s3:::other")],
      [declared, replicate(arn, `${keyArn}2`)],
      [declared, resource("aws:ebs/volume:Volume", "made", { kmsKeyId: keyArn })],
    ])
      expect(JSON.stringify(told(ownSecrets, awsProvider(), ...resources))).toContain("of another account");
  });

  test("ignores values that name none", () => {
    expect(judged({ name: "palisade-staging", arn: "arn:aws:sns:eu-central-1:1:palisade-dev" })).toEqual(
      NOT_APPLICABLE,
    );
  });
});
