/** The machine configurations of a stack, and how rules judge them. */

import { type Check, type GivenFacts, inconclusive, type Judgement, judged, type StackRule, stackRule } from "../rule";
import { INSTANCE, LAUNCH_TEMPLATE } from "../stack/aws-types";
import { type ClusterFacts, clusterFacts } from "../stack/environment";
import { cached, oncePerStack, type ResourceView, type StackView, tagOf } from "../stack/stack";
import { isHidden, isObject, type Value } from "../stack/value";
import { type Contract, MachineConfig, machineConfigText } from "./machine-config";

/** `name` is that of the property, or of the configuration in Palisade's component: never a value. A problem follows the name. */
export type CarriedConfig =
  | { readonly name: string; readonly config: MachineConfig }
  | { readonly name: string; readonly problem: string };

export interface Carrier {
  readonly urn: string;
  readonly configs: readonly CarriedConfig[];
}

export const MACHINE_CONFIGS = "palisade:talos:MachineConfigs";
/** Outputs of stacks and components repeat what their resources have. */
const REPEATS = /^(?:pulumi|palisade):/;
const TALOS_PROVIDER = /^talos:machine\//;
/** No shorter text is a configuration, and most properties are shorter. */
const SHORTEST = 12;
const USER_DATA = ["userData", "userDataBase64"] as const;
const ROLE_TAG = "palisade:role";
const HIDDEN = "is not known, so it cannot be evaluated";

/** Kept for each configuration: every rule asks. */
const configs = new Map<Contract | undefined, WeakMap<object, MachineConfig>>();

export const carriersOf = oncePerStack((stack): readonly Carrier[] => {
  const facts = clusterFacts(stack);
  const shown = stack.ofType(MACHINE_CONFIGS);
  return [
    ...stack.resources
      .filter(({ type }) => !REPEATS.test(type))
      .map((resource) => ({
        urn: resource.urn,
        configs: [...configsIn(resource.props, [], facts.contract), ...hiddenConfigs(resource, facts)],
      })),
    ...shown.map((component) => shownConfigs(component, facts)),
    ...(shown.length === 0 && facts.shown !== undefined
      ? [
          {
            urn: facts.shown.urn,
            configs: facts.shown.names.map((name) => ({ name, problem: "is not shown by any component" })),
          },
        ]
      : []),
  ];
});

/** Every text of a resource may be a configuration: many services can give one to a node. */
function configsIn(
  value: Value,
  path: readonly (string | number)[],
  contract: Contract | undefined,
): readonly CarriedConfig[] {
  if (typeof value === "string") return value.length < SHORTEST ? [] : read(path.join("."), value, contract);
  if (Array.isArray(value)) return value.flatMap((item: Value, index) => configsIn(item, [...path, index], contract));
  return isObject(value)
    ? Object.entries(value).flatMap(([key, child]) => configsIn(child, [...path, key], contract))
    : [];
}

/** Configurations that a node may get and that nothing else shows. Every rule reports them, since none can judge them. */
function hiddenConfigs(resource: ResourceView, { shown }: ClusterFacts): readonly CarriedConfig[] {
  const { type, props } = resource;
  const hidden = (names: readonly string[]) =>
    names.filter((name) => isHidden(props[name])).map((name) => ({ name, problem: HIDDEN }));
  if (TALOS_PROVIDER.test(type)) return hidden(["machineConfigurationInput", "machineConfiguration"]);
  const isInstance = type === INSTANCE;
  if (!isInstance && type !== LAUNCH_TEMPLATE) return [];
  if (shown === undefined) return hidden(USER_DATA);
  const role = tagOf(resource, ROLE_TAG);
  const isWorker = type === LAUNCH_TEMPLATE && role === "worker";
  const isNode = isWorker || (isInstance && role === "control-plane");
  // Palisade's component shows the configurations of workers. A preview knows a control plane's user data, which only has a firewall.
  return [...(isNode && bootsOpen(props) ? [OPEN] : []), ...(isWorker ? [] : hidden(USER_DATA))];
}

const OPEN = {
  name: "userData",
  problem: "is no configuration with a firewall, so the node would boot open to its network",
};

/** Talos waits for a configuration from anybody where it finds none in the user data. */
function bootsOpen(props: ResourceView["props"]): boolean {
  const given = USER_DATA.map((name) => props[name]).filter((value) => (value ?? null) !== null);
  return !given.some((value) => {
    if (typeof value !== "string") return true;
    const text = machineConfigText(value);
    // A text that cannot be read is reported as that.
    return text.kind === "documents"
      ? text.documents.some(({ kind }) => kind === "NetworkDefaultActionConfig")
      : text.kind === "unreadable";
  });
}

/** Configurations without their secrets, which every preview knows: one that is missing could not be judged before a deployment. */
function shownConfigs({ urn, props }: ResourceView, { shown, contract }: ClusterFacts): Carrier {
  const { documents } = props;
  if (!isObject(documents)) return { urn, configs: [{ name: "documents", problem: HIDDEN }] };
  const expected = shown?.names ?? [];
  const names = [...new Set([...expected, ...Object.keys(documents)])];
  return {
    urn,
    configs: names.flatMap((name): readonly CarriedConfig[] => {
      const text = documents[name];
      if (text === undefined) return [{ name, problem: "is not shown, so it cannot be evaluated" }];
      if (isHidden(text)) return [{ name, problem: HIDDEN }];
      const carried = typeof text === "string" ? read(name, text, contract) : [];
      const role = name.startsWith("worker-") ? "worker" : "control-plane";
      const isWhole = carried.some((one) => "problem" in one || one.config.role === role);
      return expected.includes(name) && !isWhole
        ? [...carried, { name, problem: "shows no complete configuration of its role" }]
        : carried;
    }),
  };
}

function read(name: string, text: string, contract: Contract | undefined): readonly CarriedConfig[] {
  const answer = machineConfigText(text);
  if (answer.kind === "other") return [];
  if (answer.kind === "unreadable") return [{ name, problem: answer.problem }];
  const made = cached(configs, contract, () => new WeakMap());
  const config = cached(made, answer.documents, () => new MachineConfig(answer.documents, contract));
  return [config.problem === undefined ? { name, config } : { name, problem: config.problem }];
}

export interface MachineConfigCheck {
  /** Configurations that the rule looks at: whole ones, those of control planes, or any Talos documents. */
  readonly of: "complete" | "control-plane" | "any";
  /** Looks at configurations of this contract only. */
  readonly contract?: Contract | undefined;
  /** Messages begin with the field; the name of the configuration is put before it. */
  check(config: MachineConfig, facts: ClusterFacts): readonly Check[];
}

/** One judgement for each resource with such configurations, each of them once. One that cannot be read is undecided for every rule. */
export function judgeMachineConfigs(
  stack: StackView,
  { of, contract, check }: MachineConfigCheck,
): readonly Judgement[] {
  const facts = clusterFacts(stack);
  const answers = new Map<MachineConfig, readonly Check[]>();
  const answerOf = (config: MachineConfig) => cached(answers, config, () => check(config, facts));
  const looksAt = (carried: CarriedConfig): boolean =>
    !("config" in carried) ||
    ((contract === undefined || carried.config.contract === contract) &&
      (of === "any" || (of === "complete" ? carried.config.role !== undefined : carried.config.role === of)));
  return carriersOf(stack).flatMap(({ urn, configs }) => {
    const told = new Set<MachineConfig>();
    const looked = configs.filter(looksAt).filter((carried) => {
      if (!("config" in carried)) return true;
      return !told.has(carried.config) && told.add(carried.config);
    });
    if (looked.length === 0) return [];
    const checks = looked.flatMap((carried) =>
      "config" in carried
        ? answerOf(carried.config).map(({ outcome, message }) => ({ outcome, message: `${carried.name}: ${message}` }))
        : [inconclusive(`${carried.name} ${carried.problem}`)],
    );
    return judged(urn, checks);
  });
}

/** A rule about the machine configurations of a stack: about whole ones, unless it says otherwise. */
export function machineRule({
  of = "complete",
  contract,
  check,
  ...facts
}: GivenFacts & Partial<MachineConfigCheck> & Pick<MachineConfigCheck, "check">): StackRule {
  return stackRule({ ...facts, judge: (stack) => judgeMachineConfigs(stack, { of, contract, check }) });
}
