/** Helm repositories: each folder is one, with the index that Helm writes for it. */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { dirname, join } from "node:path";
import { builtProgram } from "../lab/programs";

export const CHART_HOST = "charts.example.com";

export async function startChartServer(folder: string) {
  const [root, socketPath] = [join(folder, "helm"), join(folder, "charts")];
  const helm = (...args: string[]) => execFileSync(builtProgram("helm"), args, { env: { HOME: folder } });
  const server = createServer((request, response) => {
    const file = join(root, new URL(request.url ?? "/", `https://${CHART_HOST}`).pathname);
    if (existsSync(file)) response.end(readFileSync(file));
    else response.writeHead(404).end();
  });
  await once(server.listen(socketPath), "listening");

  /** Publishes the chart in a folder, and returns the repository's folder. */
  function publishFolder(repository: string, source: string): string {
    const target = join(root, repository);
    helm("package", source, "--destination", target);
    helm("repo", "index", target);
    return target;
  }

  return {
    socketPath,
    publishFolder,
    /** Publishes version 1.0.0 of the chart `web`, and returns the archive's path. The index has `url` for it. */
    publish(repository: string, files: Record<string, object>, url?: string): string {
      const source = mkdtempSync(join(folder, "chart-"));
      const chart = { apiVersion: "v2", name: "web", version: "1.0.0" };
      for (const [name, object] of Object.entries({ "Chart.yaml": chart, ...files })) {
        mkdirSync(dirname(join(source, name)), { recursive: true });
        writeFileSync(join(source, name), JSON.stringify(object));
      }
      const target = publishFolder(repository, source);
      const [index, archive] = [join(target, "index.yaml"), "web-1.0.0.tgz"];
      if (url !== undefined) writeFileSync(index, readFileSync(index, "utf8").replace(archive, url));
      return join(target, archive);
    },
    stop: () => server.close().closeAllConnections(),
  };
}
