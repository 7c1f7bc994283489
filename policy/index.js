/**
 * The entry point through which the Pulumi engine starts the policy pack of a checkout. It loads the sources, so the
 * pack can't be outdated after a pull. `init` writes a file like this one for a project that has installed the package.
 */
require("../cli/loader.cjs");
require("./start.ts").startPolicyPack(__dirname);
