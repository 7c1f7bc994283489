/** Finds the Talos machine configurations in a stack's resources, and builds the policies that evaluate them. */

import { type Check, type GivenFacts, inconclusive, type Judgement, judged, type StackRule, stackRule } from "../rule";
import { INSTANCE, LAUNCH_TEMPLATE } from "../stack/aws-types";
import { type ClusterFacts, clusterFacts } from "../stack/environment";
import { cached, oncePerStack, type ResourceView, type StackView, tagOf } from "../stack/stack";
import { isHidden, isObject, type Value } from "../stack/value";
import { type Contract, MachineConfig, machineConfigText } from "./machine-config";

/**
 * A machine configuration in a resource, or the reason why it can't be evaluated. `name` is the property's path, or the
 * configuration's name in Palisade's MachineConfigs component, and never a value. In a message, `problem` follows the
 * name.
 */
export type CarriedConfig =
  | { readonly name: string; readonly config: MachineConfig }
  | { readonly name: string; readonly problem: string };

/** A resource's URN, with the machine configurations that were found in its properties. */
export interface Carrier {
  readonly urn: string;
  readonly configs: readonly CarriedConfig[];
}

export const MACHINE_CONFIGS = "palisade:talos:MachineConfigs";
/**
 * Matches the types of the stack and of Palisade's components, which are skipped because their outputs repeat what
 * their resources have.
 */
const REPEATS = /^(?:pulumi|palisade):/;
const TALOS_PROVIDER = /^talos:machine\//;
/** The minimum length of a machine configuration. Most string properties are shorter, and need not be parsed. */
const SHORTEST = 12;
const USER_DATA = ["userData", "userDataBase64"] as const;
const ROLE_TAG = "palisade:role";
const HIDDEN = "is not known, so it cannot be evaluated";

/**
 * The cache of `MachineConfig` objects by Talos version and parsed documents, because every policy reads the same ones.
 */
const configs = new Map<Contract | undefined, WeakMap<object, MachineConfig>>();

/** Returns the machine configurations of a stack, grouped by resource. The result is cached per stack. */
export const carriersOf = oncePerStack((stack): readonly Carrier[] => {
  const facts = clusterFacts(stack);
  const shown = stack.ofType(MACHINE_CONFIGS);
  const carriers: Carrier[] = [
    ...stack.resources
      .filter(({ type }) => !REPEATS.test(type))
      .map((resource) => ({
        urn: resource.urn,
        configs: [...configsIn(resource.props, [], facts.contract), ...hiddenConfigs(resource, facts)],
      })),
    ...shown.map((component) => shownConfigs(component, facts)),
  ];
  if (shown.length > 0 || facts.shown === undefined) return carriers;
  const missing = facts.shown.names.map((name) => ({ name, problem: "is not shown by any component" }));
  return [...carriers, { urn: facts.shown.urn, configs: missing }];
});

/**
 * Searches every string in a resource's properties for machine configurations, because many services can pass one to a
 * node.
 */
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

/**
 * Returns problems for the hidden configurations that a node may get and that no other resource shows, and for a node
 * that boots without a firewall. Every machine configuration policy reports them, because none can evaluate them.
 */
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
  // A worker's user data may be unknown, because the MachineConfigs component shows its configuration. A control plane
  // node's user data has only a firewall, and is known in a preview.
  return [...(isNode && bootsOpen(props) ? [OPEN] : []), ...(isWorker ? [] : hidden(USER_DATA))];
}

const OPEN = {
  name: "userData",
  problem: "is no configuration with a firewall, so the node would boot open to its network",
};

/**
 * Returns whether a node's user data lacks a host firewall. If Talos finds no configuration in the user data, it waits
 * in maintenance mode and accepts one from anybody.
 */
function bootsOpen(props: ResourceView["props"]): boolean {
  const given = USER_DATA.map((name) => props[name]).filter((value) => (value ?? null) !== null);
  return !given.some((value) => {
    if (typeof value !== "string") return true;
    const text = machineConfigText(value);
    // Unreadable user data doesn't count as a missing firewall, because it is reported as unreadable already.
    return text.kind === "documents"
      ? text.documents.some(({ kind }) => kind === "NetworkDefaultActionConfig")
      : text.kind === "unreadable";
  });
}

/**
 * Reads the configurations that Palisade's MachineConfigs component shows. They have no secrets, so every preview knows
 * them. A missing configuration is reported, because it couldn't be evaluated before a deployment.
 */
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

/** A check of machine configurations, with the selection of configurations that it applies to. */
export interface MachineConfigCheck {
  /**
   * The configurations that the check applies to: those with a v1alpha1 document, those of control plane nodes, or any
   * set of Talos documents.
   */
  readonly of: "complete" | "control-plane" | "any";
  /** The Talos version to which the check is limited. By default it applies to every version. */
  readonly contract?: Contract | undefined;
  /**
   * Checks one configuration. Its messages begin with the field, and the configuration's name is put before them later.
   */
  check(config: MachineConfig, facts: ClusterFacts): readonly Check[];
}

/**
 * Runs a check on the stack's machine configurations, and groups the results by resource. A configuration that a
 * resource has twice is reported once. One that can't be read is undecided for every policy.
 */
export function judgeMachineConfigs(
  stack: StackView,
  { of, contract, check }: MachineConfigCheck,
): readonly Judgement[] {
  const facts = clusterFacts(stack);
  const answers = new Map<MachineConfig, readonly Check[]>();
  const answerOf = (config: MachineConfig) => cached(answers, config, () => check(config, facts));
  const isSelected = (config: MachineConfig): boolean => {
    if (contract !== undefined && config.contract !== contract) return false;
    if (of === "any") return true;
    return of === "complete" ? config.role !== undefined : config.role === of;
  };
  return carriersOf(stack).flatMap(({ urn, configs }) => {
    const reported = new Set<MachineConfig>();
    const looked = configs.filter((carried) => {
      if (!("config" in carried)) return true;
      if (!isSelected(carried.config) || reported.has(carried.config)) return false;
      reported.add(carried.config);
      return true;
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

/**
 * Defines a stack policy that checks Talos machine configurations. By default, it applies to complete configurations,
 * which have a v1alpha1 document.
 */
export function machineRule({
  of = "complete",
  contract,
  check,
  ...facts
}: GivenFacts & Partial<MachineConfigCheck> & Pick<MachineConfigCheck, "check">): StackRule {
  return stackRule({ ...facts, judge: (stack) => judgeMachineConfigs(stack, { of, contract, check }) });
}
