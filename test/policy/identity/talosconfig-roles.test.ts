import { generateKeyPairSync } from "node:crypto";
import { stringify } from "yaml";
import { backupTalosconfig } from "../../../policy/backups/scheduled-work";
import { talosconfigs } from "../../../policy/identity/talos-access";
import { certificateOf } from "../../support/policy/certificates";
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
import { base64 } from "../../support/policy/private-keys";
import { lambda, nightly } from "../schedules-fixture";

const { publicKey } = generateKeyPairSync("ed25519");
const certificate = (...roles: readonly string[]) => base64(certificateOf(publicKey, roles));

describe("the talosconfig of a backup", () => {
  const backup = (role: string) =>
    told(backupTalosconfig, environment(), lambda("etcd-backup", { TALOS_ROLE: role }), ...nightly());

  test("has only the role for backups", () => {
    expect(backup("os:etcd:backup")).toEqual(PASS);
    const wrong = failed("nightly: its role in the Talos API must be os:etcd:backup alone");
    expect(backup("os:admin")).toEqual(wrong);
    expect(backup("os:etcd:backup,os:reader")).toEqual(wrong);
  });

  test("is undecided if no role is named", () => {
    const notKnown = undecided("nightly: its role in the Talos API is not known");
    expect(told(backupTalosconfig, environment(), lambda("etcd-backup"), ...nightly())).toEqual(notKnown);
    expect(backup(UNKNOWN)).toEqual(notKnown);
    expect(told(backupTalosconfig, environment())).toEqual(NOT_APPLICABLE);
  });
});

describe("a talosconfig that a resource holds", () => {
  const text = (crt: string) =>
    stringify({ context: "prod", contexts: { prod: { endpoints: ["10.0.0.1"], ca: "", crt } } });
  const held = (crt: string) =>
    told(
      talosconfigs,
      resource("aws:secretsmanager/secretVersion:SecretVersion", "config", { secretString: text(crt) }),
    );

  test("has one role, which isn't the administrator's", () => {
    expect(held(certificate("os:reader"))).toEqual(PASS);
    expect(held(certificate("os:reader", "os:operator"))).toEqual(
      failed("config: the talosconfig in secretString must have one role"),
    );
    expect(held(certificate("os:admin"))).toEqual(
      failed("config: secretString holds a talosconfig with the role os:admin, which everybody who reads it shares"),
    );
    expect(held("not a certificate")).toEqual(
      undecided("config: the roles of the talosconfig in secretString are not known"),
    );
  });

  test("is found in an output of the environment, which also passes without one", () => {
    expect(told(talosconfigs, environment())).toEqual(PASS);
    expect(told(talosconfigs, environment({ talosconfig: text(certificate("os:admin")) }))).toEqual(
      failed(
        "environment: talosconfig holds a talosconfig with the role os:admin, which everybody who reads it shares",
      ),
    );
  });

  test("is no kubeconfig", () => {
    const kubeconfig = stringify({ contexts: [{ name: "crt" }], "current-context": "prod" });
    expect(told(talosconfigs, resource("a:b:C", "file", { content: kubeconfig }))).toEqual(NOT_APPLICABLE);
  });
});
