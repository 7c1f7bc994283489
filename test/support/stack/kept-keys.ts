import { type KeyRequest, ThrowAwayKeys } from "../../../cli/offline/throw-away-keys";
import { onceAWorker } from "../setup/once-a-worker";

/**
 * A source of throwaway keys that caches RSA keys, because generating one takes a second. Each environment has its own
 * key, which all recordings of a Jest worker share.
 */
export class KeptKeys extends ThrowAwayKeys {
  override prepare(): void {}

  override privateKey(urn: string, request: KeyRequest): Promise<string> {
    const make = () => super.privateKey(urn, request);
    return request.algorithm === "RSA" ? onceAWorker(`RSA key of ${urn}`, make) : make();
  }
}
