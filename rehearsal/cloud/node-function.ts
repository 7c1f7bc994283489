/** Stands in for Lambda: runs the program's own functions in the lab's network, with the variables that the program gave them. */
import { appendFileSync } from "node:fs";
import { join, resolve } from "node:path";
import type { PropertyMap } from "../../sandbox/deployment";
import { AwsApi } from "../aws-api/aws-api";
import type { CloudFacts } from "../aws-api/cloud-facts";
import { runFunction } from "../aws-api/function-run";
import type { Lab } from "../lab/lab";
import { Cloud } from "./cloud";

const FUNCTION = "aws:lambda/function:Function";

/** A line in the journal of calls. Times are milliseconds since the epoch. */
export interface FunctionCallEntry {
  readonly start: number;
  readonly end: number;
  readonly payload: unknown;
  readonly answer?: unknown;
  readonly error?: { readonly type: string; readonly message: string };
  /** The function's log. */
  readonly log: readonly string[];
}

/** Relative to the cloud's folder. */
export const FUNCTION_CALLS = "function-calls.jsonl";

export class NodeFunction {
  private readonly lab: Pick<Lab, "folder" | "inside">;
  private readonly folder: string;
  private readonly facts: CloudFacts;
  private calls = 0;

  /** `folder` is the cloud's. */
  constructor(folder: string, lab: Pick<Lab, "folder" | "inside">, facts: CloudFacts) {
    this.lab = lab;
    this.folder = folder;
    this.facts = facts;
  }

  /** Answers like the data source aws.lambda.getInvocation. The path of the code starts at `project`. */
  async invoke(args: PropertyMap, project = "."): Promise<PropertyMap> {
    const name = String(args["functionName"]);
    const found = new Cloud(this.folder).resources.find(({ type, id }) => type === FUNCTION && id === name);
    if (found === undefined)
      throw new Error(`invoking Lambda Function (${name}): ResourceNotFoundException: not found`);
    const { environment, code, timeout } = found.inputs as unknown as FunctionInputs;
    const start = Date.now();
    const payload = JSON.parse(String(args["input"])) as unknown;
    this.calls++;
    const socket = join(this.lab.folder, `aws-${process.pid}-${this.calls}`);
    const api = await AwsApi.start(this.facts, socket);
    const { answer, error, log } = await runFunction({
      bundle: resolve(project, code.assets["index.js"].path),
      payload,
      variables: environment.variables,
      aws: socket,
      timeout,
      inside: (program, words) => this.lab.inside(program, words),
    }).finally(() => api.stop());
    const entry: FunctionCallEntry = { start, end: Date.now(), payload, answer, ...(error && { error }), log };
    appendFileSync(join(this.folder, FUNCTION_CALLS), `${JSON.stringify(entry)}\n`, { mode: 0o600 });
    if (error !== undefined) {
      throw new Error(`invoking Lambda Function (${name}): returned error: ${error.type}: ${error.message}`);
    }
    return { ...args, id: name, result: JSON.stringify(answer) };
  }
}

interface FunctionInputs {
  readonly environment: { readonly variables: Readonly<Record<string, string>> };
  readonly code: { readonly assets: { readonly "index.js": { readonly path: string } } };
  readonly timeout: number;
}
