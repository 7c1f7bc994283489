import * as pulumi from "@pulumi/pulumi";
import { KubernetesProvider, type KubernetesProviderArgs } from "../../components/kubernetes/kubernetes-provider";
import type { PropertyMap } from "../../model/state";
import { ProgramRecording } from "../support/components/recording";

const PROVIDER = "pulumi:providers:kubernetes";
const CA_CERTIFICATE = "-----BEGIN CERTIFICATE-----\n";

async function inputsOf(authority: pulumi.Output<string>, more: Partial<KubernetesProviderArgs> = {}) {
  const recording = await ProgramRecording.of(() => {
    new KubernetesProvider("kubernetes", {
      environment: "staging",
      cluster: "palisade-staging",
      access: { serverName: "api.staging.palisade.internal", localPort: 20_565 },
      authority,
      through: [],
      ...more,
    });
  });
  return recording.inputs(PROVIDER, "kubernetes");
}

const unknown = () => pulumi.output(pulumi.unknown as unknown as string);

it("calls the API by its name through a local port, and stores no credential", async () => {
  const { kubeconfig, ...others } = await inputsOf(pulumi.secret(CA_CERTIFICATE));
  // No other setting: each has a variable that sets it for one run, which the program would override.
  expect(others).toEqual({ clusterIdentifier: "palisade-staging" });
  const { clusters, users } = JSON.parse(String(kubeconfig)) as PropertyMap;
  expect(clusters).toEqual([
    {
      name: "palisade-staging",
      cluster: {
        server: "https://127.0.0.1:20565",
        "tls-server-name": "api.staging.palisade.internal",
        "certificate-authority-data": Buffer.from(CA_CERTIFICATE).toString("base64"),
      },
    },
  ]);
  // The state contains this command, and refresh and destroy still run it after an upgrade.
  expect(users).toEqual([
    {
      name: "palisade-operator",
      user: {
        exec: {
          apiVersion: "client.authentication.k8s.io/v1",
          command: "node",
          args: ["cli/start.mjs", "cluster-access", "credential", "staging"],
          interactiveMode: "Never",
          provideClusterInfo: false,
        },
      },
    },
  ]);
});

it("has a known kubeconfig that leads nowhere until the CA exists", async () => {
  const { kubeconfig, clusterIdentifier } = await inputsOf(unknown());
  expect(clusterIdentifier).toBe("palisade-staging");
  const { clusters, users } = JSON.parse(String(kubeconfig)) as PropertyMap;
  expect(clusters).toEqual([{ name: "palisade-staging", cluster: { server: "https://127.0.0.1:1" } }]);
  expect(users).toEqual([{ name: "palisade-operator", user: {} }]);
});

it("runs no credential command in the first preview with an imported CA", async () => {
  const read = async (vpcId: pulumi.Output<string>) =>
    (await inputsOf(pulumi.secret(CA_CERTIFICATE), { vpcId }))["kubeconfig"];
  expect(await read(unknown())).not.toContain("cluster-access");
  expect(await read(pulumi.output("vpc-0"))).toContain("cluster-access");
});

it("doesn't connect to the API in a preview", async () => {
  const reach = jest.fn(() => Promise.resolve());
  await inputsOf(pulumi.output(CA_CERTIFICATE), { reach });
  expect(reach).not.toHaveBeenCalled();
});
