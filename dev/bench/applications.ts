/** Times previews of examples/shop, and of many namespaces, against the same stack file with only the cluster. */
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { formatHeading, renderTerminalTable, showProgressLine } from "../../cli/lib/terminal";
import { copyExampleProject, PALISADE_NODE_ARGS } from "../example-project";
import { computeMinMedianMax, timeNodeProcess } from "./process-run";

interface TimedProgram {
  readonly title: string;
  readonly program: string;
  readonly wall: number[];
  readonly cpu: number[];
  resources: number;
}

/**
 * Returns the source of a program with `count` application namespaces. Each namespace calls the database and the next
 * namespace, so that every `allow` is followed to another.
 */
function generateProgram(count: number): string {
  return `import { ApplicationNamespace, deploy } from "palisade";
export = async () => {
  const cluster = await deploy();
  const select = (index) => ({ namespace: "team-" + (index % ${count}) });
  for (let index = ${count}; index < ${2 * count}; index++) {
    const allow = {
      orders: { to: { destination: "orders-db" } },
      internet: { to: "internet" },
      next: { to: select(index + 1), ports: [8080] },
      previous: { from: select(index - 1), ports: [8080] },
    };
    new ApplicationNamespace(select(index).namespace, { cluster, reachable: true, allow });
  }
  return cluster.outputs;
};
`;
}

export async function benchmarkApplicationPreviews(runs: number): Promise<string> {
  const folder = copyExampleProject("shop");
  const entry = join(folder, "index.ts");
  const cpuFile = join(folder, "cpu");
  const define = (title: string, program: string): TimedProgram => ({
    title,
    program,
    wall: [],
    cpu: [],
    resources: 0,
  });
  const bare = define("bare cluster", generateProgram(0));
  const shop = define("examples/shop", readFileSync(entry, "utf8"));
  const few = define("20 namespaces", generateProgram(20));
  const many = define("200 namespaces", generateProgram(200));
  const subjects = [bare, shop, few, many];
  const args = ["--require", join(__dirname, "cpu-time.cjs"), ...PALISADE_NODE_ARGS, "preview", "staging", "--json"];
  try {
    // The programs take turns, so that the machine's load affects all of them alike. The first round fills the compile
    // caches, and isn't counted.
    for (let round = 0; round <= runs; round++) {
      for (const subject of subjects) {
        showProgressLine(`round ${round} of ${runs}: ${subject.title} ...`);
        writeFileSync(entry, subject.program);
        const { milliseconds, output } = await timeNodeProcess(args, { PALISADE_BENCH_CPU: cpuFile }, folder);
        if (round === 0) continue;
        subject.wall.push(milliseconds);
        subject.cpu.push(Number(readFileSync(cpuFile, "utf8")));
        subject.resources = (output as { readonly resources: number }).resources;
      }
    }
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
  const listMedians = ({ wall, cpu }: TimedProgram): readonly number[] => [
    computeMinMedianMax(wall).median,
    computeMinMedianMax(cpu).median,
  ];
  const compare = (measured: TimedProgram, other: TimedProgram, goal: number): string => {
    const [wall, cpu] = listMedians(measured).map((median, index) =>
      (median / (listMedians(other)[index] ?? 0)).toFixed(2),
    );
    return `${measured.title} / ${other.title}: ${wall} (CPU ${cpu}); the goal is at most ${goal}.`;
  };
  const columns = [
    { title: "PROGRAM", width: 20 },
    ...["RESOURCES", "TIME", "CPU"].map((title) => ({ title, width: 11 })),
  ];
  const rows = subjects.map((measured) =>
    [measured.title, measured.resources, ...listMedians(measured).map(Math.round)].map(String),
  );
  const lines = [
    formatHeading("Applications (ms, median)"),
    renderTerminalTable(columns, rows),
    compare(shop, bare, 1.3),
    compare(many, few, 10),
  ];
  return `${lines.join("\n")}\n`;
}
