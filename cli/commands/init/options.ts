/** What `init` is told, for a new stack file and for an existing one. */
import type { Questions } from "./answers";
import type { VpcOptions } from "./vpc";

export interface InitOptions extends Questions, VpcOptions {
  readonly environment: string;
  readonly backupRegion?: string;
}
