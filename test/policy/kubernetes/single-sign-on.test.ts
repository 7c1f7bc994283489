import { validateAndPlanEnvironment } from "../../../cli/lib/environment";
import { policyFacts } from "../../../components/policy-facts";
import { planUserPermissions } from "../../../model/kubernetes/user-permissions";
import { buildPlan } from "../../../model/plan";
import { clusterAdminsRequireMfaPolicy } from "../../../policy/kubernetes/cluster-administrators";
import {
  createEnvironmentResource,
  createResource,
  getPolicyReport,
  PASSED_REPORT,
} from "../../support/policy/fixture";
import { changeStackFileSection } from "../../support/stack/changed-settings";
import { readTestStackFile } from "../../support/stack/test-environments";

const BINDING = "kubernetes:rbac.authorization.k8s.io/v1:ClusterRoleBinding";
const singleSignOn = {
  issuerUrl: "https://login.example.com/realms/example",
  clientId: "palisade",
  groups: { administrators: ["platform-team"], sre: ["on-call"] },
};
const { config } = validateAndPlanEnvironment(
  changeStackFileSection(readTestStackFile("staging"), "access", { singleSignOn }),
);
const environmentResource = createEnvironmentResource(policyFacts(buildPlan(config)));
const binding = planUserPermissions(config).objects.find(({ metadata }) => metadata.name.endsWith(":cluster-admin"));

test("the administrator groups of the stack file may have cluster-admin", () => {
  expect(
    getPolicyReport(
      clusterAdminsRequireMfaPolicy,
      environmentResource,
      createResource(BINDING, "admins", { ...binding }),
    ),
  ).toEqual(PASSED_REPORT);
  expect(
    getPolicyReport(
      clusterAdminsRequireMfaPolicy,
      createEnvironmentResource(),
      createResource(BINDING, "admins", { ...binding }),
    ).outcome,
  ).toBe("fail");
});

test.each([
  { kind: "Group", name: "sso:on-call" },
  { kind: "Group", name: "platform-team" },
  { kind: "User", name: "sso:platform-team" },
])("$kind $name may not", (subject) => {
  const other = createResource(BINDING, "other", { ...binding, subjects: [subject] });
  expect(getPolicyReport(clusterAdminsRequireMfaPolicy, environmentResource, other).outcome).toBe("fail");
});
