/** The AWS SDK against a loopback CloudWatch. */
import { requireUpToDateDeployRole } from "../../cli/commands/up/deploy-role-check";
import { AwsApi, reject } from "../rigs/aws-api/aws-api";

const plan = {
  account: { id: "111122223333", region: "eu-central-1", zones: [] },
  environment: "staging",
  prefix: "palisade-staging",
};
const credentials = { accessKeyId: "test", secretAccessKey: "test", sessionToken: "test", expiration: new Date(8e15) };

/** The errors of the next calls. Later calls succeed. */
let errors: string[];
let calls: number;
let server: AwsApi;

beforeAll(async () => {
  server = await AwsApi.start({
    "monitoring:GetDashboard": () => {
      const error = errors[calls++];
      return error === undefined ? {} : reject(error === "AccessDenied" ? 403 : 404, error);
    },
  });
  process.env["AWS_ENDPOINT_URL"] = server.url;
  process.env["AWS_EC2_METADATA_DISABLED"] = "true";
});
afterAll(async () => {
  delete process.env["AWS_ENDPOINT_URL"];
  await server.stop();
});

test("a role without the dashboard's permissions is sent to bootstrap", async () => {
  [errors, calls] = [["AccessDenied"], 0];
  await expect(requireUpToDateDeployRole(plan, credentials, 0)).rejects.toThrow(
    /^nothing was changed: .*cloudwatch:GetDashboard for palisade-staging.*bootstrap.* staging as an administrator$/,
  );
});

test.each([
  ["the dashboard exists", []],
  ["it doesn't exist yet", ["ResourceNotFound"]],
  ["IAM takes a moment after bootstrap", ["AccessDenied"]],
])("up continues if %s", async (_, given) => {
  [errors, calls] = [given, 0];
  await requireUpToDateDeployRole(plan, credentials, 5);
  expect(calls).toBe(given[0] === "AccessDenied" ? 2 : 1);
});
