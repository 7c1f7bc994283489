/** The stack file's JSON Schema in yaml-language-server, through the line that `init` writes. */
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runInitCommand } from "../../../cli/commands/init/init";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { generateStackSchema } from "../../../dev/stack-schema";
import { PAGES, readBlocks, readPage } from "../../docs/pages";
import { Editor } from "./editor";
import { done, run } from "./team";

/** An npm workspace: the package is above the project. */
const workspace = realpathSync(mkdtempSync(join(tmpdir(), "palisade-editor-")));
const project = join(workspace, "infra");
const read = (environment: string): string => readFileSync(join(project, `Pulumi.${environment}.yaml`), "utf8");
const link = (text: string): string =>
  `${read("dev").split("\n")[0]}\n${text.replace(/^# yaml-language-server.*/, "")}`;
const nest = (settings: string): string => `config:\n${settings.replaceAll(/^/gm, "  ")}\n`;
let editor: Editor;

beforeAll(async () => {
  const dist = join(workspace, "node_modules", "palisade", "dist");
  for (const folder of [dist, project]) mkdirSync(folder, { recursive: true });
  writeFileSync(join(dist, "stack.schema.json"), JSON.stringify(generateStackSchema()));
  writeFileSync(join(project, "package.json"), "{}");
  const quiet = jest.spyOn(process.stdout, "write").mockReturnValue(true);
  for (const environment of ["dev", "prod"])
    await runInitCommand({ environment, account: "123456789012", region: "eu-west-1", yes: true }, project);
  quiet.mockRestore();
  editor = new Editor(project);
  await editor.start();
});
afterAll(() => {
  editor?.stop();
  rmSync(workspace, { recursive: true, force: true });
});

it("finds no error in any stack file of the repository, of init or of the manual", async () => {
  const files = done(run(PALISADE_ROOT, ["git", "ls-files", "*Pulumi.*.yaml"]))
    .trim()
    .split("\n");
  const blocks = PAGES.flatMap((page) =>
    readBlocks(page, "yaml")
      .filter((block) => /^(?:config|palisade):/m.test(block))
      .map((block) => [page, /^config:/m.test(block) ? block : nest(block)]),
  );
  expect(Math.min(files.length, blocks.length)).toBeGreaterThan(40);
  const all = [...files.map((file) => [file, readPage(file)]), ...blocks, ["dev", read("dev")], ["prod", read("prod")]];
  const errors = all.map(async ([name, text = ""]) =>
    (await editor.validate(link(text))).map((one) => `${name}: ${one}`),
  );
  expect((await Promise.all(errors)).flat()).toEqual([]);
});

it.each([
  "palisade:alarmWebhook: { secure: v1:abc }",
  "palisade:registryPasswords: { docker.io: { secure: v1:abc } }",
  "palisade:registryPasswords: { secure: v1:abc }",
  "aws:region: eu-west-1\nshop:password: { secure: v1:abc }\nshop:sizes: [1]\nreplicas: 2",
  `palisade:tags: '{"owner":"shop"}'`,
  "palisade:workers:\n  - &pool { name: a, size: 1 }\n  - { <<: *pool, name: b }",
])("accepts %j", async (settings) => {
  expect(await editor.validate(link(`secretsprovider: awskms://key\nencryptedkey: abc\n${nest(settings)}`))).toEqual(
    [],
  );
});

it.each([
  ["palisade:netwrok: {}", /netwrok is not allowed/],
  ["palisade:network: { vpcCIDR: 10.0.0.0/16 }", /vpcCIDR is not allowed/],
  ["palisade:network: { nat: many }", /per-zone/],
  ["palisade:network: private", /Expected object/],
  ["palisade:account: { id: 123456789012 }", /Expected "string"/],
  ["palisade:workers: [{ size: two }]", /Expected "(?:integer|number)"/],
  ["palisade:talos: { image: { ami: x } }", /ami is not allowed/],
  ["palisade:alarmWebhook: plain", /Incorrect type/],
])("flags %j", async (settings, message) => {
  expect(await editor.validate(link(nest(settings)))).toEqual([expect.stringMatching(message)]);
});

it("flags a section beside config", async () => {
  expect(await editor.validate(link("palisade:tags: {}\n"))).toEqual([expect.stringContaining("not allowed")]);
});

it.each([
  ["pal|", /^palisade:network:\n/],
  // As the only line below config, this would be a string value.
  ["palisade:tags: {}\npalisade:net|", /^palisade:network/],
  ["pal|", /^palisade:talos:\s*$/],
  ["palisade:network:\n  |", /^workloadBuckets:/],
  ["palisade:network:\n  nat: |", /^per-zone/],
  ["palisade:workers:\n  - name: a\n    |", /^instanceType:/],
  ["palisade:talos:\n  image:\n    |", /^owner:/],
])("completes %j", async (settings, expected) => {
  const { items } = await editor.ask<{ items: { insertText: string }[] }>("completion", link(nest(settings)));
  expect(items.map(({ insertText }) => insertText)).toContainEqual(expect.stringMatching(expected));
});

it("explains a key", async () => {
  const hover = await editor.ask("hover", link(nest("palisade:network:\n  workload|Buckets: []")));
  expect(JSON.stringify(hover)).toMatch(/gateway endpoint.*Limits: at most 50.*Example/);
});
