import { manualChanges } from "../../../policy/stack/instances";
import { failed, NOT_APPLICABLE, PASS, resource, told, UNKNOWN, undecided } from "../../support/policy/fixture";
import { INSTANCE, TEMPLATE } from "../../support/policy/network-fixture";

describe("manual-changes", () => {
  test.each([INSTANCE, TEMPLATE])("are refused through an SSH key, %s", (type) => {
    const judged = (keyName?: unknown) => told(manualChanges, resource(type, "node", { keyName }));
    expect(judged()).toEqual(PASS);
    expect(judged("operators")).toEqual(failed("node: keyName must be left out: nobody signs in to it by SSH"));
    expect(judged(UNKNOWN)).toEqual(undecided("node: keyName is not known"));
  });

  test.each([
    ["aws:ec2/keyPair:KeyPair", "is an SSH key for instances; remove it"],
    ["aws:ssm/association:Association", "changes instances in place; build an AMI and replace them"],
    [
      "aws:ssm/maintenanceWindowTask:MaintenanceWindowTask",
      "changes instances in place; build an AMI and replace them",
    ],
    ["aws:ssm/patchGroup:PatchGroup", "changes instances in place; build an AMI and replace them"],
  ])("are refused through tools: %s", (type, message) => {
    expect(told(manualChanges, resource(type, "tool"))).toEqual(failed(`tool: ${message}`));
  });

  test("are not looked for in other types", () => {
    expect(told(manualChanges, resource("aws:ssm/document:Document", "shell", { keyName: "x" }))).toEqual(
      NOT_APPLICABLE,
    );
  });
});
