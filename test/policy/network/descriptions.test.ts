import { descriptions } from "../../../policy/network/security-groups";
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
import { DEFAULT_GROUP, EGRESS_RULE, GROUP, INGRESS_RULE, SEPARATE_RULE } from "../../support/policy/openings";

const NONE: readonly unknown[] = [
  undefined,
  null,
  "",
  "  ",
  "Managed by Pulumi",
  "Managed by Terraform",
  "managed by pulumi ",
];
const SAYS = "must say what it is for";

describe("descriptions", () => {
  describe.each([GROUP, SEPARATE_RULE, INGRESS_RULE, EGRESS_RULE])("of %s", (type) => {
    const judged = (description: unknown) => told(descriptions, resource(type, "made", { description }));

    test("pass with a text", () => {
      expect(judged("Workers call the Kubernetes API")).toEqual(PASS);
    });

    test.each(NONE)("fail with %j", (description) => {
      expect(judged(description)).toEqual(failed(`made: description ${SAYS}`));
    });

    test("cannot be judged if they are not known", () => {
      expect(judged(UNKNOWN)).toEqual(undecided("made: description is not known"));
    });
  });

  const group = (inputs: Inputs) => told(descriptions, resource(GROUP, "made", { description: "Workers", ...inputs }));
  const why = { description: "Registries" };

  test("are required for each inline rule", () => {
    expect(group({ ingress: [why], egress: [why, why] })).toEqual(PASS);
    expect(group({ ingress: [{}], egress: [why, { description: "Managed by Pulumi" }] })).toEqual(
      failed(`made: ingress.0.description ${SAYS}`, `made: egress.1.description ${SAYS}`),
    );
    expect(group({ ingress: UNKNOWN, egress: [{ description: UNKNOWN }] })).toEqual(
      undecided("made: ingress is not known", "made: egress.0.description is not known"),
    );
  });

  test("are required for the rules of a default group, but not for the group", () => {
    expect(told(descriptions, resource(DEFAULT_GROUP, "made", { ingress: [], egress: [] }))).toEqual(PASS);
    expect(told(descriptions, resource(DEFAULT_GROUP, "made", { ingress: [{ self: true }] }))).toEqual(
      failed(`made: ingress.0.description ${SAYS}`),
    );
  });

  test("are not required for other types", () => {
    expect(told(descriptions, resource("aws:ec2/networkAclRule:NetworkAclRule", "made"))).toEqual(NOT_APPLICABLE);
  });
});
