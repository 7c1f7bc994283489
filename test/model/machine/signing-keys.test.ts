import { generateKeyPairSync } from "node:crypto";
import { getOwnProperty } from "../../../config/read/schema-walk";
import { buildUnpatchedDocuments } from "../../../model/machine/documents";
import { listAllMachinePlans } from "../../../model/machine/plan";
import { PLACEHOLDER_SECRETS_BUNDLE } from "../../../model/machine/redaction";
import { createMinimalConfig, planMachinesForConfig, TALOS_MINOR_VERSIONS } from "../../support/model/machine/clusters";
import { createUnsignedCertificate } from "../../support/policy/certificates";

const { publicKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
const KEY = publicKey.export({ type: "spki", format: "pem" }).toString();
const WITH_CRLF = KEY.replaceAll("\n", "\r\n");

describe.each(TALOS_MINOR_VERSIONS)("Talos %s", (contract) => {
  it.each([
    ["the public key of a certificate, which it cannot parse", createUnsignedCertificate(publicKey), KEY],
    ["a public key unchanged, so that no node is replaced", WITH_CRLF, WITH_CRLF],
  ])("gets %s", (_, given, certificate) => {
    const config = createMinimalConfig(contract);
    const imageVerification = [{ image: "*", verify: "public-key", publicKey: given } as const];
    const machines = planMachinesForConfig({ ...config, talos: { ...config.talos, imageVerification } });
    for (const node of listAllMachinePlans(machines)) {
      const documents = buildUnpatchedDocuments(machines.cluster, node, PLACEHOLDER_SECRETS_BUNDLE);
      expect(
        documents.find((document) => getOwnProperty(document, "kind") === "ImageVerificationConfig"),
      ).toMatchObject({
        rules: [{ publicKey: { certificate } }],
      });
    }
  });
});
