/**
 * Finds the other stacks that use something of an environment. AWS doesn't record who depends on a bucket, a key or a
 * role, so a stack counts as a user if its stack file in this project, or its state in the same bucket, has the name.
 */
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { paginateListObjectsV2 } from "@aws-sdk/client-s3";
import { listEnvironmentsInFolder } from "../../../../config/read/stack-file";
import type { StackConfig } from "../../../../config/schema/schema";
import { getPhysicalName } from "../../../../model/names";
import { ignoreMissingOrDenied, ignoreMissingResource } from "../../../../operations/aws-error";
import { tryOrUndefined } from "../../../../pki/attempt";
import type { StateBackend } from "../../../backend/backend";
import { collectPageItems } from "../../../lib/aws/client";
import { readTextFile } from "../../../lib/input-text";
import { readProjectName } from "../../../lib/project";
import { formatTruncatedNameList } from "../../../lib/render/findings";
import { PROJECT_FOLDER } from "../../../lib/root";

export interface OtherStacks {
  /** Lists the stack files and the stacks that have one of the names. */
  readonly findUsers: (...names: readonly string[]) => readonly string[];
  /** The stacks whose state can't be read, so that their secrets may be encrypted with any key. */
  readonly unreadable: readonly string[];
  /** The environments of this name in other projects. Their `bootstrap` has adopted the same role and issuer. */
  readonly namesakes: readonly string[];
}

interface OtherStack {
  readonly name: string;
  readonly text: string | undefined;
}

export async function readOtherStacks(config: StackConfig, backend: StateBackend): Promise<OtherStacks> {
  const files = listEnvironmentsInFolder(PROJECT_FOLDER)
    .filter((environment) => environment !== config.environment)
    .map((environment) => `Pulumi.${environment}.yaml`)
    .map((name) => ({ name, text: readTextFile(join(PROJECT_FOLDER, name)) }));
  const states = await readOtherStates(config, backend);
  const findUsers = (...names: readonly string[]): readonly string[] => {
    const escaped = names.map((name) => name.replace(/[^\w/-]/g, "\\$&"));
    const pattern = new RegExp(`(?<![\\w-])(?:${escaped.join("|")})(?![\\w-])`);
    return [...files, ...states].filter(({ text = "" }) => pattern.test(text)).map(({ name }) => name);
  };
  const unreadable = states.filter(({ text }) => text === undefined).map(({ name }) => name);
  const candidates = [...findUsers(getPhysicalName(config, "config")), ...unreadable];
  return { findUsers, unreadable, namesakes: candidates.filter((name) => name.endsWith(`/${config.environment}`)) };
}

/** Reads the states from S3 itself, because the Pulumi CLI would need each stack's project. It decrypts no secrets. */
async function readOtherStates(
  { environment }: StackConfig,
  { bucket: client, location }: StateBackend,
): Promise<readonly OtherStack[]> {
  if (client === undefined) return [];
  const { s3, bucket } = client;
  const Prefix = `${location.bucket?.prefix ?? ""}.pulumi/stacks/`;
  const keys = await collectPageItems(paginateListObjectsV2({ client: s3 }, { ...bucket, Prefix }), (page) =>
    page.Contents?.flatMap(({ Key }) => Key ?? []),
  ).catch(ignoreMissingResource);
  const states: OtherStack[] = [];
  for (const Key of keys ?? []) {
    const [, stack, compression] = /^(.+)\.json(\.gz|\.zst)?$/.exec(Key.slice(Prefix.length)) ?? [];
    if (stack === undefined || stack === `${readProjectName()}/${environment}`) continue;
    const object = await s3.getObject({ ...bucket, Key }).catch(ignoreMissingOrDenied);
    const bytes = await object?.Body?.transformToByteArray();
    // Node 22.12 has no zstd, so such a state fails here, and counts as unreadable.
    const plain = bytes && tryOrUndefined(() => (compression === undefined ? Buffer.from(bytes) : gunzipSync(bytes)));
    states.push({ name: `the stack ${stack}`, text: plain?.toString() });
  }
  return states;
}

/** Returns the clause that says why something stays, or undefined if nothing uses it. */
export function describeUsers(users: readonly string[]): string | undefined {
  return users.length === 0 ? undefined : `which ${formatTruncatedNameList([...new Set(users)])} may use`;
}
