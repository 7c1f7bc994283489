import { imageMirrors, imageVerification } from "../../../policy/machine-config/image-sources";
import { failed, NOT_APPLICABLE, PASS, told, undecided } from "../../support/policy/fixture";
import {
  type Change,
  CONTRACTS,
  carried,
  changed,
  facts,
  hardened,
  machineConfigs,
  type TalosDocument,
} from "../../support/policy/machine-config-fixture";
import { describeMachineConfigRule, SECRET } from "../machine-config-cases";

const mirror = (name: string, more = {}): TalosDocument => ({
  apiVersion: "v1alpha1",
  kind: "RegistryMirrorConfig",
  name,
  endpoints: [{ url: "https://mirror.example.com" }],
  skipFallback: true,
  ...more,
});

describe.each(CONTRACTS)("in %s", (contract) => {
  const says = (mirrors: readonly TalosDocument[], ...changes: readonly Change[]) =>
    told(
      imageMirrors,
      facts(contract, { isolated: true }),
      carried([...changed(hardened(contract), ...changes), ...mirrors]),
    );
  const both = [mirror("ghcr.io"), mirror("registry.k8s.io")];

  test("passes with a mirror for each registry, or one for all", () => {
    expect(says(both)).toEqual(PASS);
    expect(says([mirror("*")])).toEqual(PASS);
  });

  test("fails for a registry without a mirror", () => {
    expect(says([])).toEqual(
      failed(
        "machine-configs: node: has no mirror for ghcr.io",
        "machine-configs: node: has no mirror for registry.k8s.io",
      ),
    );
  });

  test("fails for a fallback, and for a mirror without an endpoint", () => {
    expect(says([mirror("*", { skipFallback: false, endpoints: [] })])).toEqual(
      failed(
        "machine-configs: node: RegistryMirrorConfig.0.skipFallback must be true: otherwise the node asks the public registry next",
        "machine-configs: node: RegistryMirrorConfig.0.endpoints must name the mirror",
      ),
    );
  });
});

test("reads mirrors of the v1alpha1 document", () => {
  const says = (settings: unknown) =>
    told(
      imageMirrors,
      facts("1.13", { isolated: true }),
      carried(changed(hardened("1.13"), ["", "machine/registries", { mirrors: { "*": settings } }])),
    );
  expect(says({ endpoints: ["https://mirror.example.com"], skipFallback: true })).toEqual(PASS);
  expect(says({ endpoints: ["https://mirror.example.com"] })).toEqual(
    failed(
      "machine-configs: node: machine.registries.mirrors.*.skipFallback must be true: otherwise the node asks the public registry next",
    ),
  );
});

test("is required only without internet access, and undecided for hidden configurations", () => {
  const node = carried(hardened("1.14"));
  expect(told(imageMirrors, node)).toEqual(NOT_APPLICABLE);
  expect(told(imageMirrors, facts("1.14", { isolated: false }), node)).toEqual(NOT_APPLICABLE);
  expect(told(imageMirrors, facts("1.14", { isolated: true }), machineConfigs({ node: SECRET }))).toEqual(
    undecided("machine-configs: node is not known, so it cannot be evaluated"),
  );
});

describeMachineConfigRule(imageVerification);

const signed = { image: "ghcr.io/example/*", publicKey: { certificate: "x" } };
const skipped = { image: "*", skip: true };
const judged = (...rules: readonly unknown[]) =>
  told(imageVerification, carried(changed(hardened("1.14"), ["ImageVerificationConfig", "rules", rules])));

test("images may be signed with a public key", () => {
  expect(judged(signed, skipped)).toEqual(PASS);
});
