/**
 * Reduces a recorded stack to the resources that the machine configuration policies read, and changes one
 * configuration.
 */
import { parseAllDocuments } from "yaml";
import type { PulumiStateForPolicies } from "../../../cli/evaluate/evaluator";
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import type { MachineConfigMutation } from "../../policy/machine-config/mutation";
import { MACHINE_CONFIG_MUTATIONS } from "../../policy/machine-config-mutations";
import type { TestEnvironmentName } from "../stack/recorded-environment";
import {
  applyDocumentChanges,
  type DocumentChange,
  type TalosDocument,
  type TalosMinorVersion,
  toMachineConfigYaml,
} from "./machine-config-fixture";

const MACHINE_CONFIGS = "palisade:talos:MachineConfigs";
const ENVIRONMENT = "palisade:index:Environment";
const CONTRACTS: Readonly<Record<TestEnvironmentName, TalosMinorVersion>> = { staging: "1.14", prod: "1.13" };

type Texts = Readonly<Record<string, string>>;

/** Returns the machine configuration mutations for the environment's Talos minor version. */
export function listMachineConfigMutations(environment: TestEnvironmentName): readonly MachineConfigMutation[] {
  return MACHINE_CONFIG_MUTATIONS.filter(({ contract }) => contract === CONTRACTS[environment]);
}

/**
 * Returns a state in which the role's first machine configuration is changed. Without changes, its YAML is only
 * rewritten.
 */
export function changeMachineConfigInState(
  { deployment }: PulumiStateForPolicies,
  role: string,
  changes: readonly DocumentChange[],
): PulumiStateForPolicies {
  const environment = getOnlyResource(deployment.resources, ENVIRONMENT);
  const configs = getOnlyResource(deployment.resources, MACHINE_CONFIGS);
  const texts = configs.outputs["documents"] as Texts;
  const name = Object.keys(texts).find((candidate) => candidate.startsWith(role));
  if (name === undefined) throw new Error(`no configuration of a ${role}`);
  const documents = parseAllDocuments(texts[name] ?? "").map((document) => document.toJS() as TalosDocument);
  const outputs = {
    ...configs.outputs,
    documents: { ...texts, [name]: toMachineConfigYaml(applyDocumentChanges(documents, ...changes)) },
  };
  return { deployment: { resources: [environment, { ...configs, outputs }] } };
}

function getOnlyResource(resources: readonly UntypedStateResource[], type: string): UntypedStateResource {
  const found = resources.filter((resource) => resource.type === type);
  if (found.length !== 1 || found[0] === undefined) throw new Error(`${found.length} resources of type ${type}`);
  return found[0];
}
