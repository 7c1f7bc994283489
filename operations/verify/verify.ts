/** Runs the checks of the `verify` command on a live cluster, in a temporary namespace. */
import { randomBytes } from "node:crypto";
import { KUBE_BENCH } from "../../model/add-ons/kube-bench";
import { planGateways } from "../../model/applications";
import { VERIFY_PREFIX } from "../../model/kubernetes/namespace";
import { chooseImageName } from "../../model/registries";
import { WARNING_DAYS } from "../../model/talos-access";
import { clientCertificate } from "../../pki/client-certificate";
import { authoritiesOf } from "../../pki/issuer";
import { spellCommand } from "../../policy/spelling";
import { AwsLookups } from "../access/aws-lookups";
import { type Finding, inspect } from "../certificates/inspect";
import type { Deployed } from "../deployed";
import { ExpectedError } from "../expected-error";
import { type KubernetesApi, remove } from "../kubernetes/api";
import { messageOf } from "../step-error";
import {
  anonymous,
  auditLines,
  create,
  defaultDeny,
  encryptedSecrets,
  type Outcome,
  oldTls,
  privilegedPods,
  type Subject,
  verifyGateways,
} from "./checks";

/** The result of one `verify` check, as a row of the command's table. */
export interface Row {
  /** The ID of the checklist item that the check belongs to, such as "K8S-01". */
  readonly id: string;
  readonly check: string;
  readonly result: "pass" | "FAIL" | "unknown";
  readonly seen: string;
}

export interface VerifyArgs {
  readonly image?: string;
  readonly seconds: number;
  tell(text: string): void;
  cleanUpOnSignal(cleanUp: () => Promise<void>): void;
}

/** The access to a cluster that `verify` needs. `api` is undefined if no API server is ready. */
export type VerifyAccess = Pick<Subject, "config" | "controlPlanes" | "talos"> & {
  readonly api: KubernetesApi | undefined;
};

/**
 * Runs every `verify` check, and returns one row for each. The temporary namespace is deleted afterwards or on a
 * signal.
 */
export async function verifyCluster(
  { config, controlPlanes, talos, api }: VerifyAccess,
  { image = chooseImageName(config, KUBE_BENCH.image), seconds, tell, cleanUpOnSignal }: VerifyArgs,
): Promise<readonly Row[]> {
  if (api === undefined)
    throw new ExpectedError(
      `the Kubernetes API does not answer; check it with ${spellCommand("status", config.environment)}`,
    );
  const namespace = `${VERIFY_PREFIX}${randomBytes(4).toString("hex")}`;
  const cleanUp = () =>
    remove(api, `/api/v1/namespaces/${namespace}`).catch(() =>
      tell(`Could not delete the namespace ${namespace}; delete it with kubectl.`),
    );
  cleanUpOnSignal(cleanUp);
  try {
    // The namespace gets no labels, so that the checks test the cluster's own defaults.
    await create(api, "/api/v1/namespaces", { metadata: { name: namespace } });
    const findings = inspect({
      ...talos,
      environment: config.environment,
      region: config.account.region,
      warningDays: WARNING_DAYS,
      controlPlaneCount: controlPlanes.length,
      isBalanced: true,
    });
    return await rowsOf({ config, controlPlanes, talos, api, namespace, image, seconds }, findings);
  } finally {
    await cleanUp();
  }
}

function rowsOf(subject: Subject, findings: Promise<readonly Finding[]>): Promise<readonly Row[]> {
  const found = async (kind: Finding["about"], summary: (all: readonly Finding[]) => string): Promise<Outcome> => {
    const all = (await findings).filter(({ about }) => about === kind);
    if (all.length === 0) throw new Error("no node could be asked");
    const problems = all.filter(({ isFine }) => !isFine).map(({ text }) => text);
    return [problems.length === 0, [...new Set(problems)].join("; ") || summary(all)];
  };
  return Promise.all([
    row("K8S-01", "anonymous requests refused", anonymous(subject)),
    row("K8S-04", "TLS 1.2 refused", oldTls(subject)),
    row("K8S-06", "secrets encrypted in etcd", encryptedSecrets(subject)),
    row("K8S-08", "privileged pods refused", privilegedPods(subject)),
    row("INF-20", "default deny holds", defaultDeny(subject)),
    row("MON-05", "audit lines arrive", auditLines(subject)),
    ...(planGateways(subject.config).length === 0
      ? []
      : [row("K8S-22", "gateways answer and log", verifyGateways(subject))]),
    row(
      "CRT-07",
      `${WARNING_DAYS} days left, CAs a year`,
      found("expiry", (all) => `the first ends in ${Math.min(...all.map(({ days = 0 }) => days))} days`),
    ),
    row(
      "CRT-08",
      "issuers as pinned",
      found("issuer", () => "of each node, and of the API"),
    ),
    row(
      "MON-06",
      "clocks and etcd healthy",
      found("health", () => "clocks in sync, members vote"),
    ),
  ]);
}

function row(id: string, check: string, outcome: Promise<Outcome>): Promise<Row> {
  return outcome.then(
    ([holds, seen]): Row => ({ id, check, result: holds ? "pass" : "FAIL", seen }),
    (error: unknown): Row => ({ id, check, result: "unknown", seen: messageOf(error) }),
  );
}

/**
 * Returns the access for `verify`, with a Talos client certificate that is signed locally with the secrets bundle. The
 * deploy role uses this, because it may read the bundle and so needs no Lambda function to sign.
 */
export async function signWithBundle({
  config,
  target,
  session,
  dependencies: { reach },
}: Deployed): Promise<VerifyAccess> {
  const api = await (await session()).readyKubernetes();
  const bundle = await new AwsLookups(config).bundle();
  const client = await clientCertificate({
    authority: bundle.certs.os,
    commonName: "palisade-verify",
    organizations: ["os:operator"],
    now: new Date(),
    hours: 1,
  });
  return {
    config,
    controlPlanes: target.controlPlanes,
    api,
    talos: { reach, client, authorities: authoritiesOf(bundle) },
  };
}
