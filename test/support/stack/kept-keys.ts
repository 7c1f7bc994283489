import { type KeyRequest, ThrowAwayKeys } from "../../../cli/offline/throw-away-keys";
import { onceAWorker } from "../setup/once-a-worker";

/** An RSA key takes a second: each environment has its own, for all recordings of a worker. */
export class KeptKeys extends ThrowAwayKeys {
  override prepare(): void {}

  override privateKey(urn: string, request: KeyRequest): Promise<string> {
    const make = () => super.privateKey(urn, request);
    return request.algorithm === "RSA" ? onceAWorker(`RSA key of ${urn}`, make) : make();
  }
}
