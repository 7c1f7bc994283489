/** The real yaml-language-server, as an editor drives it. dev/tools/editor pins it. */
import { type ChildProcess, fork } from "node:child_process";
import { EventEmitter, once } from "node:events";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { done, run } from "./team";

interface Message {
  readonly id?: number;
  readonly method?: string;
  readonly params?: { readonly uri?: string; readonly items?: readonly { readonly section: string }[] };
  readonly result?: unknown;
}

/** Without the catalogs on the internet. */
const SETTINGS = {
  validate: true,
  completion: true,
  hover: true,
  schemaStore: { enable: false },
  kubernetesCRDStore: { enable: false },
};

export class Editor {
  readonly #server: ChildProcess;
  readonly #events = new EventEmitter().setMaxListeners(0);
  readonly #project: string;
  #count = 0;

  constructor(project: string) {
    this.#project = project;
    const folder = join(project, ".editor");
    cpSync(join(PALISADE_ROOT, "dev", "tools", "editor"), folder, { recursive: true });
    done(run(folder, ["npm", "ci", "--ignore-scripts", "--no-audit"]));
    this.#server = fork(join(folder, "node_modules", ".bin", "yaml-language-server"), ["--node-ipc"], { execArgv: [] });
    this.#server.on("message", ({ id, method, params, result }: Message) => {
      if (method === undefined) this.#events.emit(String(id), result);
      else if (id === undefined) this.#events.emit(`${method} ${params?.uri}`, params);
      else
        this.#send({ id, result: params?.items?.map(({ section }) => (section === "yaml" ? SETTINGS : {})) ?? null });
    });
  }

  async start(): Promise<void> {
    const capabilities = { workspace: { configuration: true } };
    await this.#request("initialize", {
      processId: process.pid,
      rootUri: pathToFileURL(this.#project).href,
      capabilities,
    });
    this.#send({ method: "initialized", params: {} });
  }

  stop(): void {
    this.#server.kill();
  }

  async validate(text: string): Promise<readonly string[]> {
    const event = `textDocument/publishDiagnostics ${this.#open(text)}`;
    const { diagnostics } = await this.#wait<{ readonly diagnostics: readonly Error[] }>(event);
    return diagnostics.map(({ message }) => message);
  }

  /** `text` has a | at the cursor. */
  ask<Result>(method: "completion" | "hover", text: string): Promise<Result> {
    const lines = text.slice(0, text.indexOf("|")).split("\n");
    const position = { line: lines.length - 1, character: lines.at(-1)?.length };
    return this.#request(`textDocument/${method}`, {
      textDocument: { uri: this.#open(text.replace("|", "")) },
      position,
    });
  }

  #open(text: string): string {
    const uri = pathToFileURL(join(this.#project, `Pulumi.file-${++this.#count}.yaml`)).href;
    this.#send({
      method: "textDocument/didOpen",
      params: { textDocument: { uri, languageId: "yaml", version: 1, text } },
    });
    return uri;
  }

  #request<Result>(method: string, params: object): Promise<Result> {
    this.#send({ id: ++this.#count, method, params });
    return this.#wait(String(this.#count));
  }

  async #wait<Result>(event: string): Promise<Result> {
    return (await once(this.#events, event, { signal: AbortSignal.timeout(120_000) }))[0];
  }

  #send(message: object): void {
    this.#server.send({ jsonrpc: "2.0", ...message });
  }
}
