/** Images of the programs that the suite `migration` installs from their own charts, under the names that those use. */
import { execFileSync } from "node:child_process";
import { cpSync, existsSync } from "node:fs";
import { basename, join } from "node:path";
import { addBusyBox, addLinkedPrograms, findLibraries, nameByPin } from "./add-on-images";
import type { Image } from "./images";
import { builtProgram, LAB_FOLDER, unpackPackages } from "./programs";
import { describeProgramImage } from "./workload-images";

/** The placeholder that the examples have for a digest. The lab's images are not the published ones. */
export const NO_DIGEST = `sha256:${"0".repeat(64)}`;

/** The application of examples/external-secrets. In the lab it only waits, and has BusyBox. */
const AGNHOST =
  "registry.k8s.io/e2e-test-images/agnhost@sha256:99c6b4bb4a1e1df3f0b3752168c89358794d02258ebebc26bf21c29399011a85";
const VALKEY_VERSION = "9.1.0";
const PUSHGATEWAY_FILES = "usr/share/prometheus/pushgateway";

export function listMigrationImages(): readonly Image[] {
  const valkey = installValkey();
  const debian = unpackPackages(["prometheus-pushgateway"]);
  const pushgateway = join(debian, "usr/bin/prometheus-pushgateway");
  return [
    describeProgramImage(`oci.external-secrets.io/external-secrets/external-secrets@${NO_DIGEST}`, "external-secrets"),
    { name: AGNHOST, files: { "usr/bin/pause": { from: builtProgram("lab-pause") } }, complete: addBusyBox },
    {
      name: `docker.io/valkey/valkey@${NO_DIGEST}`,
      files: Object.fromEntries(valkey.map((from) => [`usr/bin/${basename(from)}`, { from }])),
      complete(tree: string) {
        addLinkedPrograms(tree, [], findLibraries(valkey, "/nonexistent"));
        addBusyBox(tree);
      },
    },
    {
      name: `quay.io/prometheus/pushgateway@${NO_DIGEST}`,
      files: { "usr/bin/pushgateway": { from: pushgateway } },
      complete(tree: string) {
        addLinkedPrograms(tree, [], findLibraries([pushgateway], debian));
        cpSync(join(debian, PUSHGATEWAY_FILES), join(tree, PUSHGATEWAY_FILES), { recursive: true });
      },
    },
  ].map(nameByPin);
}

/** Returns the paths of conda-forge's server and client. Debian 12 has no Valkey. */
function installValkey(): readonly string[] {
  const prefix = join(LAB_FOLDER, "packages", `valkey-${VALKEY_VERSION}`);
  const programs = ["valkey-server", "valkey-cli"].map((name) => join(prefix, "bin", name));
  if (!programs.every(existsSync)) {
    const flags = ["--quiet", "--yes", "--override-channels", "--channel", "conda-forge", "--prefix", prefix];
    execFileSync("micromamba", ["create", ...flags, `valkey-server==${VALKEY_VERSION}`]);
  }
  return programs;
}
