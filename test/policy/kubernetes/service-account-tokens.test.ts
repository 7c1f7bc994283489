import { serviceAccountTokens } from "../../../policy/kubernetes/kubernetes-access";
import { type Inputs, PASS, resource, told, UNKNOWN } from "../../support/policy/fixture";
import { object, pod } from "../../support/policy/kubernetes-fixture";
import { describeObjectRule, findings, hidden } from "../kubernetes-cases";

const account = (name: string, fields: Inputs = {}) => object("v1", "ServiceAccount", name, fields);
const mounting = (spec: Inputs) => pod({ automountServiceAccountToken: undefined, ...spec });

describeObjectRule(serviceAccountTokens, {
  clean: [pod(), account("app"), account("default", { automountServiceAccountToken: false })],
});

describe("service-account-tokens", () => {
  const OWN =
    "spec.serviceAccountName must name an account of the workload's own, or spec.automountServiceAccountToken must be false";

  test.each<Inputs>([
    {},
    { serviceAccountName: "default" },
    { serviceAccount: "default" },
    { automountServiceAccountToken: true },
  ])("refuses a pod of the default account with %j", (spec) => {
    expect(told(serviceAccountTokens, mounting(spec))).toEqual(findings("pod", [OWN]));
  });

  test.each<Inputs>([{ serviceAccountName: "app" }, { serviceAccount: "app" }])("passes for %j", (spec) => {
    expect(told(serviceAccountTokens, mounting(spec))).toEqual(PASS);
  });

  test.each([true, undefined])(
    "refuses a default account that mounts its token: %s",
    (automountServiceAccountToken) => {
      expect(told(serviceAccountTokens, account("default", { automountServiceAccountToken }))).toEqual(
        findings("default", ["automountServiceAccountToken must be false for the default account"]),
      );
    },
  );

  test("refuses a token that never expires", () => {
    expect(
      told(serviceAccountTokens, object("v1", "Secret", "token", { type: "kubernetes.io/service-account-token" })),
    ).toEqual(
      findings("token", ["type must be another than kubernetes.io/service-account-token, which never expires"]),
    );
  });

  test.each<Inputs>([
    { kind: "ServiceAccount", name: "default", namespace: "apps" },
    { kind: "User", name: "system:serviceaccount:apps:default" },
  ])("refuses a role for %j", (subject) => {
    const binding = object("rbac.authorization.k8s.io/v1", "RoleBinding", "binding", {
      subjects: [{ kind: "ServiceAccount", name: "app" }, subject],
    });
    expect(told(serviceAccountTokens, binding)).toEqual(
      findings("binding", ["subjects.1.name must be no default service account"]),
    );
  });

  test("judges only the fields in a patch", () => {
    const patch = (spec: Inputs) => resource("kubernetes:core/v1:PodPatch", "patch", { spec });
    expect(told(serviceAccountTokens, patch({}))).toEqual(PASS);
    expect(told(serviceAccountTokens, patch({ serviceAccountName: "default" })).outcome).toBe("fail");
  });

  test("recognises the workload's own account through the engine's references, and cannot judge without them", () => {
    const app = account("app");
    const spec = { serviceAccountName: UNKNOWN };
    const own = object("v1", "Pod", "pod", { spec }, { namespace: "apps" }, { refersTo: { spec: [app] } });
    expect(told(serviceAccountTokens, app, own)).toEqual(PASS);
    expect(told(serviceAccountTokens, mounting(spec))).toEqual(hidden("pod", ["spec.serviceAccountName is not known"]));
    expect(told(serviceAccountTokens, mounting({ automountServiceAccountToken: UNKNOWN }))).toEqual(
      hidden("pod", ["spec.automountServiceAccountToken is not known"]),
    );
    expect(told(serviceAccountTokens, object("v1", "Secret", "token", { type: UNKNOWN }))).toEqual(
      hidden("token", ["type is not known"]),
    );
  });
});
