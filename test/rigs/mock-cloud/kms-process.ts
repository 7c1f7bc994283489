/**
 * Answers the program's own calls of KMS from the cloud in the folder that the argument names. It is a process of its
 * own, because a test may block while the engine runs.
 */
import { AwsApi, reject } from "../aws-api/aws-api";
import { Cloud } from "./cloud";
import { describeKey } from "./kms";
import { endWithParent } from "./parent-watch";

async function serve(folder: string): Promise<void> {
  let cached: { readonly cloud: Cloud; readonly until: number } | undefined;
  const api = await AwsApi.start({
    "kms:DescribeKey": ({ body }) => {
      // The program asks for all keys at once.
      if (cached === undefined || Date.now() > cached.until)
        cached = { cloud: new Cloud(folder), until: Date.now() + 500 };
      return describeKey(cached.cloud, String(body)) ?? reject(400, "NotFoundException");
    },
  });
  process.stdout.write(api.url);
}

endWithParent();
void serve(process.argv[2] ?? "");
