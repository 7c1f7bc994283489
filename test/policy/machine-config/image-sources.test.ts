import {
  imageSignaturesVerifiedPolicy,
  isolatedNodesUseMirrorsPolicy,
} from "../../../policy/machine-config/image-sources";
import {
  getPolicyReport,
  NOT_APPLICABLE_REPORT,
  PASSED_REPORT,
  toFailedReport,
  toUndecidedReport,
} from "../../support/policy/fixture";
import {
  applyDocumentChanges,
  createHardenedDocuments,
  createMachineConfigsResource,
  createTalosEnvironmentResource,
  type DocumentChange,
  TALOS_MINOR_VERSIONS,
  type TalosDocument,
  toMachineConfigResource,
} from "../../support/policy/machine-config-fixture";
import { describeMachineConfigPolicy, SECRET } from "../machine-config-cases";

const mirror = (name: string, more = {}): TalosDocument => ({
  apiVersion: "v1alpha1",
  kind: "RegistryMirrorConfig",
  name,
  endpoints: [{ url: "https://mirror.example.com" }],
  skipFallback: true,
  ...more,
});

describe.each(TALOS_MINOR_VERSIONS)("in %s", (contract) => {
  const says = (mirrors: readonly TalosDocument[], ...changes: readonly DocumentChange[]) =>
    getPolicyReport(
      isolatedNodesUseMirrorsPolicy,
      createTalosEnvironmentResource(contract, { isolated: true }),
      toMachineConfigResource([...applyDocumentChanges(createHardenedDocuments(contract), ...changes), ...mirrors]),
    );
  const both = [mirror("ghcr.io"), mirror("registry.k8s.io")];

  test("passes with a mirror for each registry, or one for all", () => {
    expect(says(both)).toEqual(PASSED_REPORT);
    expect(says([mirror("*")])).toEqual(PASSED_REPORT);
  });

  test("fails for a registry without a mirror", () => {
    expect(says([])).toEqual(
      toFailedReport(
        "machine-configs: node: has no mirror for ghcr.io",
        "machine-configs: node: has no mirror for registry.k8s.io",
      ),
    );
  });

  test("fails for a fallback, and for a mirror without an endpoint", () => {
    expect(says([mirror("*", { skipFallback: false, endpoints: [] })])).toEqual(
      toFailedReport(
        "machine-configs: node: RegistryMirrorConfig.0.skipFallback must be true: otherwise the node asks the public registry next",
        "machine-configs: node: RegistryMirrorConfig.0.endpoints must name the mirror",
      ),
    );
  });
});

test("reads mirrors of the v1alpha1 document", () => {
  const says = (settings: unknown) =>
    getPolicyReport(
      isolatedNodesUseMirrorsPolicy,
      createTalosEnvironmentResource("1.13", { isolated: true }),
      toMachineConfigResource(
        applyDocumentChanges(createHardenedDocuments("1.13"), [
          "",
          "machine/registries",
          { mirrors: { "*": settings } },
        ]),
      ),
    );
  expect(says({ endpoints: ["https://mirror.example.com"], skipFallback: true })).toEqual(PASSED_REPORT);
  expect(says({ endpoints: ["https://mirror.example.com"] })).toEqual(
    toFailedReport(
      "machine-configs: node: machine.registries.mirrors.*.skipFallback must be true: otherwise the node asks the public registry next",
    ),
  );
});

test("is required only without internet access, and undecided for hidden configurations", () => {
  const node = toMachineConfigResource(createHardenedDocuments("1.14"));
  expect(getPolicyReport(isolatedNodesUseMirrorsPolicy, node)).toEqual(NOT_APPLICABLE_REPORT);
  expect(
    getPolicyReport(isolatedNodesUseMirrorsPolicy, createTalosEnvironmentResource("1.14", { isolated: false }), node),
  ).toEqual(NOT_APPLICABLE_REPORT);
  expect(
    getPolicyReport(
      isolatedNodesUseMirrorsPolicy,
      createTalosEnvironmentResource("1.14", { isolated: true }),
      createMachineConfigsResource({ node: SECRET }),
    ),
  ).toEqual(toUndecidedReport("machine-configs: node is not known, so it cannot be evaluated"));
});

describeMachineConfigPolicy(imageSignaturesVerifiedPolicy);

const signed = { image: "ghcr.io/example/*", publicKey: { certificate: "x" } };
const skipped = { image: "*", skip: true };
const getReport = (...rules: readonly unknown[]) =>
  getPolicyReport(
    imageSignaturesVerifiedPolicy,
    toMachineConfigResource(
      applyDocumentChanges(createHardenedDocuments("1.14"), ["ImageVerificationConfig", "rules", rules]),
    ),
  );

test("images may be signed with a public key", () => {
  expect(getReport(signed, skipped)).toEqual(PASSED_REPORT);
});
