/** Records in the primary's stack file that a failover has replaced it. That needs no call to the primary's region. */
import { join } from "node:path";
import { readProjectFile } from "../../../config/read/project-file";
import { listEnvironmentsInFolder, parseStackFile, readStackFile } from "../../../config/read/stack-file";
import { listGateways } from "../../../config/schema/gateways";
import type { StackConfig } from "../../../config/schema/schema";
import { REPLACED_PRIMARY_RUNBOOK } from "../../../model/replaced-primary";
import type { IncidentProcedure, ProcedureStep } from "../../../operations/incidents/procedure";
import { getErrorSummaryAndAdvice } from "../../../operations/step-error";
import { tryOrUndefined } from "../../../pki/attempt";
import { formatCliCommand } from "../../../policy/spelling";
import { ExpectedError } from "../../lib/exit";
import { readTextFile } from "../../lib/input-text";
import { writeOutputFile } from "../../lib/output-files";
import { PROJECT_FOLDER } from "../../lib/root";
import { printNotice } from "../../lib/terminal";
import { applyStackFileEdits, readStackFileValue } from "../../stack-file/stack-edits";

export interface ReplacePrimaryOptions {
  readonly replacePrimary?: true;
  readonly keepPrimary?: true;
}

type StandbyConfig = Pick<StackConfig, "environment" | "standby" | "applications"> & {
  readonly network: Pick<StackConfig["network"], "loadBalancers">;
};

const KEY_PATH = ["protection", "replacedBy"] as const;

/**
 * Adds the step that marks the primary as replaced, or else a warning that it isn't. Nothing about the primary's stack
 * file stops the failover.
 *
 * The step comes just before the last one, which writes the DNS records, so that a failover that stops earlier leaves a
 * serving primary alone. With `--replace-primary` it comes first, and doesn't depend on the records.
 */
export function addPrimaryReplacement(
  procedure: IncidentProcedure,
  config: StandbyConfig,
  options: ReplacePrimaryOptions & { readonly dns?: boolean; readonly rehearse?: true },
  folder: string = PROJECT_FOLDER,
): IncidentProcedure {
  const { environment, standby } = config;
  if (options.dns === false || options.rehearse) return procedure;
  const warn = (warning: string): IncidentProcedure => ({
    ...procedure,
    situation: [...procedure.situation, warning],
    afterwards: [...procedure.afterwards, warning],
  });
  const primary = listEnvironmentsInFolder(folder).find((name) => name === standby?.of);
  if (primary === undefined) {
    if (!options.replacePrimary) return procedure;
    return warn(
      `--replace-primary: NO PRIMARY IS MARKED AS REPLACED, because palisade:standby.of is not an environment of this project, got ${standby?.of ?? "none"}. Stop the old cluster yourself.`,
    );
  }
  const name = `Pulumi.${primary}.yaml`;
  const read = (path: readonly [string, ...string[]]): unknown =>
    readStackFileValue(readStackFile(folder, primary), path);
  const nextSteps = [
    `Commit ${name} too. As soon as its region answers, stop the workers of ${primary} (${REPLACED_PRIMARY_RUNBOOK}):`,
    `  ${formatCliCommand("up", primary, "--refresh")}`,
  ];
  const afterwards = [...procedure.afterwards, ...nextSteps];
  if (tryOrUndefined(() => read(KEY_PATH)) === environment) return { ...procedure, afterwards };
  const unmarked = `${primary} IS NOT MARKED AS REPLACED: its up can start its workers and take the DNS records back.`;
  const isTakingOver = (): boolean =>
    overwritesDnsRecords(config, read(["applications"]) as StackConfig["applications"]);
  if (!options.replacePrimary && (options.keepPrimary || !tryOrUndefined(isTakingOver)))
    return warn(`${unmarked} Unless both clusters should serve, run this command with --replace-primary.`);
  const step: ProcedureStep = {
    text: `Mark ${primary} as replaced in ${name}: its next up stops its workers${options.replacePrimary ? "" : " (--keep-primary prevents this)"}`,
    run: async () => {
      // The result is printed at once, because the DNS step can move the records and still fail.
      try {
        writeOutputFile("stack file", join(folder, name), renderReplacedStackFile(folder, primary, environment));
        printNotice(`Commit ${name}, even if the next step fails.`);
      } catch (error) {
        const warning = `${unmarked} Set palisade:protection.replacedBy to ${environment} in ${name} yourself (${getErrorSummaryAndAdvice(error).summary}).`;
        printNotice(warning, "Warning: ");
        afterwards.unshift(warning);
      }
    },
  };
  return { ...procedure, steps: procedure.steps.toSpliced(options.replacePrimary ? 0 : -1, 0, step), afterwards };
}

/**
 * Checks whether the standby writes a record that the primary owns, as the program does for a load balancer of its own.
 * With a shared record, both clusters must serve.
 */
function overwritesDnsRecords(
  { applications: standby, network }: StandbyConfig,
  primary: StackConfig["applications"],
): boolean {
  const listOwned = (applications: StackConfig["applications"]): readonly string[] =>
    listGateways(applications)
      .flatMap(({ dnsRecord, names }) => (dnsRecord === "owned" ? names : []))
      .flatMap(({ name, hostedZoneId }) => (hostedZoneId === undefined ? [] : `${hostedZoneId} ${name}`));
  const isShared = [standby, primary]
    .flatMap((one) => listGateways(one))
    .some(({ dnsRecord }) => dnsRecord === "shared");
  const hasOwnRecords = (network.loadBalancers ?? []).length > 0;
  return !isShared && (hasOwnRecords || listOwned(standby).some((record) => listOwned(primary).includes(record)));
}

/** Returns the primary's edited stack file. Its other settings aren't validated, because they must not stop a failover. */
function renderReplacedStackFile(folder: string, primary: string, standby: string): string {
  const name = `Pulumi.${primary}.yaml`;
  const project = readProjectFile(folder);
  const parse = (text: string) => parseStackFile(name, primary, text, project);
  const original = readTextFile(join(folder, name));
  const { text } = applyStackFileEdits(original, [{ path: KEY_PATH, value: standby }], parse(original), project.name);
  if (readStackFileValue(parse(text), KEY_PATH) === standby) return text;
  throw new ExpectedError("palisade:protection is in a form that cannot be edited, such as JSON in a string");
}
