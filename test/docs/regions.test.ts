/** The runbooks and guides take regions and names from the environment: docs/runbooks/README.md#aws-commands. */
import { validateAndPlanEnvironment } from "../../cli/lib/environment";
import { parseStackFile } from "../../config/read/stack-file";
import type { Plan } from "../../model/plan";
import { DOCS, readBlocks, readPage, readProse } from "./pages";

const RUNBOOKS = DOCS.filter((page) => page.startsWith("docs/runbooks/"));
const GUIDES = DOCS.filter((page) => page.startsWith("docs/guides/"));

/** Matches a region's name, except that of us-east-1, which hosts AWS' global services. */
const REGION = /\b(?!us-east-1)[a-z]{2}-(?:central|north|south|east|west)+-\d/g;
const ENVIRONMENT_NAME = /\b(?:prod\d?|staging|dev(?!\/null))\b/g;

/** Every other AWS command counts as destructive, so that a new one needs a decision. */
const HARMLESS =
  /^aws (?:\S+ (?:describe|export|get|list|lookup|wait)\b|s3 ls|logs (?:tail|filter-log-events)|ssm start-session|ec2 (?:start-instances|accept-)|secretsmanager create-secret|service-quotas request-|cloudformation deploy)/;

const PREAMBLE = `(
  set -eu
  ENVIRONMENT=NAME
  PLAN=.palisade/$ENVIRONMENT/plan.json
  REGION=$(jq -r .account.region "$PLAN" || true)
  echo "$ENVIRONMENT in \${REGION:?run the preview first}"
`;

/** Follows the preamble if a block finds resources by a name or tag, which another account can have too. */
const ACCOUNT_CHECK = `  ACCOUNT=$(jq -er .account.id "$PLAN")
  CALLER=$(aws sts get-caller-identity --region "$REGION" --query Account --output text)
  [ "$CALLER" = "$ACCOUNT" ] || { echo "The preview has account $ACCOUNT" >&2; exit 1; }
`;

/** Returns a block's AWS commands. One that follows `palisade shell NAME --` has that environment's role. */
function listAwsCommands(block: string): readonly string[] {
  return block.replaceAll("\\\n", " ").match(/(?<!palisade shell \w+ -- )\baws [a-z](?:(?!\$\(aws ).)*/g) ?? [];
}

function listUnsetVariables(block: string): readonly string[] {
  const uses = [...block.matchAll(/\$\{?([A-Za-z_]+)/g)];
  return uses
    .filter(
      ({ 1: name, index }) => !new RegExp(`\\b${name}=|for ${name} in|--arg ${name} `).test(block.slice(0, index)),
    )
    .map(([use]) => use);
}

function planSample(environment: string): Plan {
  const text = readPage("test/support/stack/files/Pulumi.staging.yaml");
  return validateAndPlanEnvironment(parseStackFile(`Pulumi.${environment}.yaml`, environment, text)).plan;
}

const GUARDED_BLOCKS = [...RUNBOOKS, ...GUIDES].flatMap((page) =>
  readBlocks(page, "sh").flatMap((block) => {
    const commands = listAwsCommands(block);
    const destructive = commands.find((command) => !HARMLESS.test(command));
    if (destructive === undefined && !block.startsWith("(")) return [];
    return { page, block, command: (destructive ?? commands.at(-1))?.split(" ", 3).join(" ") };
  }),
);

it("finds the deletion of volumes among the destructive blocks", () => {
  expect(GUARDED_BLOCKS.map(({ command }) => command)).toContain("aws ec2 delete-volume");
});

describe.each(GUARDED_BLOCKS)("$page: $command", ({ page, block }) => {
  it("is one subshell that names its environment once, and derives and prints the region", () => {
    const selectsByName = /\$PREFIX|Values=\$ENVIRONMENT/.test(block);
    const start = PREAMBLE + (selectsByName ? ACCOUNT_CHECK : "");
    expect(block.replace(ENVIRONMENT_NAME, "NAME").slice(0, start.length)).toBe(start);
    expect(block.match(/^\S.*/gm)).toEqual(["(", ")"]);
    expect(block.match(ENVIRONMENT_NAME)).toHaveLength(1);
    expect(listUnsetVariables(block)).toEqual([]);
    expect(readProse(page)).toMatch(/README\.md#aws-commands|^## AWS commands/m);
  });

  it("passes that region to every AWS command", () => {
    const scansRegions = block.includes("describe-regions");
    const option = scansRegions ? /--region "\$(?:REGION|region)"/ : /--region "\$REGION"/;
    expect(listAwsCommands(block).filter((command) => !option.test(command))).toEqual([]);
    expect(block.match(REGION)).toBeNull();
  });

  it("stops if a lookup fails, and can be pasted into bash and zsh", () => {
    // `set -e` sees a failed command substitution only in an assignment.
    expect(block.match(/(?<!\w=)\$\(aws .*/g)).toBeNull();
    // zsh doesn't split a variable into words, and has no comments at its prompt.
    expect(block.match(/for \w+ in \$[{\w].*|(?:^|\s)#.*/gm)).toBeNull();
  });
});

it.each(RUNBOOKS)("%s names regions only in output, and only those of the samples", (page) => {
  expect([readProse(page), ...readBlocks(page, "sh")].join("").match(REGION)).toBeNull();
  const shown = readBlocks(page, "text").join("").match(REGION) ?? [];
  expect(shown.filter((region) => region !== "eu-west-1")).toEqual([]);
});

it.each(GUIDES)("%s names no region for a standby", (page) => {
  const commands = readBlocks(page, "sh").join("").replaceAll("\\\n", " ").split("\n");
  expect(commands.filter((line) => line.includes("--standby-of") && line.match(REGION))).toEqual([]);
});

it.each([...RUNBOOKS, ...GUIDES])("%s gives palisade commands a literal environment", (page) => {
  const blocks = readBlocks(page, "sh").join("");
  expect(blocks.match(/palisade [a-z-]+ "?\$.*/g)).toBeNull();
});

it("reads only the documented fields of plan.json", () => {
  const blocks = [...RUNBOOKS, ...GUIDES].flatMap((page) => readBlocks(page, "sh")).join("");
  const fields = [...blocks.matchAll(/jq -\w+ (\S+) (?:"\$PLAN"|\S+plan\.json)/g)].map(([, field]) => field);
  expect([...new Set(fields)].sort()).toEqual([".account.id", ".account.region", ".prefix"]);
});

it.each([
  ["staging", "palisade-staging"],
  ["prod-eu-west-1", "palisade-prodew1okdy8"],
])("the plan of %s has those fields, and the tags that the blocks select", (environment, prefix) => {
  const plan = JSON.parse(JSON.stringify(planSample(environment)));
  expect(plan).toMatchObject({
    account: { id: "111122223333", region: "eu-central-1" },
    prefix,
    tags: { "palisade:environment": environment },
    clusterTags: { [`kubernetes.io/cluster/${prefix}`]: "owned" },
  });
});
