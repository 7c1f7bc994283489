import { ElasticLoadBalancingV2Client } from "@aws-sdk/client-elastic-load-balancing-v2";
import {
  findKubernetesObject,
  type KubernetesApiConnection,
  listKubernetesObjects,
  sendKubernetesRequest,
} from "../../operations/kubernetes/api";
import { AwsTargetGroups } from "../../operations/reconcile/api-targets";
import { getNodeName, KUBELET_CLIENT_SIGNER } from "../../operations/reconcile/csr-decision";
import { reconcileTokensAndCsrs } from "../../operations/reconcile/identities";
import type { ClusterSession } from "../../operations/reconcile/session";
import { createCsr } from "../support/operations/csr";

jest.mock("../../operations/kubernetes/api");
jest.mock("../../operations/kubernetes/credentials", () => ({ planBootstrapTokenAndRbacChanges: async () => [] }));
jest.mock("../../operations/kubernetes/trust", () => ({
  planCaTrustChanges: async () => ({ changes: [], obsolete: [] }),
}));

const REGION = "eu-west-1";

describe("the CSRs of a batch of new workers", () => {
  async function answerFor(address: string, hasJoined: boolean): Promise<readonly unknown[]> {
    const worker = { id: "i-1", address, group: "", launched: new Date(Date.now() - 60_000) };
    const creationTimestamp = new Date().toISOString();
    const csrs = ["10.0.1.5", "10.0.1.6"].map(async (name) => {
      const { pem } = await createCsr(`O=system:nodes, CN=system:node:${getNodeName(name, REGION)}`);
      const spec = { signerName: KUBELET_CLIENT_SIGNER, username: "system:bootstrap:worker", request: btoa(pem) };
      return { metadata: { name, creationTimestamp }, spec };
    });
    const node = { metadata: { name: getNodeName(address, REGION), creationTimestamp } };
    jest
      .mocked(listKubernetesObjects)
      .mockReset()
      .mockResolvedValue(await Promise.all(csrs));
    jest.mocked(findKubernetesObject).mockResolvedValue(hasJoined ? node : undefined);
    const send = jest.mocked(sendKubernetesRequest).mockReset().mockResolvedValue({ status: 200, text: "" });
    const session = {
      bootstrapTokens: { worker: "worker.x", controlPlane: "plane0.x" },
      target: { region: REGION, controlPlanes: [] },
      keys: {},
      log: jest.fn(),
    };
    await reconcileTokensAndCsrs(session as unknown as ClusterSession, {} as KubernetesApiConnection, worker);
    return send.mock.calls.map(([, , , body]) => body?.content);
  }

  test("are each approved by their own worker's admission, which lists only the unanswered ones", async () => {
    expect(await answerFor("10.0.1.5", false)).toMatchObject([
      {
        metadata: { name: "10.0.1.5", labels: { "palisade/answered": "true" } },
        status: { conditions: [{ type: "Approved" }] },
      },
    ]);
    expect(jest.mocked(listKubernetesObjects).mock.calls.map(([, path]) => decodeURIComponent(path))).toEqual([
      expect.stringContaining("&labelSelector=!palisade/answered"),
    ]);
  });

  test("stay pending for a worker that has joined", async () => {
    expect(await answerFor("10.0.1.5", true)).toEqual([]);
  });
});

test("attached target groups are read by ARN, without those that are deleted or aren't Palisade's", async () => {
  const getArn = (name: string): string => `arn:aws:elasticloadbalancing:${REGION}:111122223333:targetgroup/${name}/1`;
  const inputs: object[] = [];
  const send = async ({ input }: { readonly input: { readonly TargetGroupArn?: string } }): Promise<object> => {
    inputs.push(input);
    if (input.TargetGroupArn === getArn("deleted"))
      throw Object.assign(new Error("not found"), { name: "TargetGroupNotFoundException" });
    return { TargetHealthDescriptions: [{ Target: { Id: "i-1" }, TargetHealth: { State: "healthy" } }] };
  };
  jest.spyOn(ElasticLoadBalancingV2Client.prototype, "send").mockImplementation(send as never);
  const gateways = new AwsTargetGroups(REGION, ["web", "deleted", "unused"]);
  expect(await gateways.list(["web", "deleted", "foreign"].map(getArn), "i-1")).toEqual([
    { arn: getArn("web"), states: { "i-1": "healthy" } },
  ]);
  expect(inputs).toEqual(
    ["web", "deleted"].map((name) => ({ TargetGroupArn: getArn(name), Targets: [{ Id: "i-1" }] })),
  );
});
