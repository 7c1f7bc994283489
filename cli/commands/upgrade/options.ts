/** Validates the options of the `upgrade` command, before any call to AWS. */

import { formatRedactedValue } from "../../../config/read/redacted-text";
import {
  findSupportedMinorVersion,
  isNewerThanKnownVersions,
  SUPPORTED_MINOR_VERSIONS,
  type TalosOrKubernetes,
} from "../../../config/schema/releases";
import { ExpectedError } from "../../lib/exit";
import type { ConfigFileOption } from "../../lib/options";
import type { ConfiguredAmi } from "../../stack-file/images";

const AMI_ID_PATTERN = /^ami-[0-9a-f]+$/;
const AMI_NAME_PATTERN = /^(?!ami-)[\w ()[\]./'@-]+$/;

/** The command line options of the `upgrade` command. */
export interface UpgradeOptions extends ConfigFileOption {
  readonly dryRun?: true;
  readonly offline?: true;
  readonly skipCluster?: true;
  readonly checkUpstream?: true;
  readonly ignoreRemovedApis?: true;
  readonly talos?: string;
  readonly kubernetes?: string;
  readonly image?: readonly string[];
}

/** The versions and AMIs that the user asked for in the options of the `upgrade` command. */
export interface UpgradeRequest {
  /**
   * The requested version of each product, without a leading "v": a release such as "1.14.1", or a minor version such
   * as "1.14".
   */
  readonly versions: Readonly<Partial<Record<TalosOrKubernetes, string>>>;
  /** The ID or name of each requested AMI, by its stack file key, such as "talos.image". */
  readonly images: ReadonlyMap<string, string>;
}

/**
 * Validates the options, and returns the requested versions and AMIs. Throws one `ExpectedError` that lists every
 * problem.
 */
export function parseUpgradeOptions(options: UpgradeOptions, uses: readonly ConfiguredAmi[]): UpgradeRequest {
  const problems: string[] = [];
  const versions: Partial<Record<TalosOrKubernetes, string>> = {};
  for (const product of ["talos", "kubernetes"] as const) {
    const value = options[product];
    if (value === undefined) continue;
    versions[product] = value.replace(/^v/, "");
    const isWellFormed = /^v?1\.\d+(?:\.(?:0|[1-9]\d{0,3}))?$/.test(value);
    if (isWellFormed && findSupportedMinorVersion(product, value) !== undefined) continue;
    const minors = SUPPORTED_MINOR_VERSIONS[product].map(({ minor }) => `1.${minor}`).join(", ");
    const wrong = isNewerThanKnownVersions(product, value)
      ? "needs a newer Palisade"
      : "is not a version that Palisade supports";
    problems.push(
      `--${product}: ${wrong}, got ${formatRedactedValue(value)}; use one of ${minors}, or a release such as ${SUPPORTED_MINOR_VERSIONS[product].at(-1)?.release}`,
    );
  }
  const images = new Map<string, string>();
  for (const value of options.image ?? []) {
    const [, pool, ami = ""] = /^(?:([^=]*)=)?(.*)$/s.exec(value) ?? [];
    const use = uses.find((candidate) => candidate.pool === pool);
    const reject = (wrong: string, fix: string): void =>
      void problems.push(`--image: ${wrong}, got ${formatRedactedValue(value)}; ${fix}`);
    if (use === undefined) {
      const pools = uses.flatMap((candidate) => candidate.pool ?? []);
      reject(
        "names no pool with its own image",
        `give only the AMI for talos.image${pools.map((name) => `, or ${name}=AMI`).join("")}`,
      );
    } else if (images.has(use.key)) {
      reject(`is given twice for ${use.key}`, "keep one");
    } else if (!("id" in use.image ? AMI_ID_PATTERN : AMI_NAME_PATTERN).test(ami)) {
      const form = "id" in use.image ? "ID" : "name";
      reject(`must be the ${form} of an AMI, because ${use.key} has one`, `give the ${form}`);
    } else if (ami === ("id" in use.image ? use.image.id : use.image.name)) {
      reject(`is already the AMI of ${use.key}, so its nodes would keep their Talos release`, "give the new AMI");
    } else {
      images.set(use.key, ami);
    }
  }
  if (images.size > 0 && options.talos === undefined)
    problems.push("--image: cannot tell which Talos release the AMI has; add --talos with that release");
  if (problems.length > 0) throw new ExpectedError(problems.join("\n"));
  return { versions, images };
}
