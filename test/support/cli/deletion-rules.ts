/** Rejects the deletions that AWS rejects and moto accepts. iam-simulate applies the bucket policies to an administrator. */
import { CloudFront } from "@aws-sdk/client-cloudfront";
import { IAM } from "@aws-sdk/client-iam";
import { S3 } from "@aws-sdk/client-s3";
import { nest } from "../../rigs/aws-api/aws-api";
import { type AwsCall, askMoto, type Moto, type Reply } from "../../rigs/drills/moto";
import { simulatePolicySet } from "../model/iam-evaluator";

export class DeletionRules {
  /** S3 may fail to delete some objects of a request, and may return fewer versions than were asked for. */
  objectsPerRequest = 1000;
  versionsPerPage = 1000;
  readonly #settings: Moto["settings"];
  readonly #administrator: string;
  /** By bucket. moto would apply their denial of plain HTTP to the tests' requests. */
  readonly #policies = new Map<string, string>();
  /** By origin. moto forgets an origin's access control. */
  readonly #accessControls = new Map<string, string>();

  constructor(settings: Moto["settings"], administrator: string) {
    this.#settings = settings;
    this.#administrator = administrator;
  }

  listStatementIds(bucket: string): readonly string[] {
    return this.#policies.get(bucket)?.match(/(?<="Sid":")[^"]+/g) ?? [];
  }

  /** Returns undefined for a call that goes to moto. */
  async answer(call: AwsCall): Promise<Reply | undefined> {
    if (call.action.startsWith("s3:")) return await this.#answerS3(call);
    if (call.action.startsWith("cloudfront:")) return await this.#answerCloudFront(call);
    return /^iam:(?:ListEntitiesForPolicy|DeletePolicy)$/.test(call.action) ? await this.#answerIam(call) : undefined;
  }

  async #answerS3(call: AwsCall): Promise<Reply | undefined> {
    const { method, url, body } = call;
    const { pathname, searchParams } = new URL(url, this.#settings.endpoint);
    const [, Bucket = "", key] = pathname.split("/");
    if (searchParams.has("policy")) {
      if (method === "PUT") this.#policies.set(Bucket, String(body));
      if (method === "DELETE") this.#policies.delete(Bucket);
      const text = method === "GET" ? this.#policies.get(Bucket) : "";
      return text === undefined ? undefined : { text };
    }
    if (searchParams.has("versions"))
      return await askMoto(this.#settings, { ...call, url: `${url}&max-keys=${this.versionsPerPage}` });
    if (method === "DELETE" && !key && !this.#isAllowed(Bucket, "s3:DeleteBucket"))
      return { status: 403, text: nest("Error Code", "AccessDenied") };
    if (!searchParams.has("delete")) return undefined;
    const s3 = new S3({ ...this.#settings, forcePathStyle: true });
    const errors: string[] = [];
    for (const [index, object] of (String(body).match(/<Object>.*?<\/Object>/g) ?? []).entries()) {
      const [Key, VersionId] = ["Key", "VersionId"].map((name) => new RegExp(`<${name}>([^<]+)`).exec(object)?.[1]);
      const action = VersionId === undefined ? "s3:DeleteObject" : "s3:DeleteObjectVersion";
      if (!this.#isAllowed(Bucket, action, `/${Key}`)) errors.push(nest("Error Code", "AccessDenied"));
      else if (index >= this.objectsPerRequest) errors.push(nest("Error Code", "InternalError"));
      else await s3.deleteObject({ Bucket, Key, VersionId });
    }
    return { text: nest("DeleteResult", errors.join("")) };
  }

  #isAllowed(bucket: string, action: string, path = ""): boolean {
    const [principal, policy] = [this.#administrator, this.#policies.get(bucket)];
    const context = { "aws:PrincipalArn": principal, "aws:SecureTransport": "true" };
    const accountId = principal.split(":")[4] ?? "";
    const decision = simulatePolicySet(
      { principal, action, resource: `arn:aws:s3:::${bucket}${path}`, accountId, context },
      {
        identity: { Statement: [{ Effect: "Allow", Action: "*", Resource: "*" }] },
        resource: policy && JSON.parse(policy),
      },
    );
    return decision === "allowed";
  }

  async #answerCloudFront(call: AwsCall): Promise<Reply | undefined> {
    const { method, url, headers, body } = call;
    const [, origin, control] =
      /(<DomainName>.*?<\/DomainName>).*(<OriginAccessControlId>.*?<\/OriginAccessControlId>)/.exec(String(body)) ?? [];
    if (origin !== undefined && control !== undefined) this.#accessControls.set(origin, control);
    if (method === "GET" && /\/distribution\/?(?:\?|$)/.test(url)) {
      const { text } = await askMoto(this.#settings, call);
      return {
        text: text.replace(/<DomainName>.*?<\/DomainName>/g, (name) => name + (this.#accessControls.get(name) ?? "")),
      };
    }
    const [kind, Id] = url.split("/").slice(-2);
    if (method !== "DELETE" || kind !== "distribution") return undefined;
    const { Distribution, ETag } = await new CloudFront(this.#settings).getDistribution({ Id });
    if (Distribution?.DistributionConfig?.Enabled) return buildConflict("DistributionNotDisabled");
    return headers["if-match"] === ETag ? undefined : buildConflict("PreconditionFailed");
  }

  /** moto doesn't count a permissions boundary as a use of its policy, and deletes a policy that is in use. */
  async #answerIam(call: AwsCall): Promise<Reply | undefined> {
    const iam = new IAM(this.#settings);
    const PolicyArn = new URLSearchParams(String(call.body)).get("PolicyArn") ?? "";
    const { Roles = [] } = await iam.listRoles({});
    const roles = await Promise.all(Roles.map(async ({ RoleName }) => (await iam.getRole({ RoleName })).Role ?? []));
    const { PolicyRoles = [] } = await iam.listEntitiesForPolicy({ PolicyArn });
    const users = [
      ...PolicyRoles,
      ...roles.flat().filter((role) => role.PermissionsBoundary?.PermissionsBoundaryArn === PolicyArn),
    ];
    if (call.action === "iam:DeletePolicy") {
      const { Versions = [] } = await iam.listPolicyVersions({ PolicyArn });
      return users.length > 0 || Versions.length > 1 ? buildConflict("DeleteConflict") : undefined;
    }
    const members = users.map(({ RoleName = "" }) => nest("member RoleName", RoleName)).join("");
    return { text: nest("ListEntitiesForPolicyResponse ListEntitiesForPolicyResult PolicyRoles", members) };
  }
}

function buildConflict(code: string): Reply {
  return { status: 409, text: nest("ErrorResponse Error Code", code) };
}
