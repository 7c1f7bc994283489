/** The mock Kubernetes provider treats existing objects as the provider does from 4.29 on. */
import { KubernetesModel } from "../../mock-cloud/kubernetes-model";
import { ownCloud } from "./cloud-folder";

const createCloud = ownCloud();

function createAccount(model: KubernetesModel, name: string, kind = "ServiceAccount") {
  const inputs = { apiVersion: "v1", kind: "ServiceAccount", metadata: { name, namespace: "default" } };
  return model.create({ urn: `urn:${name}`, type: `kubernetes:core/v1:${kind}`, inputs });
}

it("rejects an object that a resource or Kubernetes has created, but patches it", () => {
  const model = new KubernetesModel("4.34.2", createCloud());
  createAccount(model, "web");
  for (const name of ["web", "default"]) {
    expect(() => createAccount(model, name)).toThrow(`serviceaccounts "${name}" already exists`);
    expect(createAccount(model, name, "ServiceAccountPatch").id).toBe(`default/${name}`);
  }
});

it("adopts an object with upsertExistingObjects", () => {
  const model = new KubernetesModel("4.34.2", createCloud());
  createAccount(model, "web");
  model.configure({ upsertExistingObjects: "true" });
  expect(createAccount(model, "web").id).toBe("default/web");
});
