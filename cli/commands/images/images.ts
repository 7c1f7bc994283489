/** `npm run images -- <environment>`: lists everything that nodes must be able to reach, or that needs a mirror. */
import type { ImageReference } from "../../../model/images";
import { type EnvironmentSelection, loadEnvironment } from "../../lib/environment";
import { ExitCode } from "../../lib/exit";
import { heading } from "../../lib/terminal";

export function listImages(selection: EnvironmentSelection & { readonly json: boolean }): number {
  const { plan } = loadEnvironment(selection);
  if (selection.json) {
    process.stdout.write(`${JSON.stringify(plan.images, null, 2)}\n`);
    return ExitCode.passed;
  }
  process.stdout.write(
    `${plan.environment}: Talos ${plan.versions.talos}, Kubernetes ${plan.versions.kubernetes}, ${plan.network.mode}\n`,
  );
  for (const [kind, title] of KINDS) {
    const references = plan.images.filter((image) => image.kind === kind);
    process.stdout.write(`${heading(`${title} (${references.length})`)}\n`);
    process.stdout.write(references.length === 0 ? "none\n" : `${rows(references)}\n`);
  }
  return ExitCode.passed;
}

const KINDS: readonly (readonly [ImageReference["kind"], string])[] = [
  ["machine-image", "Machine images"],
  ["container-image", "Container images"],
  ["chart", "Charts"],
  ["endpoint", "Endpoints"],
];

function rows(references: readonly ImageReference[]): string {
  return references
    .map((image) =>
      [
        image.reference,
        `    for   ${image.usedBy}`,
        ...(image.source === image.reference ? [] : [`    from  ${image.source}`]),
      ].join("\n"),
    )
    .join("\n");
}
