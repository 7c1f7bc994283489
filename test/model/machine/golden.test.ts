import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import {
  GOLDEN_FOLDER,
  listGoldenMachineConfigs,
  renderGoldenMachineConfig,
} from "../../support/model/machine/goldens";

const GOLDENS = listGoldenMachineConfigs();
const update = process.env["UPDATE_GOLDEN"] === "1" && process.env["CI"] === undefined;

test.each(GOLDENS.map((golden) => [golden.file, golden] as const))(
  "%s is what is rendered, byte for byte",
  (file, golden) => {
    const path = join(GOLDEN_FOLDER, file);
    if (update) {
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, renderGoldenMachineConfig(golden));
    }
    expect(renderGoldenMachineConfig(golden)).toBe(readFileSync(path, "utf8"));
  },
);

test("there are no unused golden files", () => {
  const files = readdirSync(GOLDEN_FOLDER, { recursive: true, encoding: "utf8" }).filter((name) =>
    name.endsWith(".yaml"),
  );
  expect(files.sort()).toEqual(GOLDENS.map(({ file }) => file).sort());
});
