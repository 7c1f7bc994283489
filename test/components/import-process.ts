/**
 * Runs programs that import bundles, one after the other, in a process of its own: in Jest's process, rejections don't reach the recorder. Reads
 * cases from standard input as JSON, and writes each program's error.
 */
import { readFileSync } from "node:fs";
import * as pulumi from "@pulumi/pulumi";
import { recordResources } from "../../cli/offline/recorder";
import { KubernetesProvider } from "../../components/kubernetes/kubernetes-provider";
import { createClusterKeys } from "../../components/nodes/cluster-keys";

export interface ImportCase {
  readonly text: string;
  readonly identity?: string;
  /** Digests of the running cluster's keys. */
  readonly keys?: Readonly<Record<string, string>>;
  /** ISO 8601. */
  readonly now: string;
}

export interface ImportOutcome {
  /** "none" if the bundle was accepted. */
  readonly message: string;
  /** Whether Pulumi prints it without a stack trace. */
  readonly isRunError: boolean;
}

async function outcomeOf({ text, identity, keys, now }: ImportCase): Promise<ImportOutcome> {
  try {
    await recordResources({ project: "palisade", stack: "test" }, () => {
      const imported = {
        text: pulumi.secret(text),
        ...(identity === undefined ? {} : { identity: pulumi.secret(identity) }),
      };
      const talosAuthority = { runningKeys: Promise.resolve(keys) };
      const { bundle } = createClusterKeys(
        { kubeSpan: false },
        { imported, talosAuthority, protect: true, now: new Date(now) },
        {},
      );
      // Whatever depends on it fails too, as in the real program.
      new KubernetesProvider("kubernetes", {
        environment: "test",
        cluster: "test",
        access: { serverName: "api.test.internal", localPort: 20_000 },
        authority: bundle.certs.k8s.crt,
        through: [],
      });
      return { exported: bundle.certs.os.crt };
    });
    return { message: "none", isRunError: false };
  } catch (error) {
    return {
      message: error instanceof Error ? error.message : String(error),
      isRunError: pulumi.RunError.isInstance(error),
    };
  }
}

async function main(): Promise<void> {
  const outcomes: ImportOutcome[] = [];
  for (const one of JSON.parse(readFileSync(0, "utf8")) as readonly ImportCase[]) outcomes.push(await outcomeOf(one));
  process.stdout.write(JSON.stringify(outcomes));
}

if (require.main === module) void main();
