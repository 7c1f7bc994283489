/** The impact of a change in words, for the comment and the terminal. */
import { resourceName, typeOf } from "../exported-state";
import { grouped } from "../../model/grouped";
import type { DataLoss, Impact, NodeChange } from "./impact";

export interface ImpactSection {
  readonly title: string;
  readonly lines: readonly string[];
}

/** Marks up a name from the stack. */
type Code = (name: string) => string;

/** Lines of a section, and names in a line. The details of the report have the rest. */
const [LINES, NAMES] = [8, 6];

/** `sections`: what happens. `otherwise`: one sentence on what doesn't, or an empty one. */
export function describeImpact(
  { nodes, data, opened, cost }: Impact,
  code: Code,
): { readonly sections: readonly ImpactSection[]; readonly otherwise: string } {
  const areAllReplaced = nodes.every(({ action }) => action === "replaced");
  const all = [
    {
      title: areAllReplaced ? "Nodes replaced" : "Nodes disrupted",
      lines: nodes.map((change) => describeNodes(change, code)),
      none: "no node is replaced",
    },
    { title: "Data deleted", lines: describeData(data, code), none: "no data is deleted" },
    {
      title: "Ports opened",
      lines: opened?.map(code) ?? ["unknown: the baseline does not list its ports"],
      none: "no port is opened",
    },
    {
      title: "Cost",
      lines: [...describeCost(cost), ...describeUnpriced(cost, code)],
      none: "the estimated cost is unchanged",
    },
  ];
  const none = all.flatMap((one) => (one.lines.length === 0 ? [one.none] : []));
  const sentence = new Intl.ListFormat("en").format(none);
  return {
    sections: all.flatMap(({ title, lines }) => (lines.length === 0 ? [] : [{ title, lines: shorten(lines, LINES) }])),
    otherwise: sentence === "" ? "" : `${sentence.charAt(0).toUpperCase()}${sentence.slice(1)}.`,
  };
}

function shorten(items: readonly string[], most: number): readonly string[] {
  return items.length <= most ? items : [...items.slice(0, most - 1), `and ${items.length - most + 1} more`];
}

function listNames(names: readonly string[], code: Code): string {
  return shorten(names.map(code), NAMES).join(", ");
}

const NODE_ACTIONS: Readonly<Record<NodeChange["action"], string>> = {
  replaced: "replaced",
  restarted: "restarted",
  removed: "removed",
  rejected: "the only control plane node cannot be replaced, so the deployment will be rejected",
};

/** The names that users know for the inputs of instances and launch templates. */
const NODE_INPUTS: Readonly<Record<string, string>> = {
  ami: "AMI",
  blockDeviceMappings: "volume",
  imageId: "AMI",
  instanceType: "instance type",
  privateIps: "IP address",
  subnetId: "subnet",
  userDataBase64: "boot firewall",
};

function describeNodes({ names, action, inputs, fields }: NodeChange, code: Code): string {
  const reasons = [
    ...inputs.map((input) => NODE_INPUTS[input] ?? code(input)),
    ...(fields.length === 0 ? [] : [`machine configuration (${listNames(fields, code)})`]),
  ];
  const why = reasons.length === 0 ? "" : `. Changed: ${reasons.join(", ")}`;
  return `${listNames(names, code)}: ${NODE_ACTIONS[action]}${why}`;
}

const DATA_ACTIONS: Readonly<Record<DataLoss["action"], string>> = {
  deleted: "deleted",
  replaced: "replaced, without its data",
  "expires sooner": "older events expire",
};

function describeData(data: readonly DataLoss[], code: Code): readonly string[] {
  const describe = ({ urn, action, inputs, protected: isProtected }: DataLoss) =>
    [
      `(${code(typeOf(urn))}): ${DATA_ACTIONS[action]}`,
      ...(inputs.length === 0 ? [] : [`Changed: ${listNames(inputs, code)}`]),
      ...(isProtected ? ["It is protected, so the deployment will fail"] : []),
    ].join(". ");
  return [...grouped(data, describe)].map(([what, same]) => {
    const names = same.map(({ urn }) => resourceName(urn));
    return `${listNames(names, code)} ${what}`;
  });
}

function describeUnpriced({ unpriced }: Impact["cost"], code: Code): readonly string[] {
  return unpriced.length === 0 ? [] : [`not in the estimate: ${listNames(unpriced.map(resourceName), code)}`];
}

function describeCost({ before, after }: Impact["cost"]): readonly string[] {
  const format = (amount: number) => amount.toLocaleString("en-US");
  if (after === before) return [];
  if (after === undefined || before === undefined) return ["unknown: the baseline has no estimate"];
  return [`${after > before ? "+" : ""}${format(after - before)} USD a month (${format(before)} to ${format(after)})`];
}
