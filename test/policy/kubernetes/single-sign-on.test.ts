import { checkedEnvironment } from "../../../cli/lib/environment";
import { policyFacts } from "../../../components/policy-facts";
import { peoplesRights } from "../../../model/kubernetes/people";
import { buildPlan } from "../../../model/plan";
import { clusterAdministrators } from "../../../policy/kubernetes/kubernetes-access";
import { environment, PASS, resource, told } from "../../support/policy/fixture";
import { changed } from "../../support/stack/changed-settings";
import { ownStackFile } from "../../support/stack/own-environments";

const BINDING = "kubernetes:rbac.authorization.k8s.io/v1:ClusterRoleBinding";
const singleSignOn = {
  issuerUrl: "https://login.example.com/realms/example",
  clientId: "palisade",
  groups: { administrators: ["platform-team"], sre: ["on-call"] },
};
const { config } = checkedEnvironment(changed(ownStackFile("staging"), "access", { singleSignOn }));
const facts = environment(policyFacts(buildPlan(config)));
const binding = peoplesRights(config).objects.find(({ metadata }) => metadata.name.endsWith(":cluster-admin"));

test("the administrator groups of the stack file may have cluster-admin", () => {
  expect(told(clusterAdministrators, facts, resource(BINDING, "admins", { ...binding }))).toEqual(PASS);
  expect(told(clusterAdministrators, environment(), resource(BINDING, "admins", { ...binding })).outcome).toBe("fail");
});

test.each([
  { kind: "Group", name: "sso:on-call" },
  { kind: "Group", name: "platform-team" },
  { kind: "User", name: "sso:platform-team" },
])("$kind $name may not", (subject) => {
  const other = resource(BINDING, "other", { ...binding, subjects: [subject] });
  expect(told(clusterAdministrators, facts, other).outcome).toBe("fail");
});
