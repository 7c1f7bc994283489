/** The CloudFront distribution that `bootstrap` creates, on moto. No distribution serves a request here. */
import { CloudFront } from "@aws-sdk/client-cloudfront";
import { checkOidcIssuer } from "../../cli/commands/doctor/issuer";
import { IssuerDistribution } from "../../cli/setup/issuer";
import { getIssuerBucketHost } from "../../model/token-issuer";
import { awsVariables, nest } from "../rigs/aws-api/aws-api";
import { type Moto, startMoto } from "../rigs/drills/moto";
import { loadTestEnvironment } from "../support/stack/test-environments";

const { config } = loadTestEnvironment("staging");
const saved = { ...process.env };
const posted: string[] = [];
let moto: Moto;
let denied: RegExp | undefined;

beforeAll(async () => {
  moto = await startMoto(config.account, undefined, ({ method, url, body }) => {
    if (denied?.test(`${method} ${url}`))
      return { status: 403, text: nest("ErrorResponse Error Code", "AccessDenied") };
    if (method === "POST") posted.push(String(body));
    return undefined;
  });
  Object.assign(process.env, awsVariables(moto.address));
});
beforeEach(() => {
  denied = undefined;
  posted.length = 0;
});
afterAll(() => {
  process.env = saved;
  moto?.stop();
});

async function bootstrap(environment: string, serviceAccountIssuer = "cloudfront") {
  const issuer = new IssuerDistribution({ ...config, environment, access: { ...config.access, serviceAccountIssuer } });
  const { first, last } = await issuer.plan();
  for (const { run } of [...first, ...last]) await run();
  return { url: issuer.url, steps: first.length + last.length };
}

it("creates one distribution that signs its requests to the bucket, also if the stack file wasn't saved", async () => {
  const { url } = await bootstrap("staging");
  expect(url).toMatch(/^https:\/\/\w+\.cloudfront\.net$/);
  expect(await bootstrap("staging")).toEqual({ url, steps: 0 });
  expect(await bootstrap("staging", url)).toEqual({ url, steps: 0 });
  const [control] =
    (await new CloudFront(moto.settings).listOriginAccessControls()).OriginAccessControlList?.Items ?? [];
  expect(control).toMatchObject({ SigningBehavior: "always", OriginAccessControlOriginType: "s3" });
  expect(posted).toHaveLength(2);
  expect(posted[1]).toContain(nest("OriginAccessControlId", String(control?.Id)));
  expect(posted[1]).toContain(nest("DomainName", getIssuerBucketHost(config)));
});

it("names the alternatives if CloudFront is denied, and continues afterwards", async () => {
  denied = /^POST .*distribution/;
  await expect(bootstrap("new")).rejects.toThrow(/AWS Support.*oidc-issuer\.md/);
  denied = undefined;
  await bootstrap("new");
  expect(posted).toHaveLength(2);
});

it("rejects the distribution of another environment", async () => {
  const { url } = await bootstrap("original");
  await expect(bootstrap("copy", url)).rejects.toThrow(/origin palisade-copy-issuer-.*write "cloudfront"/);
});

it("lets the first up start only with the distribution's URL in the stack file", async () => {
  const { url } = await bootstrap("staging");
  const check = (serviceAccountIssuer: string) =>
    checkOidcIssuer({ ...config, access: { ...config.access, serviceAccountIssuer } });
  expect(await check(url)).toEqual([{ status: "pass", message: url }]);
  expect(await check("cloudfront")).toEqual([{ status: "fail", message: expect.stringContaining("bootstrap") }]);
  denied = /./;
  expect(await check(url)).toEqual([
    { status: "warn", message: expect.stringMatching(/doctor.* as an administrator$/) },
  ]);
});

it.each(["https://oidc.example.com/prod", "https://d111111abcdef8.cloudfront.net"])(
  "doesn't depend on CloudFront's API with %s",
  async (url) => {
    denied = /./;
    expect(await bootstrap("prod", url)).toEqual({ url, steps: 0 });
  },
);
