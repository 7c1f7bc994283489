/** The steps of `palisade failover`, in their order: cluster, volumes, workloads, DNS. Each can be repeated. */
import type { StandbyStage } from "../../config/schema/standby-schema";
import { sortGatewayNames } from "../../model/standby";
import { spellCommand, spellDocs } from "../../policy/spelling";
import type { Deployed } from "../deployed";
import { ExpectedError } from "../expected-error";
import { type Procedure, type ProcedureStep, waitFor } from "../incidents/procedure";
import { type Cluster, type ObjectName, RESTORED_FROM } from "../kubernetes/objects";
import { abridge } from "../readings";
import { messageOf } from "../step-error";
import { createClaim } from "../volumes/binding";
import type { ClaimRestore } from "../volumes/choice";
import { createGuard, deleteGuard, findGuardRecord } from "../volumes/claim-guard";
import type { VolumeSource } from "../volumes/sources";
import type { Contents } from "./contents";
import { restoreBeside, restoreObjects } from "./objects";
import { listUnready } from "./readiness";
import type { ChosenSources } from "./sources";

/** What the command does for the steps. */
export interface FailoverEffects extends Pick<Deployed, "config" | "plan"> {
  /** It connects at its first request, so after the first deployment. */
  readonly cluster: Cluster;
  /**
   * Writes the stage into the stack file, and runs `up`. Rejects with a DeploymentError if that fails. With `adopts`,
   * Pulumi takes over the declared objects that exist. It records that setting, so the next `up` has one more change.
   */
  deploy(stage: StandbyStage, options?: { readonly adopts: boolean }): Promise<void>;
  /** Returns the IDs of the copies by those of the sources. */
  copy(sources: readonly VolumeSource[]): Promise<ReadonlyMap<string, string>>;
  report(text: string): void;
}

export interface FailoverChoices {
  /** "<namespace>/<name>" of PVCs that the backup lacks, and that workloads may create. */
  readonly newPvc?: readonly string[];
  readonly ignoreUnready?: true;
  /** False ends the failover before the DNS records. */
  readonly dns?: boolean;
}

/** What a failover restores. */
export interface Restoration {
  /** "<environment>/<backup>", for the annotation of restored objects. */
  readonly origin: string;
  /** Says which backup it is, and what is lost. */
  readonly description: string;
  readonly contents: Contents;
  readonly volumes: ChosenSources;
}

/** `up` has run to its end, and failed. */
export class DeploymentError extends ExpectedError {}

const GUARD = "palisade-failover";
const READY_MINUTES = 15;
const REPORT_MILLISECONDS = 30_000;
const RUNBOOK = spellDocs("docs/runbooks/lost-region.md");

/** Whether a run has started the workloads, and something was still missing or not ready at its end. */
export async function isUnfinished(cluster: Cluster): Promise<boolean> {
  return (await findGuardRecord(cluster, GUARD)) !== undefined;
}

/** Plans the steps, and changes nothing. `restoration` is undefined if an earlier run has restored everything. */
export function planFailover(
  effects: FailoverEffects,
  restoration: Restoration | undefined,
  choices: FailoverChoices,
): Procedure {
  const { environment } = effects.config;
  const dnsSteps = choices.dns === false ? [] : [planDns(effects)];
  const afterwards =
    choices.dns === false
      ? ["No DNS record was changed. To send requests here, run the same command without --no-dns."]
      : describeRest(effects);
  if (restoration === undefined) {
    return {
      situation: [`An earlier run has made ${environment} active. NOTHING IS RESTORED AGAIN.`],
      steps: dnsSteps,
      afterwards,
    };
  }
  if (effects.config.standby?.stage === "active" && choices.dns === false) {
    throw new ExpectedError(
      `--no-dns: ${environment} is active already, so every up writes its DNS records; leave it out`,
    );
  }
  const { description, contents, volumes } = restoration;
  const { secrets, objects, unsupported } = contents;
  const isWaiting = effects.config.standby?.stage === "waiting";
  const deployCluster: ProcedureStep = {
    text: `Deploy the cluster of ${environment}, without workloads and DNS records`,
    run: () => effects.deploy("waiting"),
    hasOwnOutput: true,
  };
  return {
    situation: [
      description,
      ...volumes.situation,
      ...(isWaiting ? [] : ["An earlier run has started the workloads. ONLY WHAT IS MISSING IS RESTORED."]),
      ...(secrets.length + objects.length === 0
        ? []
        : [
            `Secrets from the backup: ${secrets.length}. Other objects, of kubectl and the Helm CLI: ${objects.length}.`,
          ]),
      ...(unsupported.length === 0
        ? []
        : [`These cannot be restored; create them yourself: ${unsupported.join(", ")}`]),
    ],
    steps: [
      ...(isWaiting ? [deployCluster] : []),
      ...planVolumes(effects, restoration),
      ...planWorkloads(effects, restoration, choices, afterwards),
      ...dnsSteps,
    ],
    afterwards,
  };
}

/** Every run repeats these steps, because Helm deletes a chart's PVCs and Secrets when it uninstalls a failed release. */
function planVolumes(
  effects: FailoverEffects,
  { contents, origin, volumes: { restores } }: Restoration,
): readonly ProcedureStep[] {
  const { cluster, config } = effects;
  let missing = restores;
  let copies: ReadonlyMap<string, string> = new Map();
  const requireRestored = async (objects: readonly ObjectName[]): Promise<void> => {
    const problems = await restoreObjects(cluster, objects, origin);
    if (problems.length > 0) throw new ExpectedError(problems.join("\n"));
  };
  return [
    {
      text: `Copy the data of ${restores.length} PVCs with the key of ${config.environment} (can take hours)`,
      run: async () => {
        missing = await selectMissing(effects, restores);
        copies = await effects.copy(missing.map(({ source }) => source));
      },
    },
    {
      text: "Create the namespaces, PVCs and Secrets",
      run: async () => {
        await requireRestored(contents.namespaces);
        for (const restore of missing) {
          await createClaim(cluster, config.environment, restore, copies.get(restore.source.id));
        }
        // The others had no data, or the user accepts that they start empty.
        const claims = contents.claims.filter(({ storage }) => storage !== "other").map(({ manifest }) => manifest);
        await requireRestored([...claims, ...contents.secrets]);
      },
    },
  ];
}

/** Returns the PVCs that no earlier run has restored. Rejects if one exists with other data. */
async function selectMissing(
  { cluster, config, report }: FailoverEffects,
  restores: readonly ClaimRestore[],
): Promise<readonly ClaimRestore[]> {
  const missing: ClaimRestore[] = [];
  const foreign: string[] = [];
  for (const restore of restores) {
    const live = await cluster.findLive<ObjectName>(restore.claim.manifest);
    const [environment, id] = live?.metadata.annotations?.[RESTORED_FROM]?.split("/") ?? [];
    if (live === undefined) missing.push(restore);
    else if (environment !== config.environment) foreign.push(restore.claim.title);
    else if (id !== restore.source.id)
      report(`${restore.claim.title} KEEPS THE DATA OF ${id}, which an earlier run has restored`);
  }
  if (foreign.length === 0) return missing;
  throw new ExpectedError(
    `${foreign.join(", ")}: exists in ${config.environment} without restored data, and is not overwritten; delete the PVC`,
  );
}

/** The steps add to `notes` what the user must do afterwards. */
function planWorkloads(
  effects: FailoverEffects,
  { contents, origin }: Restoration,
  choices: FailoverChoices,
  notes: string[],
): readonly ProcedureStep[] {
  const { cluster, config } = effects;
  const { newPvc = [], ignoreUnready, dns } = choices;
  const elsewhere = contents.claims.filter(({ storage }) => storage === "other").map(({ title }) => title);
  const message = `this PVC would be empty. Run ${spellCommand("failover")} again to restore it; if the backup lacks it, correct its name, or add --new-pvc`;
  // After --ignore-unready the environment is active, and an earlier stage would delete its DNS records.
  const stage = config.standby?.stage === "active" ? "active" : "workloads";
  const outcome = stage === "active" ? "the failover is still unfinished" : "no DNS record was changed";
  const describeStop = (reason: string): string =>
    `${outcome}, because ${reason}; see ${RUNBOOK}#the-failover-stops, or add --ignore-unready`;
  let isComplete = true;
  const deploy: ProcedureStep = {
    text: "Deploy the workloads: those of the program, of Flux and of the backup",
    hasOwnOutput: true,
    run: async (miss) => {
      await createGuard(cluster, { name: GUARD, claims: { except: [...elsewhere, ...newPvc] }, message });
      // Pulumi waits for the program's workloads, so one that is not ready fails the run.
      const runUp = (): Promise<void> =>
        effects.deploy(stage, { adopts: true }).catch((error: unknown) => {
          if (!(error instanceof DeploymentError)) throw error;
          if (!ignoreUnready) throw new ExpectedError(describeStop(error.message));
          miss(error.message);
          isComplete = false;
        });
      const problems = await restoreBeside(runUp, cluster, contents, origin);
      for (const problem of problems) miss(problem);
      isComplete &&= problems.length === 0;
      if (problems.length > 0 && !ignoreUnready) throw new ExpectedError(describeStop("objects are missing"));
    },
  };
  const wait: ProcedureStep = {
    text: ignoreUnready
      ? "List the workloads that are not ready"
      : "Wait until the workloads and the gateways are ready",
    run: async (miss) => {
      // In a move, the user creates some workloads between this run and the one that writes the DNS records.
      const mounted = dns === false ? [] : contents.mounted;
      const unready = await awaitReadiness(effects, mounted, ignoreUnready ? 0 : READY_MINUTES);
      for (const problem of unready) miss(problem);
      const claims = contents.claims.map(({ manifest }) => manifest);
      for (const object of [...claims, ...contents.secrets, ...contents.objects]) await cluster.linkOwners(object);
      if (isComplete && unready.length === 0) return await deleteGuard(cluster, GUARD);
      if (!ignoreUnready) throw new ExpectedError(describeStop("the cluster does not serve yet"));
      // The guard may be what keeps a workload from starting on an empty volume.
      notes.unshift(
        "NEW PVCS ARE STILL REJECTED. Fix what FAILED, and run the same command again. To do without the rest, run:",
        `  ${spellCommand("shell", config.environment)} -- kubectl delete validatingadmissionpolicybinding,validatingadmissionpolicy ${GUARD}`,
      );
    },
  };
  return [deploy, wait];
}

/** Returns what is still not ready when the time is over. */
async function awaitReadiness(
  { cluster, plan, report }: FailoverEffects,
  mounted: readonly ObjectName[],
  minutes: number,
): Promise<readonly string[]> {
  let unready: readonly string[] = [];
  let reported = 0;
  const isReady = async (): Promise<boolean> => {
    unready = await listUnready(cluster, plan, mounted).catch((error: unknown) => [messageOf(error)]);
    if (unready.length > 0 && minutes > 0 && Date.now() - reported >= REPORT_MILLISECONDS) {
      report(`waiting: ${abridge(unready)}`);
      reported = Date.now();
    }
    return unready.length === 0;
  };
  // The only rejection is that of the time limit.
  await waitFor("the workloads", minutes, isReady).catch(() => undefined);
  return unready;
}

function planDns({ deploy, config }: FailoverEffects): ProcedureStep {
  const { owned, shared } = sortGatewayNames(config);
  const names = [...owned, ...shared];
  return {
    text: names.length === 0 ? "Mark the environment as active" : `Write the DNS records of ${abridge(names)}`,
    // The records depend on no workload, so Pulumi writes them even if it then fails because of one.
    run: () =>
      deploy("active").catch((error: unknown) => {
        throw new ExpectedError(`${messageOf(error)}; its output shows whether the records were written`);
      }),
    hasOwnOutput: true,
  };
}

function describeRest({ config }: FailoverEffects): string[] {
  const { environment } = config;
  const { shared, none } = sortGatewayNames(config);
  return [
    ...(none.length === 0 ? [] : [`Point ${none.join(", ")} to the load balancer in the stack output gateways.`]),
    ...(shared.length === 0
      ? []
      : [`The primary still gets requests whenever it runs. Delete its weighted records of ${shared.join(", ")}.`]),
    `Commit Pulumi.${environment}.yaml, and test a backup of the new cluster:`,
    `  ${spellCommand("shell", environment, "--", spellCommand("backups", environment, "--now --test"))}`,
  ];
}
