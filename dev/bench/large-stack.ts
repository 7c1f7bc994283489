/** Builds a stack file for benchmarks with thousands of resources: the sample `staging` with many worker pools. */
import { parse, stringify } from "yaml";

interface StackFileContent {
  readonly config: Readonly<Record<string, unknown>>;
}

/**
 * The number of resources of a worker pool: a launch template and an Auto Scaling group in each of staging's two zones.
 */
const RESOURCES_PER_POOL = 4;

/**
 * Returns the text of a stack file whose worker pools are replaced by enough pools to create about `resources`
 * resources.
 */
export function buildLargeStackFile(text: string, resources: number): string {
  const content = parse(text) as StackFileContent;
  const pools = Array.from({ length: Math.ceil(resources / RESOURCES_PER_POOL) }, (_, index) => ({
    name: `pool-${index}`,
    instanceType: "m7i.large",
    size: 1,
    min: 0,
    max: 2,
  }));
  const network = { ...(content.config["palisade:network"] as object), podCidr: "10.128.0.0/12" };
  return stringify({
    ...content,
    config: { ...content.config, "palisade:network": network, "palisade:workers": pools },
  });
}
