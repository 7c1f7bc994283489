/** Stands in for the tls and random providers. Keys, certificates and random values are real, and only the engine's state keeps them. */
import { createHash, X509Certificate } from "node:crypto";
import { getRandomResourceId, mockTlsOrRandomResourceOutputs } from "../../../cli/offline/key-resource-model";
import { PreviewPrivateKeyGenerator } from "../../../cli/offline/throw-away-keys";
import type { PropertyMap } from "../../../model/state";
import { changedPaths } from "./changes";
import type { CreatedResource, ProviderModel, ResourceAsked, ResourceKnown } from "./provider-model";

export class KeyModel implements ProviderModel {
  readonly version: string;

  constructor(version: string) {
    this.version = version;
  }

  configure(): void {}

  /** These resources never change: other inputs need another key. */
  difference(before: ResourceKnown, inputs: PropertyMap) {
    const changed = changedPaths(before.inputs, inputs);
    return { changed, replacing: changed, deleteBeforeReplace: false };
  }

  previewCreate({ inputs }: ResourceAsked): PropertyMap {
    return inputs;
  }

  async create({ urn, type, inputs }: ResourceAsked): Promise<CreatedResource> {
    // New keys for each call, because a replacement has the same URN and needs another key.
    const computed = await mockTlsOrRandomResourceOutputs(type, urn, inputs, new PreviewPrivateKeyGenerator());
    if (computed === undefined) throw new Error(`no model of ${type}; add one to cli/offline/key-resource-model.ts`);
    return { id: getRandomResourceId(computed) ?? computeTlsResourceId(computed), outputs: { ...inputs, ...computed } };
  }

  previewUpdate({ outputs }: ResourceKnown, inputs: PropertyMap): PropertyMap {
    return { ...outputs, ...inputs };
  }

  update(): never {
    throw new Error("keys, certificates and random values are replaced, never updated");
  }

  read({ inputs, outputs }: ResourceKnown) {
    return { inputs, outputs };
  }

  delete(): void {}

  invoke(token: string): never {
    throw new Error(`no recorded answer for the function ${token}`);
  }
}

/**
 * Returns an ID in the form of the real provider's: the serial number of a certificate, or the SHA-1 of the DER of a
 * public key or request.
 */
function computeTlsResourceId(computed: PropertyMap): string {
  const { certPem, publicKeyPem, certRequestPem } = computed;
  if (typeof certPem === "string") return BigInt(`0x${new X509Certificate(certPem).serialNumber}`).toString();
  const der = derOf(String(publicKeyPem ?? certRequestPem));
  return createHash("sha1").update(der).digest("hex");
}

function derOf(pem: string): Buffer {
  return Buffer.from(pem.replaceAll(/-----[^-]+-----/g, ""), "base64");
}
