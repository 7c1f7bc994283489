/** `palisade up` with the real engine and AWS provider on moto, in an account that lacks a permission and has a limit. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { IAM } from "@aws-sdk/client-iam";
import { parse } from "yaml";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { buildPermissionsBoundary } from "../../../model/deploy-role/boundary";
import { buildDeployRolePolicies } from "../../../model/deploy-role/policies";
import { getDeployRoleInlinePolicyName } from "../../../model/deploy-role/team-permissions";
import type { PolicyDocument } from "../../../model/iam/iam-document";
import { Audit } from "../../iam/audit";
import type { AwsCall, Reply } from "../../rigs/drills/moto";
import { MotoProject } from "../../rigs/providers/moto-project";
import { recordDiagnosis } from "../../support/cli/diagnose/transcript";
import { TEST_STATE_BACKEND } from "../../support/model/deploy-role/backend";
import { ALL_RESOURCE_TYPES } from "../../support/model/deploy-role/decision";

const ROLE = "palisade-dev-deploy";
const FORGOTTEN = "sns:CreateTopic";
const MEMORY_CAP = 512;
/** moto would keep a thousand versions of the state in memory. */
const VARIABLES = { PULUMI_SKIP_CHECKPOINTS: "true" };
const project = new MotoProject("dev");
let entry = "";

beforeAll(async () => {
  await project.start(
    readFileSync(join(PALISADE_ROOT, "test/support/stack/released-examples/Pulumi.dev.yaml"), "utf8"),
    ["aws", "tls", "random"],
  );
  project.set(["palisade:backups", "memoryMiB"], 1769);
  await bootstrap();
});
afterAll(() => project.stop());

async function bootstrap(): Promise<void> {
  project.intercept = undefined;
  expect(await project.run(["bootstrap", "--yes"])).toMatchObject({ code: 0 });
}

/** The role of a release that has forgotten an action, with the inline policy that `bootstrap` has written to moto. */
async function evaluate(call: AwsCall): Promise<Reply | undefined> {
  if (call.action !== FORGOTTEN) return undefined;
  const { config, plan } = project.load();
  const planned = JSON.stringify(buildDeployRolePolicies(config, ALL_RESOURCE_TYPES, TEST_STATE_BACKEND));
  const policies = JSON.parse(planned.replaceAll(`"${FORGOTTEN}",`, "")) as ReturnType<typeof buildDeployRolePolicies>;
  const iam = new IAM(project.moto.settings);
  const [RoleName, name] = [ROLE, getDeployRoleInlinePolicyName(config)];
  const inline = (await iam.listRolePolicies({ RoleName })).PolicyNames?.includes(name)
    ? [(await iam.getRolePolicy({ RoleName, PolicyName: name })).PolicyDocument ?? ""]
    : [];
  const added = inline.map((text) => ({ name, document: JSON.parse(decodeURIComponent(text)) as PolicyDocument }));
  const boundary = buildPermissionsBoundary(config);
  const audit = new Audit({ plan, documents: { policies: [...policies, ...added], boundary, podBoundary: boundary } });
  const answer = Buffer.from(`<TopicArn>${plan.audit.topic.arn}</TopicArn>`);
  const [problem] = audit.review("deploy", [[call, { status: 200, body: answer }]]).problems;
  if (problem === undefined) return undefined;
  const [, action, resource] = /: (\S+) on (\S+) is not allowed$/.exec(problem) ?? [];
  const message = `User: arn:aws:sts::${plan.account.id}:assumed-role/${ROLE}/alice is not authorized to perform: ${action} on resource: ${resource} because no identity-based policy allows the ${action} action`;
  const error = `<Error><Code>AuthorizationError</Code><Message>${action ? message : problem}</Message></Error>`;
  return { status: 403, text: `<ErrorResponse>${error}</ErrorResponse>` };
}

function capMemory({ action, url, body }: AwsCall): Reply | undefined {
  if (action !== "lambda:POST" || !/\/functions\/?$/.test(url)) return undefined;
  if ((JSON.parse(String(body)) as { readonly MemorySize: number }).MemorySize <= MEMORY_CAP) return undefined;
  const message = `'MemorySize' value failed to satisfy constraint: Member must have value less than or equal to ${MEMORY_CAP}`;
  return { status: 400, headers: { "x-amzn-errortype": "ValidationException" }, text: JSON.stringify({ message }) };
}

/** Returns the diagnosis that follows Pulumi's output. */
async function failUp(): Promise<string> {
  project.intercept = async (call) => (await evaluate(call)) ?? capMemory(call);
  const { code, output } = await project.run(["up", "--yes"], VARIABLES);
  expect([code, output.slice(-8000)]).toEqual([expect.any(Number), expect.stringContaining("Diagnosing dev")]);
  expect(code).not.toBe(0);
  return output.slice(output.indexOf("Diagnosing dev"));
}

test("up names a missing IAM action, and so does a later diagnose", async () => {
  const named = `AWS denied ${FORGOTTEN} on ${project.load().plan.audit.topic.arn} `;
  const output = await failUp();
  expect(recordDiagnosis("missing-iam-action", output).slice(0, named.length)).toBe(named);
  entry = /^ {2}palisade:account:\n(?: {4}.*\n)+/m.exec(output)?.[0] ?? "";
  const later = await project.run(["diagnose"]);
  expect(later).toEqual({ code: 1, output: expect.stringContaining(entry) });
});

test("with the printed entry IAM allows the call, and up then names the Lambda memory cap", async () => {
  const key = "palisade:account";
  const printed = parse(entry) as Record<string, { readonly deployPermissions: unknown }>;
  project.set([key, "deployPermissions"], printed[key]?.deployPermissions);
  await bootstrap();
  const output = await failUp();
  expect(recordDiagnosis("lambda-memory-cap", output)).toMatch(
    /^the account limits Lambda functions to 512 MB .* Next: Set backups\.memoryMiB to 512/,
  );
  expect(output).not.toContain(FORGOTTEN);
});
