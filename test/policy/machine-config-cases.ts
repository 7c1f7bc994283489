/** What every rule about machine configurations must tell, whatever it looks at. */
import { gzipSync } from "node:zlib";
import { evaluatePoliciesOnState } from "../../cli/evaluate/evaluator";
import { POLICIES } from "../../policy/catalog";
import type { StackScopedPolicy } from "../../policy/definition";
import {
  createResource,
  createState,
  getPolicyReport,
  NOT_APPLICABLE_REPORT,
  PASSED_REPORT,
  toFailedReport,
  toUndecidedReport,
  UNKNOWN_STRING,
} from "../support/policy/fixture";
import {
  applyDocumentChanges,
  createBootFirewallDocuments,
  createHardenedDocuments,
  createMachineConfigsResource,
  createTalosEnvironmentResource,
  TALOS_MINOR_VERSIONS,
  TALOS_NODE_ROLES,
  type TalosDocument,
  type TalosMinorVersion,
  type TalosNodeRole,
  toMachineConfigResource,
  toMachineConfigYaml,
} from "../support/policy/machine-config-fixture";
import { MACHINE_CONFIG_MUTATIONS } from "./machine-config-mutations";

interface PolicyCoverage {
  readonly roles?: readonly TalosNodeRole[];
  readonly contracts?: readonly TalosMinorVersion[];
  /** At documents without a v1alpha1 document too. */
  readonly partial?: true;
}

const INSTANCE = "aws:ec2/instance:Instance";
const TEMPLATE = "aws:ec2/launchTemplate:LaunchTemplate";
const SECRET_VERSION = "aws:secretsmanager/secretVersion:SecretVersion";
/** As the recorder and `pulumi stack export` write a secret, without its value. */
export const SECRET = {
  "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270",
  ciphertext: "AAAA",
};

export function userData(documents: readonly TalosDocument[]): string {
  return gzipSync(toMachineConfigYaml(documents)).toString("base64");
}

export function describeMachineConfigPolicy(rule: StackScopedPolicy, coverage: PolicyCoverage = {}): void {
  const { roles = TALOS_NODE_ROLES, contracts = TALOS_MINOR_VERSIONS, partial = false } = coverage;
  const forms = TALOS_MINOR_VERSIONS.flatMap((contract) => TALOS_NODE_ROLES.map((role) => ({ contract, role })));
  const [contract = "1.14"] = contracts;
  const clean = createHardenedDocuments(contract, roles[0]);

  describe(rule.name, () => {
    test.each(forms)("passes a hardened $role of $contract, with and without facts", (form) => {
      const node = toMachineConfigResource(createHardenedDocuments(form.contract, form.role));
      const answer =
        roles.includes(form.role) && contracts.includes(form.contract) ? PASSED_REPORT : NOT_APPLICABLE_REPORT;
      expect(getPolicyReport(rule, node)).toEqual(answer);
      expect(getPolicyReport(rule, node, createTalosEnvironmentResource(form.contract))).toEqual(answer);
    });

    const mutations = MACHINE_CONFIG_MUTATIONS.filter((mutation) => mutation.rule === rule.name);

    test("has changes that it rejects", () => {
      expect(new Set(mutations.map((mutation) => mutation.contract))).toEqual(new Set(contracts));
    });

    test.each(mutations)("alone rejects $change in $contract", ({ contract: form, role, changes, findings }) => {
      const documents = applyDocumentChanges(createHardenedDocuments(form, role), ...changes);
      const state = createState(toMachineConfigResource(documents), createTalosEnvironmentResource(form));
      const messages = findings.map((message) => `node: ${message}`);
      // What the stack around the configuration lacks is another matter.
      const around = createTalosEnvironmentResource(form).urn;
      const told = evaluatePoliciesOnState(state, POLICIES).findings.filter(({ urn }) => urn !== around);
      expect(told.map(({ policy, outcome, message }) => ({ policy, outcome, message }))).toEqual(
        messages.map((message) => ({ policy: rule.name, outcome: "fail", message })),
      );
    });

    test("finds a configuration in every kind of resource, once", () => {
      const [mutation] = mutations;
      if (mutation === undefined) throw new Error(`${rule.name} has no mutation`);
      const documents = applyDocumentChanges(
        createHardenedDocuments(mutation.contract, mutation.role),
        ...mutation.changes,
      );
      const text = toMachineConfigYaml(documents);
      const messages = (name: string, on: string) => mutation.findings.map((message) => `${on}: ${name}: ${message}`);
      const carriers = [
        createResource(INSTANCE, "instance", { userDataBase64: userData(documents) }),
        createResource(TEMPLATE, "template", { userData: Buffer.from(text).toString("base64") }),
        createResource(SECRET_VERSION, "secret", { secretString: text }),
        createMachineConfigsResource({ "worker-a": text }, { redacted: { "worker-a": text } }),
      ];
      expect(getPolicyReport(rule, createTalosEnvironmentResource(mutation.contract), ...carriers)).toEqual(
        toFailedReport(
          ...messages("userDataBase64", "instance"),
          ...messages("userData", "template"),
          ...messages("secretString", "secret"),
          ...messages("worker-a", "machine-configs"),
        ),
      );
    });

    test("ignores other resources, other texts and hidden secrets", () => {
      const yaml = "users:\n  - name: somebody\ncluster: of another kind\n";
      const others = [
        createResource("pulumi:pulumi:Stack", "stack", { machineConfigs: { a: toMachineConfigYaml(clean) } }),
        createResource("palisade:index:Nodes", "component", { userData: toMachineConfigYaml(clean) }),
        createResource(INSTANCE, "bastion", { userData: "#!/bin/sh\nexit 0\n" }),
        createResource(TEMPLATE, "none", {}),
        createResource(SECRET_VERSION, "password", { secretString: '{"password":"x"}' }),
        createResource(SECRET_VERSION, "other", { secretString: yaml }),
        createResource(SECRET_VERSION, "hidden", { secretString: SECRET }),
        createMachineConfigsResource({}, { redacted: UNKNOWN_STRING }),
      ];
      expect(getPolicyReport(rule, createTalosEnvironmentResource(contract), ...others)).toEqual(NOT_APPLICABLE_REPORT);
    });

    test("cannot evaluate hidden or unreadable configurations", () => {
      expect(
        getPolicyReport(
          rule,
          createTalosEnvironmentResource(contract),
          createResource(TEMPLATE, "later", { userData: UNKNOWN_STRING }),
        ),
      ).toEqual(toUndecidedReport("later: userData is not known, so it cannot be evaluated"));
      expect(getPolicyReport(rule, createMachineConfigsResource(UNKNOWN_STRING))).toEqual(
        toUndecidedReport("machine-configs: documents is not known, so it cannot be evaluated"),
      );
      expect(getPolicyReport(rule, createMachineConfigsResource({ a: SECRET, b: "machine:\n  type: [\n" }))).toEqual(
        toUndecidedReport(
          "machine-configs: a is not known, so it cannot be evaluated",
          "machine-configs: b cannot be read as YAML in line 3",
        ),
      );
    });

    test(partial ? "looks at boot documents" : "leaves boot documents alone", () => {
      expect(
        getPolicyReport(
          rule,
          createResource(INSTANCE, "node", { userDataBase64: userData(createBootFirewallDocuments()) }),
        ),
      ).toEqual(partial ? PASSED_REPORT : NOT_APPLICABLE_REPORT);
    });
  });
}
