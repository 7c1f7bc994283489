/** What STS checks before it exchanges a service account's token, against what the stack has created. moto checks nothing. */
import { createPublicKey, verify } from "node:crypto";
import { simulateSinglePolicy } from "../../support/model/iam-evaluator";
import type { CloudResource } from "../mock-cloud/cloud";

/** Returns why STS would reject the token, or undefined. */
export function findTokenProblem(resources: readonly CloudResource[], roleArn: string, token: string) {
  const find = (type: string, matches: (resource: CloudResource) => boolean) =>
    resources.find((resource) => resource.type.endsWith(`:${type}`) && matches(resource));
  const [header = "", payload = "", signature = ""] = token.split(".");
  const [{ kid }, { iss, aud, sub, exp }] = [header, payload].map((part) =>
    JSON.parse(String(Buffer.from(part, "base64url"))),
  );
  const provider = find("OpenIdConnectProvider", ({ inputs }) => inputs["url"] === iss);
  if (provider === undefined) return `IAM has no OIDC provider for ${iss}`;
  const audience = (provider.inputs["clientIdLists"] as string[]).find((id) => aud.includes(id));
  if (audience === undefined) return `the provider does not list the audience ${aud}`;

  const download = (url: string) => {
    const { host, pathname } = new URL(url);
    // SIMULATED: a distribution has the environment's issuer bucket as its origin, and signs its requests.
    const isCloudFront = host.endsWith(".cloudfront.net");
    const isOrigin = ({ inputs: { bucket } }: CloudResource) =>
      isCloudFront ? String(bucket).includes("-issuer-") : host.startsWith(`${bucket}.`);
    const file = find("BucketObjectv2", (object) => isOrigin(object) && pathname === `/${object.inputs["key"]}`);
    const policy = find("BucketPolicy", isOrigin);
    if (file === undefined || policy === undefined) return {};
    const signed = {
      "aws:PrincipalIsAWSService": "true",
      "aws:SourceArn": `arn:aws:cloudfront::${roleArn.split(":")[4]}:distribution/EDFDVBD6EXAMPLE`,
    };
    const decision = simulateSinglePolicy(JSON.parse(String(policy.inputs["policy"])), {
      principal: isCloudFront ? "cloudfront.amazonaws.com" : "*",
      action: "s3:GetObject",
      resource: `arn:aws:s3:::${file.inputs["bucket"]}${pathname}`,
      context: { "aws:SecureTransport": "true", ...(isCloudFront && signed) },
    });
    return decision === "allowed" ? JSON.parse(String(file.inputs["content"])) : {};
  };
  const { keys = [] } = download(download(`${iss}/.well-known/openid-configuration`).jwks_uri ?? iss);
  const key = keys.find((one: { kid: string }) => one.kid === kid);
  if (key === undefined) return `the issuer publishes no key ${kid}`;
  const signed = Buffer.from(`${header}.${payload}`);
  if (!verify("sha256", signed, createPublicKey({ key, format: "jwk" }), Buffer.from(signature, "base64url")))
    return "the signature is invalid";
  if (exp * 1000 < Date.now()) return "the token has expired";

  const role = find("Role", ({ outputs }) => outputs["arn"] === roleArn);
  if (role === undefined) return `IAM has no role ${roleArn}`;
  const issuer = iss.replace("https://", "");
  const decision = simulateSinglePolicy(JSON.parse(String(role.inputs["assumeRolePolicy"])), {
    principal: `${roleArn.split(":role/")[0]}:oidc-provider/${issuer}`,
    action: "sts:AssumeRoleWithWebIdentity",
    context: { [`${issuer}:aud`]: audience, [`${issuer}:sub`]: sub },
  });
  return decision === "allowed" ? undefined : `${roleArn} does not trust ${sub}`;
}
