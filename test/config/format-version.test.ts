import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { loadEnvironmentLeniently, validateAndPlanEnvironment } from "../../cli/lib/environment";
import { isObject } from "../../config/read/schema-walk";
import { readStackFile, type StackFile } from "../../config/read/stack-file";
import { DEFAULT_PROTECTION_KEYS, listDisabledProtections } from "../../config/schema/protections";
import { changeStackFileSection } from "../support/stack/changed-settings";
import { addPrintedLines, readPrintedFiles, readRefusal } from "../support/stack/printed-lines";
import { readTestStackFile } from "../support/stack/test-environments";

const STAGING = readFileSync(join(__dirname, "../support/stack/files/Pulumi.staging.yaml"), "utf8");
const folder = mkdtempSync(join(tmpdir(), "palisade-format-"));
afterAll(() => rmSync(folder, { recursive: true }));
afterEach(() => jest.restoreAllMocks());

const atVersion = (version: unknown, environment = "staging"): StackFile =>
  changeStackFileSection(readTestStackFile(environment), "requirements", { version });
const listDisabled = (stackFile: StackFile) => listDisabledProtections(validateAndPlanEnvironment(stackFile).config);

describe("a stack file of 0.9.0 that omits protections", () => {
  const omitting = atVersion("0.9.0");
  const message = readRefusal(omitting);

  test("is refused in one message, which advises no higher version", () => {
    expect(message).toMatch(
      /has 1 problem:\n {2}palisade:requirements.version: is "0.9.0", and the file omits 11 keys/,
    );
    expect(message).not.toContain("0.10");
  });

  test("is valid with the first printed lines, which turn every protection off", () => {
    expect(listDisabled(addPrintedLines(omitting, message, "unchanged"))).toEqual(DEFAULT_PROTECTION_KEYS);
  });

  test("has the plan of the current format with the other printed lines", () => {
    const { plan } = validateAndPlanEnvironment(addPrintedLines(omitting, message, "safe"));
    expect(plan).toEqual(validateAndPlanEnvironment(readTestStackFile("staging")).plan);
  });

  test("gets the effect of each line that turns a protection on", () => {
    const lines = readPrintedFiles(message, "safe")["Pulumi.staging.yaml"] ?? "";
    expect(lines.match(/^ {4}# .+\n {4}\w+: /gm)).toHaveLength(11);
    expect(lines).toContain("# Replaces all nodes.\n    talosHandshakes: true");
  });

  test("gets only the lines that it lacks", () => {
    const written = addPrintedLines(omitting, message, "safe");
    const refusal = readRefusal(changeStackFileSection(written, "network", { defaultDeny: undefined }));
    expect(readPrintedFiles(refusal, "unchanged")).toEqual({
      "Pulumi.staging.yaml": "  palisade:network:\n    defaultDeny: false\n",
    });
  });

  test.each<[string, (file: StackFile) => StackFile]>([
    [
      "an existing trail",
      (file) =>
        changeStackFileSection(file, "logs", {
          trail: { mode: "existing", arn: "arn:aws:cloudtrail:eu-central-1:999988887777:trail/all" },
        }),
    ],
    [
      "no metric alarms",
      (file) => ({ ...file, values: { ...file.values, "palisade:disabledParts": '["alarm-topic"]' } }),
    ],
  ])("needs no signInAlarms with %s", (_, edit) => {
    expect(readRefusal(edit(omitting))).not.toContain("signInAlarms");
  });

  test("gets a suppression of the missing boundary unless it is disposable", () => {
    const listPolicies = (text: string) => new Set(text.match(/(?<=policy: )\S+/g));
    const disposable = changeStackFileSection(omitting, "protection", { disposable: true });
    expect(listPolicies(readRefusal(disposable))).toEqual(new Set(["admin-kubeconfigs-must-be-short-lived"]));
    expect(listPolicies(message)).toContain("production-deploy-role-must-be-bounded");
  });

  describe("with sections in Pulumi.yaml", () => {
    /** Writes a project that shares these settings, and whose stack file lacks the sections `moved`. */
    function writeProject(shared: Readonly<Record<string, unknown>>, ...moved: readonly string[]): string {
      const stack = parse(STAGING.replace('"0.10.0"', '"0.9.0"'));
      const config: Record<string, unknown> = { ...shared };
      for (const section of moved) {
        config[section] = { value: stack.config[section] };
        delete stack.config[section];
      }
      writeFileSync(join(folder, "Pulumi.staging.yaml"), stringify(stack));
      writeFileSync(join(folder, "Pulumi.yaml"), stringify({ name: "palisade", runtime: "nodejs", config }));
      return readRefusal(readStackFile(folder, "staging"));
    }
    const merge = (base: unknown, added: unknown): unknown =>
      isObject(base) && isObject(added)
        ? { ...base, ...Object.fromEntries(Object.entries(added).map(([key, one]) => [key, merge(base[key], one)])) }
        : added;

    test("is valid once each file has the lines that are printed for it", () => {
      const files = readPrintedFiles(writeProject({}, "palisade:logs", "palisade:account"), "unchanged");
      expect(Object.keys(parse(files["Pulumi.yaml"] ?? ""))).toEqual(["palisade:account", "palisade:logs"]);
      for (const name of ["Pulumi.yaml", "Pulumi.staging.yaml"]) {
        const written = parse(readFileSync(join(folder, name), "utf8"));
        writeFileSync(join(folder, name), stringify(merge(written, { config: parse(files[name] ?? "") })));
      }
      expect(listDisabled(readStackFile(folder, "staging"))).toEqual(DEFAULT_PROTECTION_KEYS);
    });

    test("counts a key there as written, unless the stack file's own section hides it", () => {
      const shared = { "palisade:network.defaultDeny": true, "palisade:protection": { value: { namedWriters: true } } };
      const lines = readPrintedFiles(writeProject(shared), "unchanged")["Pulumi.staging.yaml"];
      expect(lines).not.toContain("defaultDeny");
      expect(lines).toContain("namedWriters");
    });

    test("gives no other environment this one's boundaries", () => {
      const files = readPrintedFiles(writeProject({}, "palisade:logs", "palisade:account"), "safe");
      expect(files["Pulumi.yaml"]).not.toContain("arn:");
      expect(files["Pulumi.staging.yaml"]).toMatch(/copy the whole section.*\n +permissionsBoundaryArn: arn:/);
    });
  });
});

test.each([undefined, "0.2.0", "0.8.0"])("the version %s is refused with the harms and the upgrade step", (version) => {
  const message = readRefusal(atVersion(version)).replaceAll(/\s+/g, " ");
  expect(message).toContain('never been deployed, only write this: palisade:requirements: version: "0.10.0"');
  expect(message).toMatch(/replace the workers.*evict pods.*drop traffic.*lose its volume/);
  expect(message).toMatch(/With Palisade 0.9.0.*standbys too, and deploy.*use the release that deployed/);
});

test.each(["0.11.0", "1.0.0", "0.10", 0.1])("the version %j is refused once", (version) => {
  expect(readRefusal(atVersion(version))).toMatch(/has 1 problem:\n {2}palisade:requirements.version: must be .*$/);
});

test.each(['"0.9.0"', '"0.2.0"'])("the commands for incidents only warn of the version %s", (version) => {
  const file = join(folder, "stack.yaml");
  writeFileSync(file, STAGING.replace('"0.10.0"', version));
  const write = jest.spyOn(process.stderr, "write").mockReturnValue(true);
  const { config, plan } = loadEnvironmentLeniently({ environment: "staging", file });
  expect(write).toHaveBeenCalledWith(expect.stringMatching(/^Warning: up will fail.*\n.*requirements.version/));
  const valid = validateAndPlanEnvironment(readTestStackFile("staging"));
  expect([config.account, plan.access, plan.reconcile]).toEqual([
    valid.config.account,
    valid.plan.access,
    valid.plan.reconcile,
  ]);
});
