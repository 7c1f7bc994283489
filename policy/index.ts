/**
 * The entry point through which the Pulumi engine starts this repository's policy pack. The `policy/` folder of a
 * team's own project calls `startPolicyPack` in the same way (docs/guides/program.md).
 */
import { join } from "node:path";
import { startPolicyPack } from "./start";

/** The pack's settings are in `policy/`, the parent of the folder with the compiled JavaScript. */
startPolicyPack(join(__dirname, ".."));
