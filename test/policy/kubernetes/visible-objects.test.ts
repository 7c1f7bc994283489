import { visibleObjects } from "../../../policy/kubernetes/kubernetes-judgement";
import { environment, failed, NOT_APPLICABLE, PASS, resource, told, undecided } from "../../support/policy/fixture";
import { pod } from "../../support/policy/kubernetes-fixture";
import { MISSING } from "../kubernetes-cases";

describe("kubernetes-objects-must-be-in-the-stack", () => {
  test("passes for objects, and for the children of a chart", () => {
    const chart = resource("kubernetes:helm.sh/v4:Chart", "chart", { chart: "cilium" });
    expect(told(visibleObjects, chart, { ...pod(), parent: chart.urn })).toEqual(PASS);
  });

  test("cannot judge a group of files", () => {
    expect(told(visibleObjects, resource("kubernetes:yaml/v2:ConfigGroup", "group", { files: ["a.yaml"] }))).toEqual(
      undecided("group: its objects are not in the stack, so they cannot be evaluated"),
    );
  });

  test("ignores other resources, and leaves Palisade's cluster without objects open", () => {
    expect(told(visibleObjects, resource("aws:ec2/vpc:Vpc", "vpc"))).toEqual(NOT_APPLICABLE);
    expect(told(visibleObjects, environment())).toEqual(failed(MISSING));
  });
});
