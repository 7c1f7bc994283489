/** What `pulumi up` runs in this repository. The program of a team that installs the package has the same lines: docs/guides/getting-started.md. */
import { deploy } from "./program/deploy";

module.exports = async () => {
  const cluster = await deploy();
  return cluster.outputs;
};
