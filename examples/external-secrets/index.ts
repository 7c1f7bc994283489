// Install Helm, and get the chart first:
//   helm pull external-secrets --repo https://charts.external-secrets.io --version 0.16.2 --untar --untardir charts
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { ApplicationNamespace, deploy, PodRole } from "palisade";

const AGNHOST =
  "registry.k8s.io/e2e-test-images/agnhost:2.53@sha256:99c6b4bb4a1e1df3f0b3752168c89358794d02258ebebc26bf21c29399011a85";

export = async () => {
  const cluster = await deploy();
  const after = (...dependsOn: pulumi.Resource[]) => ({ ...cluster.kubernetes, dependsOn });

  const name = "external-secrets";
  const namespace = new ApplicationNamespace("external-secrets", {
    cluster,
    allow: {
      "external-secrets-cert-controller-to-kubernetes": {
        from: { "app.kubernetes.io/name": "external-secrets-cert-controller" },
        to: "kubernetes-api",
      },
      "external-secrets-to-kubernetes": {
        from: { "app.kubernetes.io/name": "external-secrets" },
        to: "kubernetes-api",
      },
      "external-secrets-to-aws": {
        from: { "app.kubernetes.io/name": "external-secrets" },
        to: "aws",
      },
      "kubernetes-to-external-secrets-webhook": {
        from: "kubernetes-api",
        to: { "app.kubernetes.io/name": "external-secrets-webhook" },
        ports: [10250],
      },
    },
  });
  const Resource = "arn:aws:secretsmanager:eu-central-1:111122223333:secret:shop/*";
  const Statement = [{ Effect: "Allow", Action: "secretsmanager:GetSecretValue", Resource }];
  const policy = { Version: "2012-10-17", Statement };
  const role = new PodRole(
    name,
    { cluster, namespace: name, serviceAccount: name, createServiceAccount: false, policy },
    { dependsOn: namespace },
  );
  const valueYamlFiles = [new pulumi.asset.FileAsset("values.yaml")];
  const release = new k8s.helm.v3.Release(
    name,
    { name, namespace: name, chart: "./charts/external-secrets", valueYamlFiles },
    after(namespace, role),
  );

  // Only ExternalSecrets in the namespace "shop" can use this store.
  const apiVersion = "external-secrets.io/v1";
  const provider = { aws: { service: "SecretsManager", region: "eu-central-1" } };
  const store = new k8s.apiextensions.CustomResource(
    "shop-store",
    {
      apiVersion,
      kind: "ClusterSecretStore",
      metadata: { name: "shop" },
      spec: { provider, conditions: [{ namespaces: ["shop"] }] },
    },
    after(release),
  );

  const shop = new ApplicationNamespace("shop", {
    cluster,
  });
  const secret = new k8s.apiextensions.CustomResource(
    "api-key",
    {
      apiVersion,
      kind: "ExternalSecret",
      metadata: { name: "api-key", namespace: "shop" },
      spec: {
        refreshInterval: "1h",
        secretStoreRef: { kind: "ClusterSecretStore", name: "shop" },
        data: [{ secretKey: "api-key", remoteRef: { key: "shop/api-key" } }],
      },
    },
    after(shop, store),
  );

  // Your application goes here. It reads the file /secrets/api-key.
  const web = {
    name: "web",
    image: AGNHOST,
    args: ["serve-hostname", "--port=8080"],
    volumeMounts: [{ name: "secrets", mountPath: "/secrets", readOnly: true }],
    securityContext: {
      runAsNonRoot: true,
      runAsUser: 65534,
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ["ALL"] },
      seccompProfile: { type: "RuntimeDefault" },
    },
  };
  const volumes = [{ name: "secrets", secret: { secretName: "api-key" } }];
  const labels = { app: "web" };
  const template = { metadata: { labels }, spec: { automountServiceAccountToken: false, containers: [web], volumes } };
  new k8s.apps.v1.Deployment(
    "web",
    { metadata: { name: "web", namespace: "shop" }, spec: { selector: { matchLabels: labels }, template } },
    after(secret),
  );
  return cluster.outputs;
};
