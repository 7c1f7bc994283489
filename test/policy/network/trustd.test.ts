import { trustd } from "../../../policy/network/security-groups";
import { failed, idOf, PASS, told } from "../../support/policy/fixture";
import { describeExposure, inEverySpelling } from "../exposure-cases";

const TITLE = "50001/tcp (trustd)";
const says = (peer: string) => `opens ${TITLE} to ${peer}; only nodes of the cluster may reach it`;
const exact = { from: 50001, to: 50001 };

describe("trustd", () => {
  describeExposure({
    rule: trustd,
    title: TITLE,
    allowed: "nodes of the cluster",
    from: 50001,
    to: 50001,
    on: "control-plane",
    source: "worker",
    lists: false,
  });

  test.each(inEverySpelling("control-plane", { ...exact, peer: "self" }))(
    "passes between control planes, $spelling",
    ({ stack }) => {
      expect(told(trustd, ...stack)).toEqual(PASS);
    },
  );

  describe.each(["admin", "management-function"])("fails for role %s", (role) => {
    test.each(inEverySpelling("control-plane", { ...exact, peer: { group: idOf(role) } }))(
      "$spelling",
      ({ stack, at }) => {
        expect(told(trustd, ...stack)).toEqual(failed(`${at}: ${says(`the security group of role ${role}`)}`));
      },
    );
  });

  test.each(inEverySpelling("worker", { ...exact, peer: { group: idOf("control-plane") } }))(
    "fails on workers, $spelling",
    ({ stack, at }) => {
      expect(told(trustd, ...stack)).toEqual(
        failed(`${at}: opens ${TITLE} on the security group of role worker, where nothing may listen to it`),
      );
    },
  );
});
