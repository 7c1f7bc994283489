import { CHANGE_EFFECTS_BY_STACK_FILE_KEY } from "../../../model/change/key-effects";
import { CATALOG } from "./catalog";

it("has an edit for every key of the table, and for no other", () => {
  expect(new Set(CATALOG.map(({ key }) => key))).toEqual(new Set(Object.keys(CHANGE_EFFECTS_BY_STACK_FILE_KEY)));
});

it("a new GitOps revision changes no access, but a new branch does", () => {
  const list = (key: string) =>
    CHANGE_EFFECTS_BY_STACK_FILE_KEY[`gitOps.repositories[].${key}`]?.map(({ kind }) => kind);
  expect([list("tag"), list("branch")]).toEqual([["in-place"], ["access"]]);
});

it("only a new alarm address has to be confirmed", () => {
  const [key, before] = ["logs.alarmEmails", ["a@example.com", "b@example.com"]];
  const describe = (...after: string[]) =>
    CHANGE_EFFECTS_BY_STACK_FILE_KEY[key]?.map((effect) => effect.describe?.({ key, before, after }, {})?.text).join();
  expect(describe("c@example.com")).toContain("confirm");
  expect(describe("a@example.com")).not.toContain("confirm");
});

it.each(["encryption.wireGuard", "encryption.kubeSpan"])("%s announces an interruption in both directions", (key) => {
  const effects = CHANGE_EFFECTS_BY_STACK_FILE_KEY[key]?.filter(({ kind }) => kind === "capacity") ?? [];
  for (const after of [true, false]) {
    const texts = effects.map((effect) => effect.describe?.({ key, before: !after, after }, {})?.text);
    expect(texts.join()).toMatch(/interrupts? the pods' traffic/);
  }
});
