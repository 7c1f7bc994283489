import * as k8s from "@pulumi/kubernetes";
import { ApplicationNamespace, deploy } from "palisade";
import { createLoadBalancers } from "./load-balancers";

const AGNHOST =
  "registry.k8s.io/e2e-test-images/agnhost:2.53@sha256:99c6b4bb4a1e1df3f0b3752168c89358794d02258ebebc26bf21c29399011a85";

/** The targets of network.loadBalancers in the stack file. */
const NODE_PORTS = { web: 30050, stock: 30060 };

export = async () => {
  const cluster = await deploy();
  const dnsNames = createLoadBalancers(cluster, NODE_PORTS);

  // The namespace isn't `reachable`, because a route of the gateway would lead around WAF.
  const shop = new ApplicationNamespace("shop", {
    cluster,
    allow: {
      web: { from: "load-balancer", to: { app: "web" }, ports: [8080] },
      stock: { from: "load-balancer", to: { app: "stock" }, ports: [9000] },
    },
  });
  const opts = { ...cluster.kubernetes, dependsOn: shop };

  // Your applications go here. These answer with the name of their pod.
  function run(name: keyof typeof NODE_PORTS, port: number, ...args: string[]): void {
    const [metadata, labels] = [{ name, namespace: "shop" }, { app: name }];
    const container = {
      name,
      image: AGNHOST,
      args: ["serve-hostname", `--port=${port}`, ...args],
      // In a drain, one pod stays ready, and the other serves until every node has removed it. That protects only new
      // connections: after SIGTERM, your application must finish its requests, and answer with `Connection: close`.
      readinessProbe: { tcpSocket: { port } },
      lifecycle: { preStop: { sleep: { seconds: 10 } } },
      securityContext: {
        runAsNonRoot: true,
        runAsUser: 65534,
        allowPrivilegeEscalation: false,
        readOnlyRootFilesystem: true,
        capabilities: { drop: ["ALL"] },
        seccompProfile: { type: "RuntimeDefault" },
      },
    };
    const selector = { matchLabels: labels };
    const template = { metadata: { labels }, spec: { automountServiceAccountToken: false, containers: [container] } };
    new k8s.apps.v1.Deployment(name, { metadata, spec: { replicas: 2, selector, template } }, opts);
    new k8s.policy.v1.PodDisruptionBudget(name, { metadata, spec: { selector, maxUnavailable: 1 } }, opts);
    const ports = [{ name, port, nodePort: NODE_PORTS[name] }];
    new k8s.core.v1.Service(name, { metadata, spec: { type: "NodePort", selector: labels, ports } }, opts);
  }

  run("web", 8080);
  run("stock", 9000, "--tcp", "--http=false");
  return { ...cluster.outputs, dnsNames };
};
