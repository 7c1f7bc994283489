/**
 * Plans the `revoke` command. Talos has no certificate revocation list, so the command replaces the CA that signed the
 * certificates. The join tokens change with the CA.
 */

import { setTimeout as sleep } from "node:timers/promises";
import { SecretsManager } from "@aws-sdk/client-secrets-manager";
import type { CertificateAndKey, SecretsBundle } from "../../pki/bundle";
import { renderBundle } from "../../pki/bundle-yaml";
import { certificateAuthority } from "../../pki/certificate-authority";
import { clientCertificate } from "../../pki/client-certificate";
import { deriveJoinTokens, separateTokens, setToken } from "../../pki/join-tokens";
import { renderTalosconfig } from "../../pki/talosconfig";
import { spellCommand, spellDocs, spellPipedCommand } from "../../policy/spelling";
import { asked, nameOf } from "../aws-call";
import { createClient } from "../aws-client";
import type { Deployed } from "../deployed";
import { ExpectedError } from "../expected-error";
import { reconcileIdentities } from "../reconcile/identities";
import { used } from "../reconcile/session";
import { messageOf } from "../step-error";
import { reasonOf, TALOS_PORT, TalosClient } from "../talos/client";
import { type Machine, Machines, titleOf } from "./machines";
import { type Procedure, waitFor } from "./procedure";
import { atStage, type Rotation, type Stage } from "./rotation";

/**
 * The Secrets Manager staging label of the version of the bundle's secret that has both CAs until the rotation is over.
 */
const PENDING = "PALISADE_ROTATION";
/** How many workers are changed in parallel. Through the bastion, each node needs its own session. */
const WORKERS_AT_ONCE = 5;

/** The file to which the first talosconfig from the new CA is written. */
export interface TalosconfigFile {
  readonly path: string;
  write(text: string): void;
}

/** Plans the steps that replace the Talos CA and the join tokens, or that continue an interrupted replacement. */
export async function planRevocation(
  deployed: Deployed,
  stored: Omit<Stored, "secrets">,
  file: TalosconfigFile,
): Promise<Procedure> {
  const { environment } = deployed.config;
  if (stored.bundle.accepted !== undefined) {
    throw new ExpectedError(
      `revoke: the keys of ${environment} are being rotated, so nodes trust two CAs; finish the rotation, which ends every credential of the old keys, or revert the stage accept (${spellDocs("docs/runbooks/rotate-keys.md")})`,
    );
  }
  const work = await Revocation.open(deployed, stored);
  return {
    situation: [
      `Every talosconfig of ${environment}, both join tokens and the certificates that kubectl got from Palisade will stop working. No node or pod restarts.`,
      "Isolate a compromised node first, or it gets the new trustd token.",
      ...(work.isBegun ? ["An earlier run was interrupted. This one continues with its CA."] : []),
    ],
    isExclusive: true,
    steps: [
      { text: "Store a new CA in Secrets Manager", run: () => work.begin() },
      { text: "Let every node accept the new CA", run: (miss) => work.advance("accept", miss) },
      {
        text: "Give every node a certificate from it, and a new trustd token",
        run: (miss) => work.advance("issue", miss),
      },
      { text: "Drop the old CA, and close open connections to every node", run: (miss) => work.advance("drop", miss) },
      {
        text: "Revoke the bootstrap token and kubectl's certificates",
        run: (miss) => revokeInKubernetes(deployed, miss),
      },
      { text: `Write a talosconfig for one hour to ${file.path}`, run: () => work.end(file) },
    ],
    afterwards: [
      `Now put the CA and tokens into the stack file, and commit that. Until then NEW WORKERS CANNOT JOIN, and ${spellCommand("talosconfig")} uses the old CA.`,
      `  ${spellPipedCommand("revoke", environment, "--print-authority")} |`,
      `    pulumi config set -s ${environment} --secret palisade:talosAuthority`,
      `  ${spellCommand("up", environment)}`,
      `  ${spellCommand("backups", environment, "--now")}`,
      `os:admin can read every key of the cluster. If somebody used such a talosconfig, continue with ${spellDocs("docs/runbooks/new-cluster.md")}.`,
    ],
  };
}

async function revokeInKubernetes(deployed: Deployed, miss: (problem: string) => void): Promise<void> {
  try {
    const session = await deployed.session();
    await reconcileIdentities(session, await waitFor("the Kubernetes API", 0.5, () => session.readyKubernetes()));
  } catch (error) {
    miss(`${messageOf(error)}; the reconcile function tries this step again every minute`);
  }
}

/** The secrets bundle, with the ARN of its secret and a client for Secrets Manager. */
interface Stored {
  readonly secrets: SecretsManager;
  readonly arn: string;
  readonly bundle: SecretsBundle;
}

/** Replaces the Talos CA in stages, in Secrets Manager and on the nodes. */
class Revocation {
  readonly #deployed: Deployed;
  readonly #stored: Stored;
  readonly #rotation: Rotation;
  /** The ID of the secret's version that records the pending rotation, once it is stored. */
  #version: string | undefined;
  /**
   * The instance IDs of the workers on which a stage failed. Later stages skip these workers, so that they cause no
   * delay.
   */
  readonly #missed = new Set<string>();

  private constructor(deployed: Deployed, stored: Stored, rotation: Rotation, version: string | undefined) {
    this.#deployed = deployed;
    this.#stored = stored;
    this.#rotation = rotation;
    this.#version = version;
  }

  /** Resumes the pending rotation that is stored in Secrets Manager, or else generates a new CA. */
  static async open(deployed: Deployed, { arn, bundle }: Omit<Stored, "secrets">): Promise<Revocation> {
    const secrets = createClient(SecretsManager, deployed.target);
    const pending = await asked("incident", undefined, "secretsmanager:GetSecretValue", () =>
      secrets.getSecretValue({ SecretId: arn, VersionStage: PENDING }).catch((error: unknown) => {
        if (nameOf(error) !== "ResourceNotFoundException") throw error;
        return undefined;
      }),
    );
    const begun = pending?.SecretString === undefined ? undefined : (JSON.parse(pending.SecretString) as Rotation);
    // A pending rotation is not resumed if all keys have been rotated since, because it would bring a dropped CA back.
    if (begun !== undefined && [begun.old.key, begun.next.key].includes(bundle.certs.os.key))
      return new Revocation(deployed, { secrets, arn, bundle }, begun, pending?.VersionId);
    const next = await certificateAuthority({ algorithm: "Ed25519", organization: "talos", now: anHourAgo() });
    return new Revocation(deployed, { secrets, arn, bundle }, { old: bundle.certs.os, next }, undefined);
  }

  get isBegun(): boolean {
    return this.#version !== undefined;
  }

  async begin(): Promise<void> {
    this.#version ??= await this.#put(this.#stored.arn, JSON.stringify(this.#rotation), PENDING);
  }

  /**
   * Moves all nodes that are not isolated to a stage of the rotation. The stored configurations change first, so that
   * the Lambda function always trusts the nodes. Workers change last, because they get their certificates from control
   * plane nodes.
   */
  async advance(stage: Stage, miss: (problem: string) => void): Promise<void> {
    const { target, dependencies, config } = this.#deployed;
    const { arn, bundle } = this.#stored;
    const { next } = this.#rotation;
    const rotated = { ...bundle, ...deriveJoinTokens(next.key), certs: { ...bundle.certs, os: next } };
    for (const { configSecret, identity } of target.controlPlanes) {
      const text = await dependencies.cloud.secret(configSecret, identity);
      const staged = this.#rotate(text, stage, "control-plane");
      const changed =
        stage === "accept"
          ? staged
          : separateTokens(rotated, ({ bootstrapToken }) => setToken(staged, "cluster", bootstrapToken));
      if (changed !== text) await this.#put(configSecret, changed);
    }
    const nodes = (await new Machines(config).all()).filter(
      ({ id, isIsolated }) => !isIsolated && !this.#missed.has(id),
    );
    for (const node of nodes.filter(({ identity }) => identity !== undefined)) {
      await this.#advanceNode(node, stage).catch((error: unknown) => {
        throw new ExpectedError(`${titleOf(node)}: ${messageOf(error)}; start it, or isolate it`);
      });
    }
    if (stage === "issue") await this.#put(arn, renderBundle(rotated));
    const workers = nodes.filter(({ identity }) => identity === undefined).values();
    const takeTurns = async () => {
      for (const node of workers) {
        await this.#advanceNode(node, stage).catch((error: unknown) => {
          this.#missed.add(node.id);
          miss(`${titleOf(node)} may still accept the old CA: ${messageOf(error)}; terminate it`);
        });
      }
    };
    await Promise.all(Array.from({ length: WORKERS_AT_ONCE }, takeTurns));
  }

  /** Writes a talosconfig from the new CA, and removes the label of the pending rotation from the secret. */
  async end(file: TalosconfigFile): Promise<void> {
    const { next } = this.#rotation;
    const {
      clusterName: name,
      controlPlanes: [first],
    } = this.#deployed.target;
    const text = renderTalosconfig({
      name,
      authority: next.crt,
      client: await administrator(next),
      address: first?.address ?? "",
    });
    file.write(text);
    await asked("incident", undefined, "secretsmanager:UpdateSecretVersionStage", () =>
      this.#stored.secrets.updateSecretVersionStage({
        SecretId: this.#stored.arn,
        VersionStage: PENDING,
        RemoveFromVersionId: this.#version,
      }),
    );
  }

  /**
   * Returns a machine configuration at a stage of the rotation. The trustd token changes together with the issuer, so
   * that the old token never gets a certificate from the new CA. Running nodes keep their old bootstrap token, because
   * they have already joined, and a change would restart their Kubernetes components.
   */
  #rotate(text: string, stage: Stage, role: "control-plane" | "worker"): string {
    const staged = atStage(text, this.#rotation, stage, role);
    return stage === "accept"
      ? staged
      : setToken(staged, "machine", deriveJoinTokens(this.#rotation.next.key).trustdToken);
  }

  /**
   * Moves one node to a stage of the rotation. It edits the configuration that the node runs, which may be older than
   * the stored configuration.
   */
  async #advanceNode(node: Machine, stage: Stage): Promise<void> {
    const { old, next } = this.#rotation;
    const both = old.crt + next.crt;
    const accepts = (signer: CertificateAndKey, trusted = both) =>
      this.#call(node, signer, trusted, (talos) => talos.version()).then(
        () => true,
        () => false,
      );
    const findAcceptedCa = async (): Promise<CertificateAndKey | false> => {
      if (await accepts(next)) return next;
      return (await accepts(old)) ? old : false;
    };
    const signer = await waitFor<CertificateAndKey>("Talos to answer", 0.5, findAcceptedCa);
    await this.#call(node, signer, both, async (talos) => {
      const text = await talos.configuration();
      const changed = this.#rotate(text, stage, node.identity === undefined ? "worker" : "control-plane");
      if (changed !== text) await talos.applyConfiguration(changed);
    }).catch((error: unknown) => {
      throw new ExpectedError(`Talos failed: ${reasonOf(error)}`);
    });
    const isInEffect = async (): Promise<boolean> => {
      const trustedCas = stage === "accept" ? both : next.crt;
      if (!(await accepts(next, trustedCas))) return false;
      return stage !== "drop" || !(await accepts(old));
    };
    await waitFor("the change to take effect", 2, isInEffect);
    if (stage === "drop") {
      // The Talos API is restarted to close open connections, because Talos checks a certificate only at the handshake.
      await this.#call(node, next, next.crt, (talos) => talos.restartApi());
      // After this pause the old process accepts no connection, so an answer comes from the restarted Talos API.
      await sleep(2_000);
      await waitFor("the Talos API to restart", 2, isInEffect);
    }
    this.#deployed.dependencies.log({ step: "look", what: titleOf(node) });
  }

  async #call<T>(
    { address }: Machine,
    signer: CertificateAndKey,
    trusted: string,
    use: (talos: TalosClient) => Promise<T>,
  ): Promise<T> {
    const server = await this.#deployed.dependencies.reach(address, TALOS_PORT);
    return await used(TalosClient.configured(server, address, trusted, await administrator(signer)), use);
  }

  async #put(SecretId: string, SecretString: string, label = "AWSCURRENT"): Promise<string | undefined> {
    const put = () => this.#stored.secrets.putSecretValue({ SecretId, SecretString, VersionStages: [label] });
    return (await asked("incident", undefined, "secretsmanager:PutSecretValue", put)).VersionId;
  }
}

/** Issues a Talos client certificate with the role os:admin that is valid for one hour. */
function administrator(authority: CertificateAndKey): Promise<CertificateAndKey> {
  return clientCertificate({
    authority,
    commonName: "palisade-revoke",
    organizations: ["os:admin"],
    now: new Date(),
    hours: 1,
  });
}

/**
 * Returns the time from which a new CA is valid. It is in the past, because this machine's clock may be ahead of the
 * nodes' clocks.
 */
function anHourAgo(): Date {
  return new Date(Date.now() - 3_600_000);
}
