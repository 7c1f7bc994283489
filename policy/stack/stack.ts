/** A stack as rules see it, whether it comes from the engine, from a state file or from an offline preview. */
import { at, elements, isHidden, listOf, listStrings, type Properties, UNKNOWN, type Value } from "./value";

export interface ResourceView {
  readonly urn: string;
  readonly type: string;
  readonly name: string;
  readonly props: Properties;
  readonly protect: boolean;
  /** These properties have their deployed values, whatever the program says. */
  readonly ignoreChanges?: readonly string[] | undefined;
  /** An offline preview does not list the default provider among the resources, as the engine does. */
  readonly hasUnlistedProvider?: boolean;
  /** URN of its provider. */
  readonly provider?: string | undefined;
  /** It only groups other resources. Undefined if that is not known. */
  readonly isComponent?: boolean | undefined;
  /** A part of an existing VPC. It is no resource of the stack, and policies don't evaluate its settings. */
  readonly isExisting?: boolean;
  /** URN of the component that made it. */
  readonly parent?: string | undefined;
  /** URNs that each property refers to, known even when the values are not. Empty in a resource policy, which doesn't get them. */
  readonly propertyDependencies: Readonly<Record<string, readonly string[]>>;
}

export type Path = readonly (string | number)[];

/** Where a value is: for `refer`, and for messages. */
export interface ValuePlace {
  readonly on: ResourceView;
  readonly path: Path;
}

export function valueAt({ on, path }: ValuePlace): Value | undefined {
  return at(on.props, ...path);
}

/** Paths of a list's elements; of a list that is not known, its own. */
export function eachOf({ props }: ResourceView, name: string): readonly Path[] {
  const list = elements(at(props, name));
  return isHidden(list) ? [[name]] : list.map((_, index) => [name, index]);
}

export interface Reference {
  readonly resources: readonly ResourceView[];
  /** A given value is no resource of this stack. */
  readonly external: boolean;
  /** Those values, each once. */
  readonly externalIds: readonly string[];
  /** A value is not known, and the engine does not say that it is one of `resources`. */
  readonly unknown: boolean;
}

/** Resources that refer to one, in the stack's order. */
export interface Referrers {
  readonly resources: readonly ResourceView[];
  /** A resource of the type refers to something that is not known, which may be this one. */
  readonly unknown: boolean;
}

/** Outputs that identify a resource to others, in the order in which they are tried. */
const IDENTITIES = ["id", "arn", "name", "keyId", "bucket"] as const;
const NOBODY: readonly ResourceView[] = [];

export class StackView {
  readonly resources: readonly ResourceView[];
  /** Parts of an existing VPC. They are found by type and by reference, but aren't among `resources`. */
  readonly existing: readonly ResourceView[];
  private readonly byUrn: ReadonlyMap<string, ResourceView>;
  private readonly byType = new Map<string, ResourceView[]>();
  private readonly byIdentity = new Map<string, Map<string, ResourceView>>();
  private readonly referring = new Map<string, { readonly to: Map<ResourceView, ResourceView[]>; unknown: boolean }>();

  constructor(resources: readonly ResourceView[], existing: readonly ResourceView[] = []) {
    this.resources = resources;
    this.existing = existing;
    this.byUrn = new Map(resources.map((resource) => [resource.urn, resource]));
    for (const resource of [...existing, ...resources]) {
      push(this.byType, resource.type, resource);
      const identities = cached(this.byIdentity, resource.type, () => new Map());
      for (const key of IDENTITIES) {
        const value = resource.props[key];
        if (typeof value === "string" && !identities.has(value)) identities.set(value, resource);
      }
    }
  }

  ofType(...types: readonly string[]): readonly ResourceView[] {
    const [type, ...others] = types;
    if (type !== undefined && others.length === 0) return this.byType.get(type) ?? NOBODY;
    return types.flatMap((one) => this.byType.get(one) ?? NOBODY);
  }

  /**
   * Resources of `types` that the value at `path` names: by the value where it is known, else by what the engine says of the property (the
   * first part of the path). The engine names resources, not which value stands for which: with fewer of them than hidden values, or one of
   * another type among them (a VPC also gives out its default group's id), a value may be anything.
   */
  refer(from: ResourceView, path: Path, ...types: readonly string[]): Reference {
    const value = at(from.props, ...path);
    const values = listOf(value);
    const resources = new Set<ResourceView>();
    const externalIds = new Set<string>();
    let external = false;
    for (const item of values) {
      if (isHidden(item)) continue;
      const found = typeof item === "string" ? this.identified(item, types) : undefined;
      if (found !== undefined) resources.add(found);
      else {
        external = true;
        if (typeof item === "string") externalIds.add(item);
      }
    }
    const hidden = values.filter(isHidden).length;
    if (hidden === 0) return { resources: [...resources], external, externalIds: [...externalIds], unknown: false };
    const property = String(path[0]);
    const dependencies = (from.propertyDependencies[property] ?? []).flatMap((urn) => this.byUrn.get(urn) ?? []);
    const candidates = dependencies.filter((resource) => types.includes(resource.type) && !resources.has(resource));
    for (const resource of candidates) resources.add(resource);
    // Pulumi gives the dependencies of a whole property: other values below it have theirs among them.
    const others = dependencies.filter(
      ({ type, props }) =>
        !types.includes(type) && !listStrings(from.props[property]).some((text) => text === props["id"]),
    ).length;
    const unknown = hidden > candidates.length || others > hiddenIn(from.props[property]) - hidden;
    return { resources: [...resources], external, externalIds: [...externalIds], unknown };
  }

  /** Resources of `type` whose value at `path` names `target`. Indexed: with a search for each target, time would grow with the square. */
  referrers(target: ResourceView, type: string, ...path: Path): Referrers {
    const key = [target.type, type, ...path].join(" ");
    const index = cached(this.referring, key, () => {
      const references = this.ofType(type).map((from) => ({ from, ...this.refer(from, path, target.type) }));
      const to = new Map<ResourceView, ResourceView[]>();
      for (const { from, resources } of references) for (const resource of resources) push(to, resource, from);
      return { to, unknown: references.some(({ unknown }) => unknown) };
    });
    return { resources: index.to.get(target) ?? NOBODY, unknown: index.unknown };
  }

  /** The resource that has a value as its id, ARN or name. */
  identified(value: string, types: readonly string[]): ResourceView | undefined {
    for (const type of types) {
      const found = this.byIdentity.get(type)?.get(value);
      if (found !== undefined) return found;
    }
    return undefined;
  }
}

export function push<Key, Item>(lists: Map<Key, Item[]>, key: Key, item: Item): void {
  cached(lists, key, () => []).push(item);
}

/** The value of a key, which is computed when it is first asked for. */
export function cached<Key, Result>(
  known: Pick<Map<Key, Result>, "get" | "has"> & { set(key: Key, value: Result): unknown },
  key: Key,
  compute: () => NoInfer<Result>,
): Result {
  if (!known.has(key)) known.set(key, compute());
  return known.get(key) as Result;
}

/** Computes a value once for each stack, because many rules need it. */
export function oncePerStack<Result>(compute: (stack: StackView) => Result): (stack: StackView) => Result {
  const known = new WeakMap<StackView, Result>();
  return (stack) => cached(known, stack, () => compute(stack));
}

function hiddenIn(value: Value | undefined): number {
  if (isHidden(value)) return 1;
  if (typeof value !== "object" || value === null) return 0;
  return Object.values(value).reduce<number>((sum, item) => sum + hiddenIn(item), 0);
}

/** Tag of a resource, or the mark where its tags are not known. */
export function tagOf(resource: ResourceView | undefined, name: string): string | typeof UNKNOWN | undefined {
  const value = at(resource?.props, "tags", name);
  return isHidden(value) ? UNKNOWN : typeof value === "string" ? value : undefined;
}

/**
 * Whether a property has a value, whatever it is. An id that is not known yet counts if the engine says which resource it comes from. Undefined if
 * nothing is known.
 */
export function isGiven(resource: ResourceView, property: string): boolean | undefined {
  const value = at(resource.props, property);
  if (!isHidden(value)) return value !== undefined && value !== "";
  return (resource.propertyDependencies[property] ?? []).length > 0 ? true : undefined;
}

/** The provider has several names for some resources (aws.alb, and V2 of its last release). Rules use one. */
export function commonType(type: string): string {
  if (!type.startsWith("aws:")) return type;
  return type
    .replace(/^aws:(?:alb|applicationloadbalancing|elasticloadbalancingv2)\//, "aws:lb/")
    .replace(/^(aws:s3\/bucket\w*)V2:(\w+)V2$/, "$1:$2");
}
