#!/usr/bin/env node
/**
 * The `palisade` command. In a checkout, npx runs the current sources. A project runs the compiled package, also if it
 * has installed a checkout as a link. npm passes the folder of the project in which it was started.
 */
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const ROOT = dirname(dirname(fileURLToPath(import.meta.url)));
const isInCheckout = process.env.npm_config_local_prefix === ROOT && existsSync(join(ROOT, "dev"));

await import(isInCheckout ? "./start.mjs" : "../dist/cli/start.mjs");
