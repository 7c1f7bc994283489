/** The launch template that an Auto Scaling group of the program names. */
export function templateOf(group: Readonly<Record<string, unknown>>): {
  readonly id: string;
  readonly version: string;
} {
  const policy = below(group["mixedInstancesPolicy"], "launchTemplate", "launchTemplateSpecification");
  return { id: String(below(policy, "launchTemplateId")), version: String(below(policy, "version")) };
}

function below(value: unknown, ...path: readonly string[]): unknown {
  return path.reduce(
    (part, name) =>
      typeof part === "object" && part !== null ? (part as Readonly<Record<string, unknown>>)[name] : undefined,
    value,
  );
}
