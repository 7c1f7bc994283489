import { nodeReplacement } from "../../../policy/stack/instances";
import {
  failed,
  type Inputs,
  NOT_APPLICABLE,
  PASS,
  resource,
  told,
  UNKNOWN,
  undecided,
} from "../../support/policy/fixture";
import { INSTANCE, SCALING_GROUP, TEMPLATE } from "../../support/policy/network-fixture";

const REFRESH = { strategy: "Rolling" };
const NUMBER = "must be a number, so that a preview shows the change";

describe("node-replacement of an instance", () => {
  const instance = (inputs: Inputs) => told(nodeReplacement, resource(INSTANCE, "node", inputs));

  test.each(["userData", "userDataBase64"])("is required with %s", (property) => {
    const finding = failed(
      "node: userDataReplaceOnChange must be true: a running instance doesn't read changed user data",
    );
    for (const value of ["version: v1alpha1", UNKNOWN]) {
      expect(instance({ [property]: value, userDataReplaceOnChange: true })).toEqual(PASS);
      expect(instance({ [property]: value, userDataReplaceOnChange: false })).toEqual(finding);
      expect(instance({ [property]: value })).toEqual(finding);
    }
    expect(instance({ [property]: "version: v1alpha1", userDataReplaceOnChange: UNKNOWN })).toEqual(
      undecided("node: userDataReplaceOnChange is not known"),
    );
  });

  test("is not needed without user data", () => {
    expect(instance({})).toEqual(PASS);
  });
});

describe("node-replacement of a scaling group", () => {
  const group = (inputs: Inputs) =>
    told(nodeReplacement, resource(SCALING_GROUP, "workers", { instanceRefresh: REFRESH, ...inputs }));
  const mixed = (launchTemplate: Inputs) => ({ mixedInstancesPolicy: { launchTemplate } });
  const SPECIFICATION = "mixedInstancesPolicy.launchTemplate.launchTemplateSpecification.version";

  test.each<[string, Inputs]>([
    ["a number", { launchTemplate: { id: "lt-1", version: "7" } }],
    ["a number in a mixed policy", mixed({ launchTemplateSpecification: { version: 7 } })],
    ["a launch configuration", { launchConfiguration: "workers-7" }],
  ])("passes with %s", (_, inputs) => {
    expect(group(inputs)).toEqual(PASS);
  });

  test.each<[string, Inputs, string]>([
    ["$Latest", { launchTemplate: { version: "$Latest" } }, "launchTemplate.version"],
    ["$Default", { launchTemplate: { version: "$Default" } }, "launchTemplate.version"],
    ["no version, which is the default one", { launchTemplate: { id: "lt-1" } }, "launchTemplate.version"],
    ["a mixed policy", mixed({ launchTemplateSpecification: { version: "$Latest" } }), SPECIFICATION],
    [
      "an override",
      mixed({
        launchTemplateSpecification: { version: "1" },
        overrides: [{ instanceType: "m7i.large" }, { launchTemplateSpecification: { version: "$Latest" } }],
      }),
      "mixedInstancesPolicy.launchTemplate.overrides.1.launchTemplateSpecification.version",
    ],
  ])("fails for %s", (_, inputs, path) => {
    expect(group(inputs)).toEqual(failed(`workers: ${path} ${NUMBER}`));
  });

  test("fails without a refresh", () => {
    expect(group({ launchConfiguration: "workers-7", instanceRefresh: undefined })).toEqual(
      failed("workers: must have an instanceRefresh: without it only new instances get a changed template"),
    );
  });

  test("cannot be judged if it is not known", () => {
    expect(group({ launchTemplate: { version: UNKNOWN }, instanceRefresh: UNKNOWN })).toEqual(
      undecided("workers: launchTemplate.version is not known"),
    );
  });

  test("accepts an unknown version if it comes from the template", () => {
    const template = resource(TEMPLATE, "workers", {}, { id: null });
    const made = resource(
      SCALING_GROUP,
      "workers",
      { instanceRefresh: REFRESH, launchTemplate: { id: UNKNOWN, version: UNKNOWN } },
      { refersTo: { launchTemplate: [template] } },
    );
    expect(told(nodeReplacement, template, made)).toEqual(PASS);
  });

  test("is not required for other types", () => {
    expect(told(nodeReplacement, resource(TEMPLATE, "workers", { userData: "x" }))).toEqual(NOT_APPLICABLE);
  });
});
