/** One stack on the engine that returns to the state and the cloud of any base stack file, each deployed only once. */
import { cpSync, existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { encryptTextWithAge, generateAgeIdentity } from "../../../pki/age";
import { renderBundle } from "../../../pki/bundle-yaml";
import { generateSecretsBundle } from "../../../pki/new-bundle";
import type { EngineRun, EngineStack } from "../../rigs/engine/engine-stack";
import { ResidentEngine } from "../../rigs/engine/resident";
import { TALOS_VERSIONS } from "../../rigs/mock-cloud/cluster-model";
import {
  AMI_BY_TALOS_VERSION,
  BASE_STACK_FILES,
  type BaseStackFileName,
} from "../../support/model/change/base-stack-files";
import { planEditedSample, type StackFileEdits } from "../../support/model/change/edited-configs";
import { onEngine, succeeded } from "./engine-run";

const PARTS = ["backend", "cloud"];
type Kept = BaseStackFileName | "empty";

/** Real values, by the key and the word that stands for its ciphertext in an edit. */
async function createSecrets(): Promise<Readonly<Record<string, string>>> {
  const [bundle, other] = [await generateSecretsBundle(new Date()), await generateSecretsBundle(new Date())];
  const secrets: Record<string, string> = {
    "secretsBundle plain": renderBundle(bundle),
    "talosAuthority first": other.certs.os.crt + other.certs.os.key,
  };
  for (const word of ["first", "second"]) {
    const { file, recipient } = await generateAgeIdentity();
    secrets[`secretsBundle ${word}`] = await encryptTextWithAge(renderBundle(bundle), [recipient]);
    secrets[`secretsBundleIdentity ${word}`] = file;
    secrets[`alarmWebhook ${word}`] = `https://alarms.example.com/${word}`;
    secrets[`registryPasswords ${word}`] = JSON.stringify({ "docker.io": word });
  }
  return secrets;
}

export class KeptStacks {
  readonly stack: EngineStack;
  readonly resident: ResidentEngine;
  private secrets: ReturnType<typeof createSecrets> | undefined;
  /** Undefined once a run may have changed it. */
  private current: Kept | undefined;

  private constructor(stack: EngineStack) {
    this.stack = stack;
    this.resident = new ResidentEngine(stack.folder, "prod");
    const versions = Object.fromEntries(Object.entries(AMI_BY_TALOS_VERSION).map(([version, ami]) => [ami, version]));
    writeFileSync(join(stack.folder, "cloud", TALOS_VERSIONS), JSON.stringify(versions));
    this.keep("empty");
  }

  static async create(): Promise<KeptStacks> {
    const { stack } = await onEngine({ environment: "prod", values: planEditedSample({}).values, secretKeys: [] });
    return new KeptStacks(stack);
  }

  async restore(name: Kept, parts: readonly string[] = PARTS): Promise<void> {
    const { folder } = this.stack;
    if (this.current === name) return;
    if (name !== "empty" && !existsSync(join(folder, "kept", name))) {
      await this.restore("empty");
      await this.configure(BASE_STACK_FILES[name]);
      succeeded(await this.run("up"));
      this.keep(name);
      return;
    }
    for (const part of parts) {
      rmSync(join(folder, part), { recursive: true });
      cpSync(join(folder, "kept", name, part), join(folder, part), { recursive: true });
    }
    this.current = parts === PARTS ? name : undefined;
  }

  async configure(edits: StackFileEdits): Promise<void> {
    const { values, secrets } = planEditedSample(edits);
    const readable: Record<string, string> = {};
    for (const [key, word] of Object.entries(secrets)) {
      this.secrets ??= createSecrets();
      readable[`palisade:${key}`] = (await this.secrets)[`${key} ${word}`] ?? "";
    }
    await this.stack.writeConfig({ ...values, ...readable }, Object.keys(readable));
  }

  /** With the resident program. An update skips the preview. */
  run(operation: "preview" | "up"): Promise<EngineRun> {
    if (operation === "up") this.current = undefined;
    return this.resident.run(operation);
  }

  /** With a program and providers of its own, as a user's run has. */
  runAlone(operation: "preview" | "up", options: Parameters<EngineStack["up"]>[0] = {}): Promise<EngineRun> {
    if (operation === "up") this.current = undefined;
    return this.stack[operation]({ policies: false, ...options });
  }

  private keep(name: Kept): void {
    const { folder } = this.stack;
    for (const part of PARTS) cpSync(join(folder, part), join(folder, "kept", name, part), { recursive: true });
    this.current = name;
  }
}
