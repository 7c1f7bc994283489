/** Decides when a failover marks its primary as replaced, and when it fences it. */
import { setTimeout as sleep } from "node:timers/promises";
import { listGateways } from "../../../config/schema/gateways";
import type { StackConfig } from "../../../config/schema/schema";
import { REPLACED_PRIMARY_RUNBOOK } from "../../../model/replaced-primary";
import type { StateResource } from "../../../model/state";
import type { FailoverProcedure } from "../../../operations/failover/command";
import type { IncidentProcedure, ProcedureStep } from "../../../operations/incidents/procedure";
import { getErrorSummaryAndAdvice } from "../../../operations/step-error";
import { PROJECT_FOLDER } from "../../lib/root";
import { printNotice } from "../../lib/terminal";
import { canWriteAllRecords, findLongestTtl, type IngressSettings } from "./dns-records";
import { Primary } from "./primary";

export interface ReplacePrimaryOptions {
  readonly replacePrimary?: true;
  readonly keepPrimary?: true;
  readonly dns?: boolean;
  readonly rehearse?: true;
  readonly profile?: string;
  readonly secondAccount?: true;
}

export interface ProcedureWithPrimary extends IncidentProcedure {
  /** What is left to do about the primary, in the form of `afterwards`. The steps add to it, and it is printed last. */
  readonly lastLines: readonly string[];
}

type StandbyConfig = Pick<StackConfig, "environment" | "standby" | "applications"> & {
  readonly account: Pick<StackConfig["account"], "id">;
  readonly network: Pick<StackConfig["network"], "loadBalancers">;
};

/** The longest TTL for which the command waits. */
const MAX_TTL_SECONDS = 600;

/**
 * Adds the steps that mark the primary as replaced and fence it. Nothing about the primary fails the failover.
 *
 * The mark comes just before the last step, which writes the DNS records, and the fence after it, so that a failover
 * that stops earlier leaves a serving primary alone. With `--replace-primary`, both come first.
 */
export function addPrimaryReplacement(
  procedure: FailoverProcedure,
  config: StandbyConfig,
  options: ReplacePrimaryOptions,
  readState: () => Promise<readonly StateResource[]>,
  folder: string = PROJECT_FOLDER,
): ProcedureWithPrimary {
  const { environment, standby, account, applications, network } = config;
  const lastLines: string[] = [];
  const unchanged = { ...procedure, lastLines };
  if (options.dns === false || options.rehearse) return unchanged;
  const warn = (warning: string, ...commands: readonly string[]): ProcedureWithPrimary => ({
    ...unchanged,
    situation: [...procedure.situation, warning],
    afterwards: [...procedure.afterwards, warning, ...commands],
  });
  const primary = Primary.find(standby?.of, environment, folder);
  if (primary === undefined) {
    if (!options.replacePrimary) return unchanged;
    return warn(
      `--replace-primary: NO PRIMARY IS MARKED AS REPLACED OR FENCED, because palisade:standby.of is not an environment of this project, got ${standby?.of ?? "none"}. Stop the old cluster yourself.`,
    );
  }
  const name = primary.environment;
  // `--profile` is for reading the backups. It also fences only if it is the way into the primary's account.
  const profile = options.secondAccount || primary.isInAccount(account.id) ? undefined : options.profile;
  const fenceCommand = primary.formatFenceCommand(profile);
  const keep = (reason: string): ProcedureWithPrimary =>
    warn(
      `${primary.isMarked() ? "" : `${primary.describeUnmarked()} `}This command leaves the workers of ${name} running, because ${reason}. When only ${environment} should serve, mark and fence ${name} with --only-fence.`,
      fenceCommand,
    );
  const showNow = (lines: readonly string[]): void => {
    if (lines[0] !== undefined) printNotice(lines[0], "Warning: ");
    lastLines.push(...lines);
  };
  const mark: ProcedureStep = {
    text: `Mark ${name} as replaced in ${primary.fileName}, so that its up starts no worker`,
    run: async () => {
      const warning = primary.mark();
      showNow(warning);
      // This is printed at once, because the DNS step can move the records and still fail.
      if (warning.length === 0) printNotice(`Commit ${primary.fileName}, even if the next step fails.`);
    },
  };
  const marks = primary.isMarked() ? [] : [mark];
  const fence = async (): Promise<void> => showNow(await primary.fence(profile));
  const replace = (moment: string, steps: readonly ProcedureStep[], ...more: readonly string[]) => ({
    ...unchanged,
    situation: [
      ...procedure.situation,
      `${moment} ${primary.describeUndo()}`,
      `Pause the pipelines that deploy ${name} or ${environment} until you have committed both stack files.`,
    ],
    steps,
    afterwards: [
      ...procedure.afterwards,
      `Commit ${primary.fileName} too. In your pipelines, deploy ${environment} in place of ${name} (DEPLOY_ENVIRONMENTS), and push images to its region. To remove ${name} later, see ${REPLACED_PRIMARY_RUNBOOK}`,
      ...more,
    ],
  });

  if (options.replacePrimary) {
    const first = { text: `Fence ${name}: terminate its workers`, run: fence };
    return replace(`THE WORKERS OF ${name} ARE TERMINATED FIRST.`, [...marks, first, ...procedure.steps]);
  }
  if (options.keepPrimary) return keep("you passed --keep-primary");
  const own = { applications, loadBalancers: network.loadBalancers ?? [] };
  let theirs: IngressSettings;
  try {
    theirs = primary.readIngress();
    const gateways = [own, theirs].flatMap((one) => listGateways(one.applications));
    if (gateways.some(({ dnsRecord }) => dnsRecord === "shared")) return keep("a gateway has dnsRecord: shared");
  } catch (error) {
    return keep(`its stack file can't be read (${getErrorSummaryAndAdvice(error).summary})`);
  }

  const describeLaterFence = (reason: string): readonly string[] => [
    `${name} IS NOT FENCED by this command, because ${reason}. When it no longer gets requests, run:`,
    fenceCommand,
  ];
  const unwritten = describeLaterFence("a DNS record may still point to it");
  // The last step can move the records and still fail, which skips everything after it.
  const dnsSteps = procedure.steps.slice(-1).map(
    (step): ProcedureStep => ({
      ...step,
      run: (reportFailure) =>
        step.run(reportFailure).catch((error: unknown) => {
          lastLines.push(...unwritten);
          throw error;
        }),
    }),
  );
  const steps = [...procedure.steps.slice(0, -1), ...marks, ...dnsSteps];
  if (procedure.hasGivenUpRecords || !canWriteAllRecords(own, theirs)) {
    const moment = `This command doesn't write every DNS record of ${name}, so its workers run until you fence it, or until its next up.`;
    return replace(moment, steps, ...unwritten);
  }
  const last: ProcedureStep = {
    text: `Fence ${name} when the TTL of the DNS records has passed: terminate its workers`,
    run: async () => {
      const start = Date.now();
      const seconds = await readState().then(
        (state) => findLongestTtl(state, own.loadBalancers.length > 0),
        () => undefined,
      );
      if (seconds === undefined) return showNow(unwritten);
      if (seconds > MAX_TTL_SECONDS) return showNow(describeLaterFence(`a DNS record has a TTL of ${seconds} s`));
      printNotice(`waiting: clients may use the old records for ${seconds} s`, "      ");
      await sleep(Math.max(0, start + seconds * 1000 - Date.now()));
      await fence();
    },
  };
  const moment = `THE WORKERS OF ${name} ARE TERMINATED when the DNS records have moved and their TTL has passed, unless you add --keep-primary.`;
  return replace(moment, [...steps, last]);
}
