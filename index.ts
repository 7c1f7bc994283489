/** What `pulumi up` runs in this repository. The program of a team that installs the package has the same lines: docs/guides/program.md. */
import { deploy } from "./program/deploy";

module.exports = async () => {
  const cluster = await deploy();
  return cluster.outputs;
};
