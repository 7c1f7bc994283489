/**
 * As much of the Pulumi SDK and of the AWS provider's as the components of nodes use. A resource is handed to the engine
 * once its inputs and `dependsOn` are done. The SDK's own mocks take a thousand times as long for a run.
 */

export type Values = Readonly<Record<string, unknown>>;

export interface ResourceOptions {
  readonly parent: { readonly engine: Engine };
  readonly dependsOn?: readonly (Resource | Promise<Resource>)[];
  readonly ignoreChanges?: readonly string[];
  readonly replaceOnChanges?: readonly string[];
  readonly replacementTrigger?: string;
}

export interface Registration {
  readonly type: string;
  readonly name: string;
  readonly inputs: Values;
  readonly opts: ResourceOptions;
}

export interface Engine {
  /** Resolves to the outputs, or never if the run fails. */
  register(registration: Promise<Registration>): Promise<Values>;
  invoke(input: string): Promise<string>;
}

class Output {
  readonly promise: Promise<unknown>;
  #value: unknown;

  constructor(promise: Promise<unknown>) {
    this.promise = promise.then((value) => {
      this.#value = value;
      return value;
    });
  }

  static isInstance(value: unknown): boolean {
    return value instanceof Output;
  }

  /** A failure stops the whole run here, as without --continue-on-error, so no output is unknown. */
  get isKnown(): Promise<boolean> {
    return this.promise.then(() => true);
  }

  apply(use: (value: unknown) => unknown): Output {
    return new Output(this.promise.then(use));
  }

  toJSON(): unknown {
    return this.#value;
  }
}

function listPromises(value: unknown): readonly Promise<unknown>[] {
  if (value instanceof Output) return [value.promise];
  return typeof value === "object" && value !== null ? Object.values(value).flatMap(listPromises) : [];
}

export class Resource {
  readonly outputs: Promise<Values>;
  readonly urn: Output;

  constructor(type: string, name: string, inputs: Values, opts: ResourceOptions) {
    const dependencies = (opts.dependsOn ?? []).map(async (one) => (await one).outputs);
    const ready = Promise.all([...dependencies, ...listPromises(inputs)]);
    this.outputs = opts.parent.engine.register(ready.then(() => ({ type, name, inputs, opts })));
    this.urn = new Output(this.outputs.then(() => name));
  }
}

const OUTPUTS =
  "id latestVersion ami imageId instanceType userData userDataBase64 tags subnetId rootBlockDevice blockDeviceMappings";
for (const name of OUTPUTS.split(" ")) {
  Object.defineProperty(Resource.prototype, name, {
    get(this: Resource) {
      return new Output(this.outputs.then((outputs) => outputs[name]));
    },
  });
}

/** The errors that end the current run once it has registered everything. */
export const lateErrors: Error[] = [];

export function failPulumiRunAtExit(error: Error): void {
  lateErrors.push(error);
}

class ComponentResource {
  readonly engine: Engine;

  constructor(_type: string, _name: string, _inputs: Values, { parent }: ResourceOptions) {
    this.engine = parent.engine;
  }

  registerOutputs(): void {}
}

function defineResources(...types: readonly string[]): Values {
  const define = (type: string) =>
    class extends Resource {
      constructor(name: string, inputs: Values, opts: ResourceOptions) {
        super(type, name, inputs, opts);
      }
    };
  return Object.fromEntries(types.map((type) => [type, define(type)]));
}

export const pulumi = {
  ComponentResource,
  Output,
  RunError: Error,
  all: (inputs: readonly unknown[]) =>
    new Output(Promise.all(inputs.map((one) => (one instanceof Output ? one.promise : one)))),
  log: { info: async () => {}, warn: async () => {} },
  runtime: { isDryRun: () => false },
};

/** Stands for each of the provider's modules. */
export const aws = {
  ...defineResources("Instance", "NetworkInterface", "LaunchTemplate", "Group", "LifecycleHook", "Invocation"),
  ...defineResources("Secret", "SecretPolicy", "SecretVersion"),
  getInstances: async () => ({ ids: [] }),
  getInvocation: async ({ input }: { readonly input: string }, { parent }: ResourceOptions) => ({
    result: await parent.engine.invoke(input),
  }),
};

/** Stands for the component, of which only the function's plan matters here. */
export class ReconcileFunction {
  readonly function: Resource;

  constructor(name: string, args: { reconcile: { target: { controlPlanes: unknown[] } } }, opts: ResourceOptions) {
    this.function = new Resource("Function", name, { count: args.reconcile.target.controlPlanes.length }, opts);
  }
}
