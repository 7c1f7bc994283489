import { planAdmissionPolicies } from "../../../model/kubernetes/admission";
import { noAdmissionWarningsPolicy, objectsPassAdmissionPolicy } from "../../../policy/kubernetes/admitted-objects";
import { boundServiceAccountTokensPolicy } from "../../../policy/kubernetes/service-account-tokens";
import { createStackConfig } from "../../support/model/stack-config";
import { toKubernetesResources } from "../../support/policy/admission-fixture";
import {
  createResource,
  type FixtureProperties,
  getPolicyReport,
  PASSED_REPORT,
  UNKNOWN_STRING,
} from "../../support/policy/fixture";
import { createObjectResource, createPodResource } from "../../support/policy/kubernetes-fixture";
import { describeObjectPolicy, findings, hidden } from "../kubernetes-cases";

const account = (name: string, fields: FixtureProperties = {}) =>
  createObjectResource("v1", "ServiceAccount", name, fields);
const mounting = (spec: FixtureProperties) => createPodResource({ automountServiceAccountToken: undefined, ...spec });

describeObjectPolicy(boundServiceAccountTokensPolicy, {
  clean: [createPodResource(), account("app"), account("default", { automountServiceAccountToken: false })],
});

describe("service-account-tokens", () => {
  const OWN =
    "spec.serviceAccountName must name a service account other than default, or spec.automountServiceAccountToken must be false";

  test.each<FixtureProperties>([
    {},
    { serviceAccountName: "default" },
    { serviceAccount: "default" },
    { automountServiceAccountToken: true },
  ])("rejects a pod of the default account with %j", (spec) => {
    expect(getPolicyReport(boundServiceAccountTokensPolicy, mounting(spec))).toEqual(findings("pod", [OWN]));
  });

  test.each<FixtureProperties>([{ serviceAccountName: "app" }, { serviceAccount: "app" }])("passes for %j", (spec) => {
    expect(getPolicyReport(boundServiceAccountTokensPolicy, mounting(spec))).toEqual(PASSED_REPORT);
  });

  test.each([true, undefined])(
    "rejects a default account that mounts its token: %s",
    (automountServiceAccountToken) => {
      expect(
        getPolicyReport(boundServiceAccountTokensPolicy, account("default", { automountServiceAccountToken })),
      ).toEqual(findings("default", ["automountServiceAccountToken must be false for the default account"]));
    },
  );

  test("rejects a token that never expires", () => {
    expect(
      getPolicyReport(
        boundServiceAccountTokensPolicy,
        createObjectResource("v1", "Secret", "token", { type: "kubernetes.io/service-account-token" }),
      ),
    ).toEqual(
      findings("token", ["type must be other than kubernetes.io/service-account-token, whose token never expires"]),
    );
  });

  test.each<FixtureProperties>([
    { kind: "ServiceAccount", name: "default", namespace: "apps" },
    { kind: "User", name: "system:serviceaccount:apps:default" },
  ])("rejects a role for %j", (subject) => {
    const binding = createObjectResource("rbac.authorization.k8s.io/v1", "RoleBinding", "binding", {
      subjects: [{ kind: "ServiceAccount", name: "app" }, subject],
    });
    expect(getPolicyReport(boundServiceAccountTokensPolicy, binding)).toEqual(
      findings("binding", ["subjects.1.name must be a service account other than default"]),
    );
  });

  test("evaluates only the fields in a patch", () => {
    const patch = (spec: FixtureProperties) => createResource("kubernetes:core/v1:PodPatch", "patch", { spec });
    expect(getPolicyReport(boundServiceAccountTokensPolicy, patch({}))).toEqual(PASSED_REPORT);
    expect(getPolicyReport(boundServiceAccountTokensPolicy, patch({ serviceAccountName: "default" })).outcome).toBe(
      "fail",
    );
  });

  test("recognises the workload's own account through the engine's references, and cannot evaluate without them", () => {
    const app = account("app");
    const spec = { serviceAccountName: UNKNOWN_STRING };
    const own = createObjectResource(
      "v1",
      "Pod",
      "pod",
      { spec },
      { namespace: "apps" },
      { refersTo: { spec: [app] } },
    );
    expect(getPolicyReport(boundServiceAccountTokensPolicy, app, own)).toEqual(PASSED_REPORT);
    expect(getPolicyReport(boundServiceAccountTokensPolicy, mounting(spec))).toEqual(
      hidden("pod", ["spec.serviceAccountName is not known"]),
    );
    expect(
      getPolicyReport(boundServiceAccountTokensPolicy, mounting({ automountServiceAccountToken: UNKNOWN_STRING })),
    ).toEqual(hidden("pod", ["spec.automountServiceAccountToken is not known"]));
    expect(
      getPolicyReport(
        boundServiceAccountTokensPolicy,
        createObjectResource("v1", "Secret", "token", { type: UNKNOWN_STRING }),
      ),
    ).toEqual(hidden("token", ["type is not known"]));
  });
});

test("predicts admission's answer to a token without an expiry", () => {
  const { objects } = planAdmissionPolicies(createStackConfig());
  const resources = [
    ...toKubernetesResources(objects),
    createObjectResource("v1", "Secret", "token", { type: "kubernetes.io/service-account-token" }),
    createObjectResource("v1", "Secret", "password", { data: UNKNOWN_STRING }),
  ];
  expect(getPolicyReport(objectsPassAdmissionPolicy, ...resources).findings).toEqual([
    expect.stringMatching(/^fail token: service-account-tokens-expire: .*kubectl create token/),
  ]);
  expect(getPolicyReport(noAdmissionWarningsPolicy, ...resources).findings).toEqual([]);
});
