/**
 * Answers the program's own calls of KMS from the cloud in the folder that the argument names. It is a process of its own, because a test may block while
 * the engine runs.
 */
import { AwsApi, reject } from "../aws-api/aws-api";
import { Cloud } from "./cloud";
import { endWithParent } from "./parent-watch";

async function serve(folder: string): Promise<void> {
  let cached: { readonly cloud: Cloud; readonly until: number } | undefined;
  const api = await AwsApi.start({
    "kms:DescribeKey": ({ body }) => {
      // The program asks for all keys at once.
      if (cached === undefined || Date.now() > cached.until)
        cached = { cloud: new Cloud(folder), until: Date.now() + 500 };
      const { KeyId } = JSON.parse(String(body)) as { readonly KeyId: string };
      const key = cached.cloud.resources.find(({ type, id }) => type === "aws:kms/key:Key" && id === KeyId);
      if (key === undefined) return reject(400, "NotFoundException");
      return { KeyMetadata: { KeyId, KeyState: key.outputs["keyState"] ?? "Enabled" } };
    },
  });
  process.stdout.write(api.url);
}

endWithParent();
void serve(process.argv[2] ?? "");
