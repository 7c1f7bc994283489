/** The real Pulumi CLI in a team's project, with mock providers and a file backend. */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { ROOT } from "../../../cli/lib/root";
import { CHARTS } from "../../../model/add-ons/catalog";
import { chartFiles } from "../../../model/add-ons/release";
import { engineVariables } from "../../rigs/engine/engine-variables";
import { standInForEtcd } from "../../rigs/engine/project";
import { writeStandIns } from "../../rigs/engine/stand-ins";
import { done, type Ran, run } from "./team";

const CLI = join(ROOT, ".palisade", "tools", "pulumi");

/** Creates the stack `dev` in a new folder `engine`, and returns what previews it with the project's pack. */
export function prepareEngine(project: string, engine: string): () => Ran {
  // Mock providers read no chart, and there may be no internet.
  for (const file of CHARTS.flatMap(chartFiles)) {
    mkdirSync(dirname(join(project, file)), { recursive: true });
    writeFileSync(join(project, file), "");
  }
  standInForEtcd(project);
  for (const name of ["home", "backend", "cloud"]) mkdirSync(join(engine, name), { recursive: true });
  writeFileSync(join(engine, "passphrase"), "package-test");
  writeStandIns(join(engine, "bin"), CLI);
  const NODE_OPTIONS = `--require ${JSON.stringify(join(__dirname, "stand-in-charts.cjs"))}`;
  const variables = { ...engineVariables(engine), NODE_OPTIONS, PULUMI_HOME: join(engine, "home") };
  done(run(project, [CLI, "stack", "init", "dev"], variables));
  return () =>
    run(project, [CLI, "preview", "--stack", "dev", "--policy-pack", "policy", "--non-interactive"], variables);
}
