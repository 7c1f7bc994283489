/**
 * The `doctor` checks that look up the certificates, IAM identities, trails, buckets, KMS keys and registries which the
 * stack file names.
 */
import { ACM } from "@aws-sdk/client-acm";
import { CloudTrail } from "@aws-sdk/client-cloudtrail";
import { EC2 } from "@aws-sdk/client-ec2";
import { ECR, paginateDescribeRepositories } from "@aws-sdk/client-ecr";
import { IAM, paginateListRoles, paginateListUsers } from "@aws-sdk/client-iam";
import { KMS } from "@aws-sdk/client-kms";
import { S3 } from "@aws-sdk/client-s3";
import { listEcrSources } from "../../../config/schema/ecr";
import { nameCopyBucket } from "../../../model/backups/second-account";
import { ignoreMissing, isFailure } from "../../../operations/aws-error";
import { spellCommand, spellDocs } from "../../../policy/spelling";
import { matchesStars } from "../../../policy/stack/wildcard";
import { collect, connect } from "../../lib/aws/client";
import { compareLists, findListProblem, KEEPS_NEWER } from "../up/revocation-list";
import { findBucket } from "./account";
import { type Lookup, type Results, report } from "./result";

const EXPIRY_WARNING_DAYS = 30;
const MILLISECONDS_PER_DAY = 86_400_000;

/**
 * Returns an error handler that turns a denied lookup into a warning with `advice`. Other accounts usually deny such
 * lookups, and an "unknown" result would keep a correct stack file from being reported as ready.
 */
export function tolerateDenial(advice: string): (error: unknown) => Results {
  return (error) => {
    if (!isFailure(error, "denied")) throw error;
    return report("warn", `not checked, because AWS denied the lookup; ${advice}`);
  };
}

/** Warns that an AWS account ID can't be verified, because AWS doesn't disclose whether an account exists. */
export const checkAccount: Lookup = async (id) =>
  report("warn", `not checked, because AWS does not tell whether an account exists; confirm ${id} with its owner`);

/** Checks that an ACM certificate of the Client VPN exists and is valid, and warns if it expires soon. */
export const checkCertificate: Lookup = async (CertificateArn, { config, key }) => {
  const found = await connect(ACM, config.account).describeCertificate({ CertificateArn }).catch(ignoreMissing);
  if (found?.Certificate === undefined)
    return report("fail", `${CertificateArn} does not exist; aws acm list-certificates prints the account's`);
  const { Status, NotAfter, DomainName } = found.Certificate;
  const days = ((NotAfter?.getTime() ?? Number.POSITIVE_INFINITY) - Date.now()) / MILLISECONDS_PER_DAY;
  if (Status !== "ISSUED" || days < 0)
    return report("fail", `the certificate is ${days < 0 ? "EXPIRED" : Status}; import or request a valid one`);
  if (key.endsWith("serverCertificateArn") && !DomainName)
    return report("fail", "the certificate has no domain name, which Client VPN needs; import one that has");
  const until = `the certificate is valid until ${NotAfter?.toISOString().slice(0, 10)}`;
  return days < EXPIRY_WARNING_DAYS ? report("warn", `${until}; renew it`) : report("pass", until);
};

/** Checks the Client VPN's certificate revocation list, and compares it with the list that the VPN endpoint has. */
export const checkRevocationList: Lookup = async (pem, { config }) => {
  const problem = findListProblem(pem);
  if (problem?.status === "fail") return [problem];
  const states = (await compareLists(connect(EC2, config.account), config, pem)).map(({ state }) => state);
  if (states.includes("outdated"))
    return report("warn", `the endpoint does not have this list; run ${spellCommand("up", config.environment)}`);
  if (states.includes("newer")) return report("warn", KEEPS_NEWER);
  if (problem) return [problem];
  return report("pass", states.length > 0 ? "the endpoint has this list" : "up imports the list");
};

export const checkSamlProvider: Lookup = async (SAMLProviderArn, { config }) =>
  (await connect(IAM, config.account).getSAMLProvider({ SAMLProviderArn }).catch(ignoreMissing))
    ? report("pass", "the SAML provider exists")
    : report("fail", `${SAMLProviderArn} does not exist; aws iam list-saml-providers prints the account's`);

/**
 * Checks that an ARN pattern matches an IAM user or role of the account. No match is only a warning, because the trust
 * policy has the pattern in a condition, where IAM accepts any text.
 */
export const checkPrincipal: Lookup = async (pattern, { config }) => {
  const iam = { client: connect(IAM, config.account) };
  const arns = pattern.includes(":user/")
    ? await collect(paginateListUsers(iam, {}), ({ Users }) => Users?.map(({ Arn = "" }) => Arn))
    : await collect(paginateListRoles(iam, {}), ({ Roles }) => Roles?.map(({ Arn = "" }) => Arn));
  const [first, ...more] = arns.filter((arn) => matchesStars(pattern, arn));
  if (first !== undefined)
    return report("pass", `matches ${first}${more.length > 0 ? ` and ${more.length} more` : ""}`);
  const nameWithAnyPath = `*/${pattern.split("/").at(-1)}`.toLowerCase();
  const namesake = arns.find((arn) => matchesStars(nameWithAnyPath, arn.toLowerCase()));
  const fix = namesake === undefined ? "correct it, or create the role or user" : `did you mean ${namesake}?`;
  return report("warn", `${pattern} matches nobody in the account; ${fix}`);
};

/** Checks that an existing CloudTrail trail covers the account and region, and that it is logging. */
export const checkTrail: Lookup = async (arn, { config: { account } }) => {
  const cloudTrail = connect(CloudTrail, account);
  // Shadow trails are included, because other regions see a multi-region trail, and member accounts see their
  // organization's trail, only as a shadow trail.
  const { trailList = [] } = await cloudTrail.describeTrails({ includeShadowTrails: true });
  const arns = trailList.map(({ TrailARN }) => TrailARN);
  if (!arns.includes(arn)) {
    const fix = arns.length === 0 ? "set logs.trail.mode to own" : `use ${arns.join(" or ")}`;
    return report("fail", `${arn} does not record the account in ${account.region}; ${fix}`);
  }
  return (await cloudTrail.getTrailStatus({ Name: arn })).IsLogging
    ? report("pass", "the trail records the account")
    : report("warn", "the trail is stopped; ask its owner to run aws cloudtrail start-logging");
};

/** Checks that a bucket of `network.workloadBuckets` exists, and that it is in the environment's region. */
export const checkBucket: Lookup = (Bucket, { config: { account } }) =>
  connect(S3, account)
    .getBucketLocation({ Bucket })
    .catch(ignoreMissing)
    .then(
      (found) => {
        if (found === undefined)
          return report("warn", `${Bucket} does not exist; correct the name, unless your program creates it`);
        // S3 reports an empty location for us-east-1, and may report "EU" for eu-west-1.
        const region = (found.LocationConstraint || "us-east-1").replace(/^EU$/, "eu-west-1");
        return region === account.region
          ? report("pass", `${Bucket} exists`)
          : report("warn", `${Bucket} is in ${region}, where the VPC's endpoint does not lead; remove the entry`);
      },
      tolerateDenial(`confirm the name and the region of ${Bucket} with its owner`),
    );

/** Checks that the second account for backups has its bucket, and that its KMS key is enabled. */
export const checkSecondAccount: Lookup = async (KeyId, { config }) => {
  const [, , , region = "", id = ""] = KeyId.split(":");
  const deploy = `deploy the template there, and use its output KeyArn (${spellDocs("docs/guides/backups.md")})`;
  const bucket = nameCopyBucket(config, id, region);
  if ((await findBucket(bucket, region)).length === 0)
    return report("fail", `account ${id} has no bucket ${bucket}; ${deploy}`);
  return connect(KMS, { region })
    .describeKey({ KeyId })
    .catch(ignoreMissing)
    .then(
      (found) =>
        found?.KeyMetadata?.Enabled
          ? report("pass", `the key and ${bucket} exist`)
          : report("fail", `account ${id} has no such enabled key; ${deploy}`),
      tolerateDenial(`after the next backup, run ${spellCommand("backups", config.environment, "--second-account")}`),
    );
};

/** Checks that an ECR entry of `applications.images` matches at least one repository. Other registries are skipped. */
export const checkRepositories: Lookup = async (source, { config }) => {
  const [ecr] = listEcrSources([source], config.registryMirrors);
  if (ecr === undefined) return [];
  const pages = paginateDescribeRepositories({ client: connect(ECR, ecr) }, { registryId: ecr.account });
  const checked = collect(pages, ({ repositories }) => repositories).then((repositories) =>
    repositories.some(({ repositoryName }) => repositoryName?.startsWith(ecr.prefix))
      ? report("pass", `${source} has repositories`)
      : report("warn", `${source} has no repository; correct it, unless the repositories are created later`),
  );
  return ecr.account === config.account.id
    ? checked
    : checked.catch(tolerateDenial(`confirm ${source} with its owner`));
};
