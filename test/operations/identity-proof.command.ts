/** The client's proof and the issuer, with a mock of STS between them that verifies signatures as STS does. */
import { createHash, createHmac } from "node:crypto";
import { STS } from "@aws-sdk/client-sts";
import { createClient } from "../../operations/aws-client";
import { createIdentityProof, verifyIdentityProof } from "../../operations/certificates/identity-proof";
import { buildIdentityProofTextToSign, issueClientCertificate } from "../../operations/certificates/issue";
import { createCaSigner, generateClientKeyPair } from "../../pki/client-certificate";
import { extractCaPublicData } from "../../pki/issuer";
import { AwsApi, type Call, nest, reject } from "../rigs/aws-api/aws-api";
import { getCachedSecretsBundle } from "../support/pki/shared-bundle";

const region = "eu-central-1";
const rolePrefix = "arn:aws:sts::111122223333:assumed-role/palisade-prod-talos-";
const CALLERS: Readonly<Record<string, string>> = {
  ALICE: "arn:aws:iam::111122223333:user/alice",
  SESSION: `${rolePrefix}reader/alice`,
};
const secretAccessKey = crypto.randomUUID();
const { publicKey } = generateClientKeyPair();
let aws: AwsApi;

/** Returns the caller's ARN if the request has a valid Signature Version 4. It doesn't use the SDK's signer. */
function identify({ headers, body }: Call): string | undefined {
  const [, keyId = "", scope = "", names = "", signature] =
    /Credential=(\w+)\/(\S+), SignedHeaders=(\S+), Signature=(\w+)/.exec(headers.authorization ?? "") ?? [];
  const hash = (data: string | Buffer): string => createHash("sha256").update(data).digest("hex");
  const received: Call["headers"] = { ...headers, host: `sts.${region}.amazonaws.com` };
  const lines = names.split(";").map((name) => `${name}:${received[name]}`);
  const request = ["POST", "/", "", ...lines, "", names, hash(body)].join("\n");
  const signed = ["AWS4-HMAC-SHA256", headers["x-amz-date"], scope, hash(request)].join("\n");
  const expected = [...scope.split("/"), signed].reduce<Buffer>(
    (key, part) => createHmac("sha256", key).update(part).digest(),
    Buffer.from(`AWS4${secretAccessKey}`),
  );
  return expected.toString("hex") === signature ? CALLERS[keyId] : undefined;
}

/** Requests a certificate for `publicKey` in prod, with proofs that were signed for `purpose`. */
async function requestCertificate(purpose: string) {
  const [person, session] = await Promise.all(
    Object.keys(CALLERS).map((accessKeyId) => {
      const expiration = new Date(Date.now() + 3_600_000);
      const credentials = { accessKeyId, secretAccessKey, sessionToken: "token", expiration };
      return createIdentityProof(createClient(STS, { region, credentials }), purpose);
    }),
  );
  const bundle = await getCachedSecretsBundle();
  return await issueClientCertificate(
    { role: "reader", hours: 1, publicKey, person, session },
    {
      rolePrefix,
      signer: await createCaSigner(bundle.certs.os),
      authorities: extractCaPublicData(bundle),
      kubectlRoles: [],
      readBundle: async () => bundle,
      provenBy: (proof, expected) => verifyIdentityProof(proof, expected, region),
      log: () => {},
    },
  );
}

beforeAll(async () => {
  aws = await AwsApi.start({
    "sts:GetCallerIdentity": (call) => {
      const arn = identify(call);
      return arn === undefined ? reject(403, "SignatureDoesNotMatch") : nest("GetCallerIdentityResult Arn", arn);
    },
  });
  Object.assign(process.env, aws.variables);
});
afterAll(() => aws.stop());

it("issues a certificate for the key and the environment that the proofs were signed for", async () => {
  expect((await requestCertificate(buildIdentityProofTextToSign(rolePrefix, publicKey))).crt).toContain(
    "BEGIN CERTIFICATE",
  );
});

it.each([
  ["key", buildIdentityProofTextToSign(rolePrefix, generateClientKeyPair().publicKey)],
  ["environment", buildIdentityProofTextToSign(rolePrefix.replace("prod", "staging"), publicKey)],
])("rejects proofs that were signed for another %s", async (_, purpose) => {
  await expect(requestCertificate(purpose)).rejects.toThrow("STS did not confirm the caller's identity");
});
