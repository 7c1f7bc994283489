import { generateKeyPairSync } from "node:crypto";
import { partOf } from "../../../config/read/schema-walk";
import { createBaseDocuments } from "../../../model/machine/documents";
import { allMachines } from "../../../model/machine/plan";
import { NAMED_SECRETS } from "../../../model/machine/redaction";
import { CONTRACTS, machinesOf, plain } from "../../support/model/machine/clusters";
import { certificateOf } from "../../support/policy/certificates";

const { publicKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
const KEY = publicKey.export({ type: "spki", format: "pem" }).toString();
const WITH_CRLF = KEY.replaceAll("\n", "\r\n");

describe.each(CONTRACTS)("Talos %s", (contract) => {
  it.each([
    ["the public key of a certificate, which it cannot parse", certificateOf(publicKey), KEY],
    ["a public key unchanged, so that no node is replaced", WITH_CRLF, WITH_CRLF],
  ])("gets %s", (_, given, certificate) => {
    const config = plain(contract);
    const imageVerification = [{ image: "*", verify: "public-key", publicKey: given } as const];
    const machines = machinesOf({ ...config, talos: { ...config.talos, imageVerification } });
    for (const node of allMachines(machines)) {
      const documents = createBaseDocuments(machines.cluster, node, NAMED_SECRETS);
      expect(documents.find((document) => partOf(document, "kind") === "ImageVerificationConfig")).toMatchObject({
        rules: [{ publicKey: { certificate } }],
      });
    }
  });
});
