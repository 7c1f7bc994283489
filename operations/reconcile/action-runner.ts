/**
 * Carries out the actions that the reconcile loop has decided on. Each action is safe to repeat, and may run in two
 * invocations at once.
 */
import { status } from "@grpc/grpc-js";
import { deleteStaleNodeObjectsAtAddress } from "../kubernetes/api";
import { deleteFinishedDaemonPods } from "../kubernetes/pods";
import { STARTED_LOG_MESSAGE } from "../log";
import { type ClusterOperationStepName, StepError } from "../step-error";
import { buildEtcdDebugAdvice } from "../talos/advice";
import { describeTalosError, getGrpcStatusCode, type TalosClient } from "../talos/client";
import { computeTalosCertFingerprint, findLastCertFingerprintInConsole } from "../talos/peer";
import type { ControlPlaneInstance } from "./cloud";
import { getNodeName } from "./csr-decision";
import type { ReconcileAction } from "./decision";
import { type ControlPlaneObservation, isVotingMember, type NodeObservation } from "./observation";
import { removeNodeFromEtcd } from "./removal";
import type { ClusterSession } from "./session";

/**
 * How long an invocation may still send Talos' Bootstrap call after it began to record its attempt in S3. The S3 record
 * acts as a lock. This time is well below the time after which another invocation may record a new attempt and send its
 * own call.
 */
const PERMITTED_MILLISECONDS = 10_000;

/**
 * Carries out the reconcile actions, such as configuring a node, that were decided from one observation of the control
 * plane.
 */
export class ReconcileActionRunner {
  readonly #session: ClusterSession;
  readonly #observation: ControlPlaneObservation;

  constructor(session: ClusterSession, observation: ControlPlaneObservation) {
    this.#session = session;
    this.#observation = observation;
  }

  /** Carries out one action. Throws a `StepError` if the action fails. */
  async take(action: ReconcileAction): Promise<void> {
    switch (action.do) {
      case "configure":
        return await this.#configure(action.node);
      case "bootstrap":
        return await this.#bootstrap(action.node, action.attempt);
      case "record-cluster":
        return await this.#recordCluster();
      case "remove-member":
        return await this.#removeMember(action);
      case "leave":
        return await removeNodeFromEtcd(this.#session, action.extra);
    }
  }

  /**
   * Sends a node in maintenance mode its machine configuration. To authenticate the node, it first checks that the
   * fingerprint of the node's TLS certificate is the one in the instance's EC2 console output.
   */
  async #configure(node: NodeObservation): Promise<void> {
    const { target, instance } = node;
    if (instance === undefined) return;
    const peer = await this.#session.talosPeer(target.address);
    if (peer === undefined || peer.isOfCluster) return;
    await this.#verifyFingerprint(computeTalosCertFingerprint(peer.certificate), instance, target.address);
    const configuration = await this.#session.configuration(target);
    await this.#session.requireTrustedAuthority(configuration, target);
    await this.#deleteFormerNodes(target.address, instance);
    await this.#runStep("configure", target.identity, CONFIGURE_ADVICE, () =>
      this.#session.withWaiting(target.address, peer.certificate, (talos) => talos.applyConfiguration(configuration)),
    );
  }

  /**
   * Throws a `StepError` unless `fingerprint` is the last Talos certificate fingerprint in the instance's console
   * output.
   */
  async #verifyFingerprint(fingerprint: string, instance: ControlPlaneInstance, address: string): Promise<void> {
    const written = findLastCertFingerprintInConsole(await this.#session.cloud.console(instance));
    if (written === fingerprint) return;
    const { id, identity } = instance;
    const consoleAdvice = `read the console of ${id} (aws ec2 get-console-output --latest --instance-id ${id})`;
    if (written === undefined) {
      throw new StepError(
        "read-console",
        identity,
        `the EC2 console of ${id} shows no Talos fingerprint, which Talos prints at boot, so the node cannot be authenticated and is not configured yet`,
        consoleAdvice,
        "early",
      );
    }
    throw new StepError(
      "connect",
      identity,
      `${address} answers with the certificate ${shortenFingerprint(fingerprint)}, but the console of ${id} shows ${shortenFingerprint(written)}, so another machine may be answering; the machine configuration was not sent`,
      `${consoleAdvice}, and find out which machine has this address`,
      "early",
    );
  }

  /**
   * Deletes the Kubernetes Node and the finished DaemonSet pods of the previous instance at this address. Otherwise the
   * new instance, which has the same node name, would take over those pods, and that Node with its old provider ID. A
   * failure is only logged, because restoring the etcd member matters more.
   */
  async #deleteFormerNodes(address: string, { identity, launched }: ControlPlaneInstance): Promise<void> {
    const { members = [], nodes } = this.#observation;
    for (const { target } of nodes.filter((node) => isVotingMember(node, members))) {
      try {
        const api = await this.#session.kubernetes(target.address);
        const names = await deleteStaleNodeObjectsAtAddress(api, address, launched);
        for (const name of names) this.#session.log({ step: "delete-node", node: identity, what: "done", name });
        await deleteFinishedDaemonPods(api, address, getNodeName(address, this.#session.target.region));
        return;
      } catch (error) {
        this.#session.log({
          step: "delete-node",
          node: identity,
          what: "failed",
          by: target.identity,
          reason: describeTalosError(error),
        });
      }
    }
  }

  async #bootstrap({ target, instance }: NodeObservation, attempt: number): Promise<void> {
    if (instance === undefined) return;
    const { records, log } = this.#session;
    const begun = Date.now();
    log({ step: "record-start", node: target.identity, what: STARTED_LOG_MESSAGE, attempt });
    const isPermitted = await records.permit(attempt, instance);
    log({ step: "record-start", node: target.identity, what: isPermitted ? "done" : "done by another call", attempt });
    // The Bootstrap call is skipped if another invocation recorded this attempt in S3 first, or if the write took too
    // long. Lambda may have suspended this process, and another invocation may have begun a newer attempt in the
    // meantime.
    if (!isPermitted || Date.now() - begun > PERMITTED_MILLISECONDS) return;
    await this.#runStep(
      "bootstrap",
      target.identity,
      `if this continues, ${buildEtcdDebugAdvice(target.address)}`,
      async () => {
        try {
          await this.#session.withTalos(target.address, (talos) => talos.bootstrap());
        } catch (error) {
          // ALREADY_EXISTS is ignored, because it means that the node has data, so etcd was started before.
          if (getGrpcStatusCode(error) !== status.ALREADY_EXISTS) throw error;
        }
      },
    );
  }

  async #recordCluster(): Promise<void> {
    const { members = [] } = this.#observation;
    this.#session.log({ step: "record-cluster", what: STARTED_LOG_MESSAGE });
    await this.#session.records.recordFirstMember(members.map(({ hostname }) => hostname));
    this.#session.log({ step: "record-cluster", what: "done" });
  }

  async #removeMember({ member, waiting }: Extract<ReconcileAction, { do: "remove-member" }>): Promise<void> {
    // Before the old etcd member is removed, the replacement node at its address is checked again. If the node is still
    // in maintenance mode, it can't have joined etcd, so the member really belongs to the previous instance.
    if (waiting?.instance !== undefined) {
      const peer = await this.#session.talosPeer(waiting.target.address);
      if (peer?.isOfCluster !== false) return;
      // The certificate's fingerprint is compared with the one in the instance's console output, to confirm that the
      // node is really in maintenance mode. A healthy etcd member whose CA has just been replaced also presents a
      // certificate from an unknown CA, but that certificate's fingerprint is not the one in its console output.
      await this.#verifyFingerprint(
        computeTalosCertFingerprint(peer.certificate),
        waiting.instance,
        waiting.target.address,
      );
    }
    const node = waiting?.target.identity;
    await this.#runStep("remove-member", node, MEMBER_ADVICE, () =>
      this.#withVoter((talos) => talos.removeEtcdMember(member.id)),
    );
  }

  async #withVoter(change: (talos: TalosClient) => Promise<void>): Promise<void> {
    const { members = [], nodes } = this.#observation;
    const voter = nodes.find((node) => isVotingMember(node, members));
    if (voter !== undefined) await this.#session.withTalos(voter.target.address, change);
  }

  /** Runs a change through the Talos API, logs its start and result, and converts a failure to a `StepError`. */
  async #runStep(
    step: ClusterOperationStepName,
    node: string | undefined,
    next: string,
    change: () => Promise<void>,
  ): Promise<void> {
    const { log } = this.#session;
    log({ step, node, what: STARTED_LOG_MESSAGE });
    try {
      await change();
    } catch (error) {
      const reason = describeTalosError(error);
      log({ step, node, what: "failed", reason });
      // The status UNAVAILABLE is marked as "early", which means that it doesn't count as a problem while the node is
      // new. Talos restarts its API when it gets its machine configuration, and another invocation may have just sent
      // that configuration.
      const when = getGrpcStatusCode(error) === status.UNAVAILABLE ? "early" : "always";
      throw new StepError(step, node, `Talos failed: ${reason}`, next, when);
    }
    log({ step, node, what: "done" });
  }
}

const CONFIGURE_ADVICE = "if this continues, read the node's console";
const MEMBER_ADVICE = "if this continues, check the members: talosctl etcd status";

/** Shortens a fingerprint for a message, and leaves it long enough to be found in the console output. */
function shortenFingerprint(fingerprint: string): string {
  return `${fingerprint.slice(0, 12)}...`;
}
