/** Defines the options of the `init` command, which apply both to a new stack file and to an existing one. */
import type { InitPromptOptions } from "./answers";
import type { InitVpcOptions } from "./vpc";

export interface InitOptions extends InitPromptOptions, InitVpcOptions {
  readonly environment: string;
  readonly backupRegion?: string;
}
