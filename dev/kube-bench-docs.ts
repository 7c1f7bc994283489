/** docs/reference/kube-bench.md: what kube-bench reports for a Talos node, control by control, and which results to believe. */
import {
  type ExpectedResult,
  KUBE_BENCH,
  KUBE_BENCH_BENCHMARKS,
  KUBE_BENCH_KINDS,
} from "../model/add-ons/kube-bench-results";

const INTRODUCTION = `# Expected results of kube-bench

<!-- Generated from model/add-ons/kube-bench-results.ts by dev/kube-bench-docs.ts: do not edit. -->

kube-bench checks a cluster against the CIS Kubernetes Benchmark. It has no profile for Talos: it looks for files that kubeadm writes, and for arguments that
Talos sets in files. So it reports failures for correct nodes. These are the results to expect with benchmarks ${KUBE_BENCH_BENCHMARKS.join(", ")}. **Every failure that is
not listed here is a real one.**

Two CronJobs in \`kube-system\` run benchmark 1.12 daily, on one control plane and on one worker. Any other result than this page's [raises an alarm](../guides/monitoring.md).
FAIL means that kube-bench decided the check itself, and WARN that it leaves it to people. Sections 2, 3 and 5 aren't run: they are about an etcd that Talos
configures, and about how the cluster is used. Palisade's rules and report answer most of those questions.

The results for benchmark 1.12 with contract 1.14 are confirmed on nodes of the lab. The failures with benchmark 1.10 are from a run in Talos' documentation. The
others are derived from the text of the checks.
`;

export function kubeBenchDocument(): string {
  const sections = Object.entries(KUBE_BENCH_KINDS).map(([kind, heading]) =>
    [
      `## ${heading}`,
      "",
      "| Controls | Result | Benchmarks | Contract | Why |",
      "|---|---|---|---|---|",
      ...KUBE_BENCH.filter((expected) => expected.kind === kind).map(line),
      "",
    ].join("\n"),
  );
  return [INTRODUCTION, ...sections].join("\n");
}

function line({ ids, result, benchmarks, contract, reason }: ExpectedResult): string {
  return `| ${ids.join(", ")} | ${result} | ${benchmarks?.join(", ") ?? "all"} | ${contract ?? "all"} | ${reason} |`;
}
