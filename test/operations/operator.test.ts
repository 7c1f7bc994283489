import { X509Certificate } from "node:crypto";
import { OPERATORS_PREFIX } from "../../model/kubernetes/people";
import { signOperator } from "../../operations/access/operator";
import { ask, type KubernetesApi } from "../../operations/kubernetes/api";
import { sharedBundle } from "../support/pki/shared-bundle";

jest.mock("../../operations/kubernetes/api");

test.each([
  ["the current policy", OPERATORS_PREFIX, 200, `'${OPERATORS_PREFIX}'`],
  ["a timeout", OPERATORS_PREFIX, undefined, ""],
  ["throttling", OPERATORS_PREFIX, 429, ""],
  ["a server error", OPERATORS_PREFIX, 500, ""],
  ["an earlier policy", "system:masters", 200, ""],
  ["a missing binding", "system:masters", 403, ""],
  ["a missing policy", "system:masters", 404, ""],
])("%s gives a certificate for %s", async (_, group, status, text) => {
  jest.mocked(ask).mockImplementation(async () => (status ? { status, text } : Promise.reject(new Error("timeout"))));
  const now = new Date("2030-01-01T00:00:00Z");
  const { crt } = await signOperator(await sharedBundle(now), {} as KubernetesApi, now);
  expect(new X509Certificate(crt).subject).toContain(`O=${group}`);
});
