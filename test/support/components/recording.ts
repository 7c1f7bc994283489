/** Records one component and finds its resources by type and logical name. */
import type { RecordedResource } from "../../../cli/offline/deployment";
import { type RecordedStack, type RecordingOptions, recordResources } from "../../../cli/offline/recorder";
import { unwrapSecrets } from "../../../cli/offline/secret-marks";
import type { PropertyMap } from "../../../model/state";

/** The resources that a program registered in an offline preview, with methods to look them up. */
export class ProgramRecording {
  readonly stack: RecordedStack;
  private readonly resources: readonly RecordedResource[];

  private constructor(stack: RecordedStack) {
    this.stack = stack;
    this.resources = stack.deployment.deployment.resources;
  }

  static async of(program: () => unknown, options: Partial<RecordingOptions> = {}): Promise<ProgramRecording> {
    return new ProgramRecording(await recordResources({ project: "palisade", stack: "test", ...options }, program));
  }

  /** Returns the resources of a type token, such as "aws:kms/key:Key". */
  all(type: string): readonly RecordedResource[] {
    return this.resources.filter((resource) => resource.type === type);
  }

  /** Returns the resource with this type and logical name. Throws if there is none. */
  one(type: string, name: string): RecordedResource {
    const found = this.all(type).find((resource) => resource.urn.endsWith(`::${name}`));
    if (found === undefined) {
      throw new Error(`no ${type} named ${name}; there are: ${this.names(type).join(", ") || "none"}`);
    }
    return found;
  }

  inputs(type: string, name: string): PropertyMap {
    return this.one(type, name).inputs;
  }

  /** Returns the logical names of all resources of a type. */
  names(type: string): readonly string[] {
    return this.all(type).map(({ urn }) => urn.slice(urn.lastIndexOf("::") + 2));
  }

  /** Returns a resource's inputs and outputs as the provider sees them, with secrets in plain text. */
  inClear(type: string, name: string): Pick<RecordedResource, "inputs" | "outputs"> {
    const { urn } = this.one(type, name);
    const found = this.stack.withSecrets.deployment.resources.find((resource) => resource.urn === urn);
    return {
      inputs: unwrapSecrets(found?.inputs ?? {}) as PropertyMap,
      outputs: unwrapSecrets(found?.outputs ?? {}) as PropertyMap,
    };
  }

  /** Returns the URNs of the resources of the given types that lack one of `tags` or a Name tag. */
  untagged(types: readonly string[], tags: Readonly<Record<string, string>>): readonly string[] {
    return this.resources
      .filter((resource) => types.includes(resource.type))
      .filter((resource) => {
        const found = resource.inputs["tags"] as Readonly<Record<string, string>> | undefined;
        return !found?.["Name"] || Object.entries(tags).some(([key, value]) => found[key] !== value);
      })
      .map((resource) => resource.urn);
  }

  /** Returns the URNs of the custom resources that are outside any component. */
  orphans(): readonly string[] {
    return this.resources
      .filter((resource) => resource.custom && (!resource.parent || resource.parent.includes("pulumi:pulumi:Stack::")))
      .map((resource) => resource.urn);
  }
}
