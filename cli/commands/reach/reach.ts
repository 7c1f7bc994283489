/**
 * The `reach` command lists the possible connections in a stack's network, or explains whether one part reaches
 * another.
 */
import { describeAssumptions, listAssumptions } from "../../../policy/assumptions";
import { reachability } from "../../../policy/network/reachability";
import { type Proof, proofOf } from "../../../policy/reachability/proof";
import { nameOf, type Step, stepText } from "../../../policy/reachability/survey";
import { ALL, passageOf, type Traffic, trafficText } from "../../../policy/reachability/traffic";
import { reachableFlows } from "../../evaluate/flows";
import { type State, stackOf } from "../../evaluate/judge";
import { recordProgram } from "../../evaluate/program";
import { loadEnvironment } from "../../lib/environment";
import { ExitCode, ExpectedError } from "../../lib/exit";
import { readState } from "../../lib/exported-state";
import type { StackSource } from "../../lib/options";
import { renderFlows, renderSteps } from "../../lib/render/reachability";
import { PROJECT_FOLDER } from "../../lib/root";
import { interruptible } from "../../lib/run-command";
import { paint, progress, progressDone, WIDTH, wrapped } from "../../lib/terminal";
import { type Answer, answer, findDeclaredTraffic, suggestNames } from "./question";

export interface ReachArgs {
  readonly source: StackSource;
  readonly question?: { readonly from: string; readonly to: string; readonly port: string | undefined };
  readonly json: boolean;
}

/**
 * Runs the `reach` command and returns the exit code for its answer. Throws ExpectedError for an unknown name or an
 * invalid port.
 */
export async function reach({ source, question, json }: ReachArgs): Promise<number> {
  const stack = stackOf(await stateOf(source).finally(progressDone));
  const assumptions = describeAssumptions(
    listAssumptions(stack).filter(({ policies }) => policies.includes(reachability.name)),
  );
  const renderAssumed = (mark: string) => assumptions.flatMap((text) => ["", ...wrapped(`${mark}: ${text}.`, WIDTH)]);
  if (question === undefined) {
    const flows = interruptible(() => reachableFlows(stack));
    const table = flows.length === 0 ? NOTHING : [renderFlows(flows), ...renderAssumed("* Assumed")].join("\n");
    process.stdout.write(`${json ? JSON.stringify(flows, null, 2) : table}\n`);
    return ExitCode.passed;
  }
  const proof = interruptible(() => proofOf(stack));
  const { from, to, port } = question;
  refuseUnknown(proof, from, to);
  const declared = findDeclaredTraffic(proof, to);
  const found = answer(proof, from, to, port === undefined ? (declared ?? ALL) : trafficOf(port));
  const { pair } = found;
  // A destination of the stack file keeps the name that the user gave, because its addresses may have another name too,
  // such as "internet".
  const asked = {
    from: pair === undefined ? from : nameOf(pair.from),
    to: pair === undefined || declared !== undefined ? to : nameOf(pair.to),
    port: port ?? (declared && trafficText(declared)),
  };
  const isAssumed = found.state === "assumed";
  const notes = [
    ...(isAssumed ? renderAssumed("Assumed") : []),
    ...(declared !== undefined && (isAssumed || found.state === "reachable") ? ["", ...wrapped(POD_NOTE, WIDTH)] : []),
  ];
  const text = json
    ? JSON.stringify({ ...report(found, asked), ...(isAssumed && { assumptions }) }, null, 2)
    : [render(found, asked), ...notes].join("\n");
  process.stdout.write(`${text}\n`);
  return EXIT_CODES[found.state];
}

const NOTHING = "No connection is possible: the stack's resources connect no two parts of its network.";

const POD_NOTE = "A pod also needs an allow for this destination in its namespace.";

const EXIT_CODES: Readonly<Record<Answer["state"], number>> = {
  reachable: ExitCode.passed,
  assumed: ExitCode.passed,
  blocked: ExitCode.failed,
  undecided: ExitCode.notJudged,
};

async function stateOf(source: StackSource): Promise<State> {
  if ("state" in source) return readState(source.state);
  progress("recording the program's resources ...");
  const { stackFile } = loadEnvironment(source);
  return (await recordProgram(stackFile, "recorded", source.keys, PROJECT_FOLDER)).judged;
}

function refuseUnknown(proof: Proof, from: string, to: string): void {
  const check = (argument: string, side: "source" | "destination", name: string) => {
    const names = suggestNames(proof, side, name);
    const fix = names?.length ? `use one of ${names.join(", ")}` : "the stack has no network";
    return names ? [`${argument}: no ${side} is named ${JSON.stringify(name)}; ${fix}`] : [];
  };
  const problems = [...check("from", "source", from), ...check("to", "destination", to)];
  if (problems.length > 0) throw new ExpectedError(problems.join("\n"));
}

/** Parses a port argument such as "50000", "2379-2380", "8472/udp" or "icmp". Throws ExpectedError if it is invalid. */
function trafficOf(text: string): Traffic {
  const [, from, to = from, protocol = "tcp"] = /^(\d{1,5})(?:-(\d{1,5}))?(?:\/(tcp|udp))?$/.exec(text) ?? [];
  if (from !== undefined && Number(from) <= Number(to) && Number(to) <= 65535) {
    return passageOf(protocol, Number(from), Number(to)).sure;
  }
  if (text === "icmp" || text === "icmpv6") return passageOf(text).sure;
  throw new ExpectedError(
    `port: must be a port, a range or icmp, got ${JSON.stringify(text)}; write 50000, 2379-2380 or 8472/udp, for example`,
  );
}

function render(
  { state, traffic, steps, packet }: Answer,
  { from, to, port }: NonNullable<ReachArgs["question"]>,
): string {
  const on = port === undefined ? "on any port" : `on ${port}`;
  const line = {
    reachable: `${from} reaches ${to} on ${trafficText(traffic)}.`,
    assumed: `${from} reaches ${to} on ${trafficText(traffic)} if the assumed steps are open.`,
    blocked: `${from} does not reach ${to} ${on}.`,
    undecided: `It is not known whether ${from} reaches ${to} on ${trafficText(traffic)}.`,
  }[state];
  const colour = { reachable: paint.green, assumed: paint.yellow, blocked: paint.red, undecided: paint.yellow }[state];
  const way = steps.length === 0 ? "No route leads from one to the other." : renderSteps(steps);
  const whose = packet === undefined ? [] : [`${trafficText(packet)}:`];
  return [...wrapped(line, WIDTH).map(colour), "", ...whose, way].join("\n");
}

function report({ state, traffic, steps, packet }: Answer, { from, to, port }: NonNullable<ReachArgs["question"]>) {
  const named = (step: Step) => ({
    state: step.state,
    what: step.what,
    on: step.on?.urn,
    by: step.by?.urn,
    answers: step.answers,
    text: stepText(step),
  });
  const shown = packet && trafficText(packet);
  return { from, to, port, state, traffic: trafficText(traffic), packet: shown, steps: steps.map(named) };
}
