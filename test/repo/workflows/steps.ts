/** The workflows of this repository and those that `init` writes, as data. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { z } from "zod";
import { WORKFLOW_TEMPLATES_FOLDER } from "../../../cli/commands/init/workflows";
import { PALISADE_ROOT } from "../../../cli/lib/root";

export const FOLDERS = [join(PALISADE_ROOT, ".github", "workflows"), WORKFLOW_TEMPLATES_FOLDER];

const workflowStepSchema = z.looseObject({
  name: z.string().optional(),
  uses: z.string().optional(),
  run: z.string().optional(),
  "continue-on-error": z.boolean().optional(),
  with: z.record(z.string(), z.unknown()).optional(),
});
const job = z.looseObject({
  if: z.string().optional(),
  needs: z.string().optional(),
  "timeout-minutes": z.number().optional(),
  permissions: z.record(z.string(), z.string()).optional(),
  concurrency: z.object({ group: z.string(), "cancel-in-progress": z.boolean() }).optional(),
  steps: z.array(workflowStepSchema),
});
const workflow = z.looseObject({
  on: z.unknown(),
  env: z.record(z.string(), z.string()).optional(),
  permissions: z.unknown(),
  jobs: z.record(z.string(), job),
});

export type Workflow = z.infer<typeof workflow>;
export type WorkflowStep = z.infer<typeof workflowStepSchema>;

export interface WorkflowFile {
  readonly file: string;
  readonly text: string;
  readonly workflow: Workflow;
}

export function readWorkflows(folder: string, files = readdirSync(folder)): readonly WorkflowFile[] {
  return files.map((file) => {
    const text = readFileSync(join(folder, file), "utf8");
    return { file, text, workflow: workflow.parse(parse(text)) };
  });
}

/** A team's clone also has its own workflows, which these tests don't judge. */
export const WORKFLOWS = FOLDERS.flatMap((folder) =>
  readWorkflows(folder, folder === WORKFLOW_TEMPLATES_FOLDER ? undefined : ["ci.yml", "long.yml", "release.yml"]),
);
