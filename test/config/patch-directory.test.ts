import * as pulumi from "@pulumi/pulumi";
import { pulumiConfigSource } from "../../config/load";

test("the SDK's placeholder for the project's root is not taken for the folder of patch files", () => {
  expect(pulumi.getRootDirectory()).toBe("rootDirectory");
  expect(pulumiConfigSource().directory).toBeUndefined();
});
