/** The health check tells a gateway that waits for its first certificate from other problems with certificates. */
import { checkCertificateExpiries } from "../../operations/certificates/expiries";
import { findKubernetesObject, type KubernetesApiConnection } from "../../operations/kubernetes/api";

jest.mock("../../operations/kubernetes/api");

test.each([
  ["a Certificate that was never issued", false, {}, { value: 1, isUnderWay: true }],
  ["a Certificate that was issued before", true, {}, { value: 1, isUnderWay: undefined }],
  ["an invalid CA beside a first Certificate", false, { Talos: "invalid" }, { value: 2, isUnderWay: undefined }],
])("%s", async (_, hasSecret, authorities, expected) => {
  const gateways = [{ metadata: { name: "public" } }];
  jest.mocked(findKubernetesObject).mockImplementation(async (_, path) => {
    if (path.includes("/secrets/")) return hasSecret ? {} : undefined;
    if (path.includes("/certificates/")) return { status: { conditions: [{ type: "Ready", status: "False" }] } };
    return { items: gateways };
  });
  const { value, isUnderWay } = await checkCertificateExpiries({} as KubernetesApiConnection, authorities, new Date());
  expect({ value, isUnderWay }).toEqual(expected);
});
