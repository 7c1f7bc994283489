/** Gives each test a cloud of its own, in a folder that is deleted afterwards. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Cloud, type CloudResource } from "../../mock-cloud/cloud";

/** The folder, during a test. */
export function ownFolder(): () => string {
  let folder = "";
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "palisade-cloud-"));
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));
  return () => folder;
}

export function ownCloud(): () => Cloud {
  const folder = ownFolder();
  return () => new Cloud(join(folder(), "cloud"));
}

/** A resource with the given fields and defaults for the others. */
export function createCloudResource(given: Partial<CloudResource> & Pick<CloudResource, "type" | "id">): CloudResource {
  const inputs = given.inputs ?? {};
  return { region: "eu-central-1", urn: `urn:${given.id}`, outputs: inputs, ...given, inputs };
}
