import type { StateResource } from "../../../cli/evaluate/state-view";
import { bundleSeparation } from "../../../policy/keys/secrets-bundle";
import {
  environment,
  failed,
  idOf,
  NOT_APPLICABLE,
  PASS,
  resource,
  told,
  UNKNOWN,
  undecided,
} from "../../support/policy/fixture";
import { bucket, key } from "../storage-fixture";

const SECRET = "aws:secretsmanager/secret:Secret";
const BUNDLE = "cluster:\n  id: x\ntrustdinfo:\n  token: x\n";
const backups = bucket("backups", { bucket: { tags: { "palisade:role": "backups" } } });
const keys = [key("backups"), key("secrets")];
const secret = (kmsKeyId: string, extras = {}) =>
  resource(SECRET, "bundle", { name: "talos-secrets", kmsKeyId }, extras);
const saysOf = (...resources: readonly StateResource[]) =>
  told(bundleSeparation, environment(), ...keys, ...backups, ...resources);

const SAME = failed("bundle: must not have the key of bucket backups, which holds the etcd backups");

test("passes a secret with a key of its own", () => {
  expect(saysOf(secret(idOf("secrets")))).toEqual(PASS);
});

test("refuses the key of the backups, by itself and by an alias", () => {
  expect(saysOf(secret(idOf("backups")))).toEqual(SAME);
  const alias = resource("aws:kms/alias:Alias", "alias", { name: "alias/b", targetKeyId: idOf("backups") });
  expect(saysOf(alias, secret("alias/b"))).toEqual(SAME);
});

test("finds the bundle by its tag", () => {
  const tagged = resource(SECRET, "other", {
    name: "x",
    kmsKeyId: idOf("backups"),
    tags: { "palisade:role": "secrets" },
  });
  expect(saysOf(tagged)).toEqual(
    failed("other: must not have the key of bucket backups, which holds the etcd backups"),
  );
});

test("finds the bundle by what is in it", () => {
  const named = resource(SECRET, "other", { name: "x", kmsKeyId: idOf("backups") });
  const version = resource("aws:secretsmanager/secretVersion:SecretVersion", "v", {
    secretId: idOf("other"),
    secretString: BUNDLE,
  });
  expect(saysOf(named, version)).toEqual(
    failed("other: must not have the key of bucket backups, which holds the etcd backups"),
  );
});

test("fails for a cluster without one", () => {
  expect(saysOf()).toEqual(failed("environment: has no secret that keeps its secrets bundle"));
  expect(told(bundleSeparation, ...backups)).toEqual(NOT_APPLICABLE);
});

test("decides from the engine's references to ids, and is undecided without them", () => {
  expect(saysOf(secret(UNKNOWN, { refersTo: { kmsKeyId: [keys[1]] } }))).toEqual(PASS);
  expect(saysOf(secret(UNKNOWN, { refersTo: { kmsKeyId: [keys[0]] } }))).toEqual(SAME);
  expect(saysOf(secret(UNKNOWN))).toEqual(undecided("bundle: it is not known whether bucket backups has the same key"));
});
