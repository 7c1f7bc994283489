/** The view of a stack that policies evaluate, whether it comes from the engine, a state file or an offline preview. */
import {
  getAtPath,
  isUnknownOrSecret,
  listNestedStrings,
  type ResourceProperties,
  type ResourceValue,
  toListKeepingUnknownAsElement,
  toListUnlessUnknownOrSecret,
  UNKNOWN,
} from "./value";

/** The type of the root resource, whose outputs are the stack's. */
export const STACK_TYPE = "pulumi:pulumi:Stack";

/** A resource as policies read it. */
export interface ResourceView {
  readonly urn: string;
  readonly type: string;
  readonly name: string;
  readonly props: ResourceProperties;
  readonly protect: boolean;
  /** The properties that keep their deployed values, whatever the program sets. */
  readonly ignoreChanges?: readonly string[] | undefined;
  /** The names of the `beforeCreate` hooks. It is undefined in the policy pack, to which Pulumi shows no hooks. */
  readonly beforeCreateHooks?: readonly string[];
  /** True if the resource is read from an exported state, instead of being registered by a program. */
  readonly isDeployed?: boolean;
  /**
   * The dotted paths of the Pulumi secrets in a Kubernetes resource's inputs, or in the stack's outputs. It is undefined
   * in the policy pack, because the policy SDK doesn't show which values are secrets.
   */
  readonly secretPaths?: readonly string[];
  /**
   * True if the resource uses Pulumi's default provider in Palisade's offline preview. Unlike the engine, the offline
   * preview doesn't list that provider among the resources, so its settings can't be looked up.
   */
  readonly hasUnlistedProvider?: boolean;
  /** The URN of the resource's provider. */
  readonly provider?: string | undefined;
  /** Whether this is a component resource, which only groups other resources. Undefined if that is not known. */
  readonly isComponent?: boolean | undefined;
  /**
   * True for a placeholder that stands for an existing VPC or something in it, such as a subnet. It is not a resource
   * of the stack, and policies don't evaluate its settings.
   */
  readonly isExisting?: boolean;
  /** The URN of the resource's parent. */
  readonly parent?: string | undefined;
  /**
   * The URNs of the resources that each property depends on, which are known even when the values are not. It is empty
   * in a resource policy, because the engine doesn't pass dependencies to those.
   */
  readonly propertyDependencies: Readonly<Record<string, readonly string[]>>;
}

/** The keys and list indexes that lead to a value in a resource's properties. */
export type PropertyPath = readonly (string | number)[];

/**
 * The location of a value: a resource, and a path in its properties. It is used to resolve references, and in messages.
 */
export interface ResourceAndPropertyPath {
  readonly on: ResourceView;
  readonly path: PropertyPath;
}

export function getResourcePropertyValue({ on, path }: ResourceAndPropertyPath): ResourceValue | undefined {
  return getAtPath(on.props, ...path);
}

/**
 * Returns the path of each element of a list property. If the list is unknown or secret, returns only the path of the
 * list itself.
 */
export function listArrayElementPropertyPaths({ props }: ResourceView, name: string): readonly PropertyPath[] {
  const list = toListUnlessUnknownOrSecret(getAtPath(props, name));
  return isUnknownOrSecret(list) ? [[name]] : list.map((_, index) => [name, index]);
}

/** The resources that a property's value refers to. */
export interface ResolvedReference {
  readonly resources: readonly ResourceView[];
  /** True if a known value matches no resource of the requested types in this stack. */
  readonly external: boolean;
  /** The distinct known values, such as IDs or ARNs, that match no resource of the requested types in this stack. */
  readonly externalIds: readonly string[];
  /**
   * True if the list in `resources` may be incomplete. This is the case if one of the property's values is not known
   * yet, and Pulumi's property dependencies don't prove that the value refers to a listed resource.
   */
  readonly unknown: boolean;
}

/** The resources that refer to a given resource, in the stack's order. */
export interface ReferringResources {
  readonly resources: readonly ResourceView[];
  /** True if a resource of the searched type has an unknown reference, which may be to the given resource. */
  readonly unknown: boolean;
}

/** The outputs by which other resources refer to a resource, in the order in which they are tried. */
const IDENTIFYING_OUTPUTS = ["id", "arn", "name", "keyId", "bucket"] as const;
const NO_RESOURCES: readonly ResourceView[] = [];

/** The resources of a stack, with lookups by type, by identifier and by reference. */
export class StackView {
  readonly resources: readonly ResourceView[];
  /**
   * The placeholders for an existing VPC and its subnets, endpoints and so on. Lookups by type and by reference find
   * them, but they aren't among `resources`.
   */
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
      appendToMapList(this.byType, resource.type, resource);
      const identities = getOrCompute(this.byIdentity, resource.type, () => new Map());
      for (const key of IDENTIFYING_OUTPUTS) {
        const value = resource.props[key];
        if (typeof value === "string" && !identities.has(value)) identities.set(value, resource);
      }
    }
  }

  find(urn: string | undefined): ResourceView | undefined {
    return urn === undefined ? undefined : this.byUrn.get(urn);
  }

  ofType(...types: readonly string[]): readonly ResourceView[] {
    const [type, ...others] = types;
    if (type !== undefined && others.length === 0) return this.byType.get(type) ?? NO_RESOURCES;
    return types.flatMap((candidate) => this.byType.get(candidate) ?? NO_RESOURCES);
  }

  /**
   * Returns the resources of `types` that the value at `path` refers to. A known value is looked up by identifier. An
   * unknown or secret value is resolved through the dependencies that the engine lists for the top-level property.
   *
   * The dependencies don't show which value refers to which resource. The result is therefore marked as `unknown` in
   * two cases:
   * - There are fewer dependencies of `types` than unknown or secret values.
   * - Such a value could come from a dependency of another type. For example, a security group's ID may be a VPC's
   *   output, because a VPC outputs the ID of its default security group.
   */
  refer(from: ResourceView, path: PropertyPath, ...types: readonly string[]): ResolvedReference {
    const value = getAtPath(from.props, ...path);
    const values = toListKeepingUnknownAsElement(value);
    const resources = new Set<ResourceView>();
    const externalIds = new Set<string>();
    let external = false;
    for (const item of values) {
      if (isUnknownOrSecret(item)) continue;
      const found = typeof item === "string" ? this.identified(item, types) : undefined;
      if (found !== undefined) resources.add(found);
      else {
        external = true;
        if (typeof item === "string") externalIds.add(item);
      }
    }
    const hiddenCount = values.filter(isUnknownOrSecret).length;
    if (hiddenCount === 0)
      return { resources: [...resources], external, externalIds: [...externalIds], unknown: false };
    const property = String(path[0]);
    const dependencies = (from.propertyDependencies[property] ?? []).flatMap((urn) => this.byUrn.get(urn) ?? []);
    const candidates = dependencies.filter((resource) => types.includes(resource.type) && !resources.has(resource));
    for (const resource of candidates) resources.add(resource);
    // Counts the property's dependencies that are not of the requested types, because an unknown or secret value could
    // come from one of them. Pulumi lists dependencies only for a whole top-level property. A dependency whose ID
    // appears in a known value of that property is explained by that value, and so is not counted.
    const others = dependencies.filter(
      ({ type, props }) =>
        !types.includes(type) && !listNestedStrings(from.props[property]).some((text) => text === props["id"]),
    ).length;
    const hiddenElsewhere = countHiddenValues(from.props[property]) - hiddenCount;
    const unknown = hiddenCount > candidates.length || others > hiddenElsewhere;
    return { resources: [...resources], external, externalIds: [...externalIds], unknown };
  }

  /**
   * Returns the resources of `type` whose value at `path` refers to `target`. It uses an index, because a search for
   * each target would take quadratic time.
   */
  referrers(target: ResourceView, type: string, ...path: PropertyPath): ReferringResources {
    const key = [target.type, type, ...path].join(" ");
    const index = getOrCompute(this.referring, key, () => {
      const references = this.ofType(type).map((from) => ({ from, ...this.refer(from, path, target.type) }));
      const to = new Map<ResourceView, ResourceView[]>();
      for (const { from, resources } of references)
        for (const resource of resources) appendToMapList(to, resource, from);
      return { to, unknown: references.some(({ unknown }) => unknown) };
    });
    return { resources: index.to.get(target) ?? NO_RESOURCES, unknown: index.unknown };
  }

  /** Returns the resource of one of `types` that has `value` as its `id`, `arn`, `name`, `keyId` or `bucket`. */
  identified(value: string, types: readonly string[]): ResourceView | undefined {
    for (const type of types) {
      const found = this.byIdentity.get(type)?.get(value);
      if (found !== undefined) return found;
    }
    return undefined;
  }
}

/** Appends an item to the list that a map has for a key, and creates that list if necessary. */
export function appendToMapList<Key, Item>(lists: Map<Key, Item[]>, key: Key, item: Item): void {
  getOrCompute(lists, key, () => []).push(item);
}

/** Returns the cached value of a key. The value is computed and stored on the first call. */
export function getOrCompute<Key, Result>(
  cache: Pick<Map<Key, Result>, "get" | "has"> & { set(key: Key, value: Result): unknown },
  key: Key,
  compute: () => NoInfer<Result>,
): Result {
  if (!cache.has(key)) cache.set(key, compute());
  return cache.get(key) as Result;
}

/** Memoizes a function of a stack, so that a value which many policies need is computed only once. */
export function memoizePerStack<Result>(compute: (stack: StackView) => Result): (stack: StackView) => Result {
  const cache = new WeakMap<StackView, Result>();
  return (stack) => getOrCompute(cache, stack, () => compute(stack));
}

/** Counts the unknown values and hidden secrets in a value, at any depth. */
function countHiddenValues(value: ResourceValue | undefined): number {
  if (isUnknownOrSecret(value)) return 1;
  if (typeof value !== "object" || value === null) return 0;
  return Object.values(value).reduce<number>((sum, item) => sum + countHiddenValues(item), 0);
}

/** Returns the value of a resource's tag, `UNKNOWN` if it is unknown or secret, or undefined if the tag is missing. */
export function getResourceTag(resource: ResourceView | undefined, name: string): string | typeof UNKNOWN | undefined {
  const value = getAtPath(resource?.props, "tags", name);
  if (isUnknownOrSecret(value)) return UNKNOWN;
  return typeof value === "string" ? value : undefined;
}

/**
 * Returns whether a property has a non-empty value. A value that is not known yet, such as an ID, counts as set if the
 * engine lists a dependency for the property. Without a dependency, the result is undefined.
 */
export function isPropertySet(resource: ResourceView, property: string): boolean | undefined {
  const value = getAtPath(resource.props, property);
  if (!isUnknownOrSecret(value)) return value !== undefined && value !== "";
  return (resource.propertyDependencies[property] ?? []).length > 0 ? true : undefined;
}

/**
 * Returns the one type name that policies use for a resource. The AWS provider has several names for some types, such
 * as `aws.alb` for `aws.lb`, and the `V2` names of its previous release.
 */
export function toCanonicalType(type: string): string {
  if (!type.startsWith("aws:")) return type;
  return type
    .replace(/^aws:(?:alb|applicationloadbalancing|elasticloadbalancingv2)\//, "aws:lb/")
    .replace(/^(aws:s3\/bucket\w*)V2:(\w+)V2$/, "$1:$2");
}
