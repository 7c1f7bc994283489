/** The pack of this repository, as the Pulumi engine starts it. A team's own folder has the same line: docs/guides/getting-started.md. */
import { join } from "node:path";
import { startPolicyPack } from "./start";

/** Beside the compiled JavaScript's folder. */
startPolicyPack(join(__dirname, ".."));
