import * as pulumi from "@pulumi/pulumi";

/** Type tokens are part of every child's URN: changing one renames, and so replaces, a running environment. */
export type ComponentType = `palisade:${"aws" | "index" | "kubernetes" | "talos"}:${string}`;

/**
 * Base class of every component: a constant type token, a name, and nothing else.
 * @param type The type token, such as `palisade:aws:Network`. It is part of every child's URN.
 * @param name The component's name.
 * @param opts Pulumi's resource options.
 */
export abstract class Component extends pulumi.ComponentResource {
  /** The component's name, for subclasses. */
  protected readonly name: string;

  constructor(type: ComponentType, name: string, opts?: pulumi.ComponentResourceOptions) {
    super(type, name, {}, opts);
    this.name = name;
  }

  /** Options for a direct child. This component becomes its parent, so that no resource sits outside its component. */
  protected child(opts: pulumi.CustomResourceOptions = {}): pulumi.CustomResourceOptions {
    return { ...opts, parent: this };
  }
}

/** Tags for one resource: the environment's tags, its name in the console, and the role or segment that policies and people look for. */
export function tagged(
  base: Readonly<Record<string, string>>,
  name: string,
  extra: Readonly<Record<string, string>> = {},
): Record<string, string> {
  return { ...base, Name: name, ...extra };
}

/**
 * Returns a value that the plan must have for the resource that is being made. Throws an error that names it if the
 * plan doesn't have it.
 */
export function planned<T>(value: T | undefined, what: string): T {
  if (value === undefined) throw new Error(`environment: the plan has no ${what}`);
  return value;
}
