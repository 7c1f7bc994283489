import { KEY_EFFECTS } from "../../../model/change/key-effects";
import { CATALOG } from "./catalog";

it("has an edit for every key of the table, and for no other", () => {
  expect(new Set(CATALOG.map(({ key }) => key))).toEqual(new Set(Object.keys(KEY_EFFECTS)));
});
