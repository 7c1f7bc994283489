import { KEY_EFFECTS } from "../../../model/change/key-effects";
import { CATALOG } from "./catalog";

it("has an edit for every key of the table, and for no other", () => {
  expect(new Set(CATALOG.map(({ key }) => key))).toEqual(new Set(Object.keys(KEY_EFFECTS)));
});

it("a new GitOps revision changes no access, but a new branch does", () => {
  const list = (key: string) => KEY_EFFECTS[`gitOps.repositories[].${key}`]?.map(({ kind }) => kind);
  expect([list("tag"), list("branch")]).toEqual([["data"], ["access", "data"]]);
});

it("only a new alarm address has to be confirmed", () => {
  const [key, before] = ["logs.alarmEmails", ["a@example.com", "b@example.com"]];
  const describe = (...after: string[]) =>
    KEY_EFFECTS[key]?.map((effect) => effect.describe?.({ key, before, after }, {})?.text).join();
  expect(describe("c@example.com")).toContain("confirm");
  expect(describe("a@example.com")).not.toContain("confirm");
});
