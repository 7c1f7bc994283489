import { KEY_EFFECTS } from "../../../model/change/key-effects";
import { CATALOG } from "./catalog";

it("has an edit for every key of the table, and for no other", () => {
  expect(new Set(CATALOG.map(({ key }) => key))).toEqual(new Set(Object.keys(KEY_EFFECTS)));
});

it("a new GitOps revision changes no access, but a new branch does", () => {
  const list = (key: string) => KEY_EFFECTS[`gitOps.repositories[].${key}`]?.map(({ kind }) => kind);
  expect([list("tag"), list("branch")]).toEqual([["data"], ["access", "data"]]);
});
