/**
 * Reduces a recorded stack to the resources that the machine configuration policies read, and changes one
 * configuration.
 */
import { parseAllDocuments } from "yaml";
import type { State } from "../../../cli/evaluate/judge";
import type { StateResource } from "../../../cli/evaluate/state-view";
import type { MachineConfigMutation } from "../../policy/machine-config/mutation";
import { MACHINE_CONFIG_MUTATIONS } from "../../policy/machine-config-mutations";
import type { EnvironmentName } from "../stack/recorded-environment";
import { type Change, type Contract, changed, type TalosDocument, yamlOf } from "./machine-config-fixture";

const MACHINE_CONFIGS = "palisade:talos:MachineConfigs";
const ENVIRONMENT = "palisade:index:Environment";
const CONTRACTS: Readonly<Record<EnvironmentName, Contract>> = { staging: "1.14", prod: "1.13" };

type Texts = Readonly<Record<string, string>>;

/** Returns the machine configuration mutations for the environment's Talos minor version. */
export function mutationsOf(environment: EnvironmentName): readonly MachineConfigMutation[] {
  return MACHINE_CONFIG_MUTATIONS.filter(({ contract }) => contract === CONTRACTS[environment]);
}

/**
 * Returns a state in which the role's first machine configuration is changed. Without changes, its YAML is only
 * rewritten.
 */
export function withConfiguration({ deployment }: State, role: string, changes: readonly Change[]): State {
  const environment = one(deployment.resources, ENVIRONMENT);
  const configs = one(deployment.resources, MACHINE_CONFIGS);
  const texts = configs.outputs["documents"] as Texts;
  const name = Object.keys(texts).find((candidate) => candidate.startsWith(role));
  if (name === undefined) throw new Error(`no configuration of a ${role}`);
  const documents = parseAllDocuments(texts[name] ?? "").map((document) => document.toJS() as TalosDocument);
  const outputs = { ...configs.outputs, documents: { ...texts, [name]: yamlOf(changed(documents, ...changes)) } };
  return { deployment: { resources: [environment, { ...configs, outputs }] } };
}

function one(resources: readonly StateResource[], type: string): StateResource {
  const found = resources.filter((resource) => resource.type === type);
  if (found.length !== 1 || found[0] === undefined) throw new Error(`${found.length} resources of type ${type}`);
  return found[0];
}
