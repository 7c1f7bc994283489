/** Defines the options of the `init` command, which apply both to a new stack file and to an existing one. */
import type { Questions } from "./answers";
import type { VpcOptions } from "./vpc";

export interface InitOptions extends Questions, VpcOptions {
  readonly environment: string;
  readonly backupRegion?: string;
}
