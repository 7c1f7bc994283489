import { knownArguments } from "../../../policy/machine-config/component-arguments";
import { unusedFeatures } from "../../../policy/machine-config/node-features";
import { failed, PASS, told } from "../../support/policy/fixture";
import { carried, changed, hardened } from "../../support/policy/machine-config-fixture";
import { describeMachineConfigRule } from "../machine-config-cases";

describeMachineConfigRule(knownArguments);

test("known-arguments accepts single sign-on", () => {
  const oidc = {
    "oidc-issuer-url": "https://login.example.com",
    "oidc-client-id": "kubernetes",
    "oidc-username-claim": "email",
    "oidc-groups-prefix": "oidc:",
  };
  const old = changed(hardened("1.13"), ["", "cluster/apiServer/extraArgs", oidc]);
  expect(told(knownArguments, carried(old))).toEqual(PASS);
  const jwt = [{ issuer: { url: "https://login.example.com", audiences: ["kubernetes"] } }];
  const documents = changed(hardened("1.14"), ["KubeAuthenticationConfig", "configuration/jwt", jwt]);
  expect(told(knownArguments, carried(documents))).toEqual(PASS);
});

test("known-arguments passes for texts, switches and, on Talos 1.14, lists of them", () => {
  const given = { "max-requests-inflight": 400, "service-account-lookup": true, "feature-gates": "A=true" };
  expect(told(knownArguments, carried(changed(hardened("1.13"), ["", "cluster/apiServer/extraArgs", given])))).toEqual(
    PASS,
  );
  const lists = { "service-account-issuer": ["https://a", "https://b"], "allow-privileged": ["false", true] };
  expect(told(knownArguments, carried(changed(hardened("1.14"), ["KubeAPIServerConfig", "extraArgs", lists])))).toEqual(
    PASS,
  );
});

test("known-arguments passes for safe values", () => {
  const documents = changed(
    hardened("1.13"),
    ["", "cluster/apiServer/extraArgs/service-account-lookup", ""],
    ["", "cluster/controllerManager/extraArgs/authorization-always-allow-paths", "/healthz,/livez"],
    ["", "cluster/controllerManager/extraArgs/cluster-signing-duration", "4380h0m0s"],
    ["", "cluster/controllerManager/extraArgs/controllers", "*,tokencleaner"],
    ["", "cluster/etcd/extraArgs/listen-metrics-urls", "http://127.0.0.1:2381,http://[::1]:2381"],
    ["", "cluster/apiServer/extraArgs/v", 2],
    ["", "cluster/scheduler/config/profiles", [{ schedulerName: "x" }]],
    ["", "cluster/apiServer/extraVolumes", []],
  );
  expect(told(knownArguments, carried(documents))).toEqual(PASS);
});

test("unused-features refuses component images from open registries or with moving tags", () => {
  const image = (value: string) =>
    told(unusedFeatures, carried(changed(hardened("1.13"), ["", "cluster/apiServer/image", value])));
  const refused = failed(
    "machine-configs: node: cluster.apiServer.image must be a release (a tag or a digest), and from a registry in which not everybody can publish",
  );
  for (const given of ["kube-apiserver:v1.35.3", "ghcr.io/anybody/kube-apiserver:v1.35.3"])
    expect(image(given)).toEqual(refused);
  for (const given of ["registry.k8s.io/kube-apiserver", "registry.k8s.io/kube-apiserver:latest"])
    expect(image(given)).toEqual(refused);
  expect(image("mirror.example.com:5000/kube-apiserver:v1.35.3")).toEqual(PASS);
  expect(image(`registry.k8s.io/kube-apiserver@sha256:${"0123456789abcdef".repeat(4)}`)).toEqual(PASS);
});
