/**
 * Extends commander so that commands accept a stack as the Pulumi CLI does: after `-s` or `--stack`, and by its fully
 * qualified name.
 */
import { Command, type ParseOptionsResult } from "commander";
import { escapeControlCharacters } from "../../config/read/visible-text";
import { formatCliCommand, formatDocsPath } from "../../policy/spelling";
import { PROJECT_ENVIRONMENT_NAMES, parseNonEmptyValue } from "./options";
import { readProjectName } from "./project";
import { MIN_OUTPUT_COLUMNS, wrapText } from "./terminal";

const PULUMI_COMMANDS = ["cancel", "config", "import", "refresh", "stack", "state"];

/**
 * A commander command that also accepts its environment as `--stack`, and that explains how to run a Pulumi command,
 * such as `refresh`, that was typed as a Palisade command.
 */
export class CliCommandWithStackOption extends Command {
  override createCommand(name?: string): Command {
    return new CliCommandWithStackOption(name);
  }

  override action(run: Parameters<Command["action"]>[0]): this {
    if (this.#takesStack()) this.option("-s, --stack <name>", "the environment, as for pulumi", parseNonEmptyValue);
    return super.action(run);
  }

  override parseOptions(args: string[]): ParseOptionsResult {
    const parsed = super.parseOptions(args.join(" ") === "help --all" ? ["--help", "--all"] : args);
    const { operands } = parsed;
    const [first = ""] = operands;
    if (
      this.parent === null &&
      PULUMI_COMMANDS.includes(first) &&
      !this.commands.some((command) => command.name() === first)
    ) {
      this.#reject(`${first} is a command of Pulumi; run ${formatCliCommand("shell ENVIRONMENT -- pulumi", first)}`);
    }
    if (!this.#takesStack()) return parsed;
    const { stack, state } = this.opts<{ stack?: string; state?: string }>();
    const required = this.registeredArguments.filter((argument) => argument.required).length;
    if (stack !== undefined) {
      if (operands.length >= required && PROJECT_ENVIRONMENT_NAMES.includes(first)) {
        this.#reject(`the environment is given twice, got ${first} and --stack ${stack}; keep one`);
      }
      operands.unshift(this.#unqualify(stack));
    } else if (first !== "" && operands.length >= required && state === undefined) {
      operands[0] = this.#unqualify(first);
    }
    return parsed;
  }

  #takesStack(): boolean {
    return /[<[]environment[>\]]/.test(this.usage());
  }

  /**
   * Returns the stack's name without its organization and project, and rejects a name of another organization or
   * project. With an S3 backend, Pulumi's organization is always the literal "organization".
   */
  #unqualify(name: string): string {
    const [, organization, project, stack] = /^([\w-]+)\/(?:([\w.-]+)\/)?([\w-]+)$/.exec(name) ?? [];
    if (stack === undefined) return name;
    if (organization !== "organization") {
      this.#reject(
        `${name} names the Pulumi Cloud organization ${organization}, but Palisade keeps the state in S3; use ${stack} (${formatDocsPath("docs/guides/pulumi.md")})`,
      );
    }
    if (project === undefined || project === readProjectName()) return stack;
    return this.#reject(
      `${name} is not a stack of this project, ${readProjectName()}; change the folder, or use ${stack}`,
    );
  }

  #reject(message: string): never {
    return this.error(wrapText(escapeControlCharacters(`error: ${message}`), MIN_OUTPUT_COLUMNS).join("\n"));
  }
}
