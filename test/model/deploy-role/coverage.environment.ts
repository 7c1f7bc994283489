/** The deploy role may do everything that the program's resources need, and nothing to other resources. */

import type { RecordedResource } from "../../../cli/offline/deployment";
import type { StackConfig } from "../../../config/schema/schema";
import { identifyAwsResource, listDeniedCreations } from "../../../model/deploy-role/creations";
import { omitOptionalReads } from "../../../model/deploy-role/optional-reads";
import {
  buildDeployRolePolicies,
  buildGrantsForAllAwsServices,
  type DeployRolePolicy,
} from "../../../model/deploy-role/policies";
import { collectRequiredActions, IAM_ACTIONS_BY_RESOURCE_TYPE } from "../../../model/deploy-role/type-actions";
import { parseIdentityPolicy } from "../../../model/iam/policy-statements";
import { listAuthorizedResourceTypes, matchesArnFormat } from "../../support/model/deploy-role/authorization-reference";
import { TEST_STATE_BACKEND } from "../../support/model/deploy-role/backend";
import {
  ENVIRONMENT_TAG_KEY,
  listRequestsForResource,
  type ResourceOperationRequest,
} from "../../support/model/deploy-role/requests";
import { simulateSinglePolicy } from "../../support/model/iam-evaluator";
import { getRedactedResources, TEST_ENVIRONMENT_NAMES } from "../../support/stack/recorded-environment";
import { loadTestEnvironment } from "../../support/stack/test-environments";

interface Recorded {
  readonly config: StackConfig;
  readonly resources: readonly RecordedResource[];
  readonly policies: readonly DeployRolePolicy[];
  readonly requests: readonly ResourceOperationRequest[];
}

const recorded: Record<string, Recorded> = {};

function of(name: string): Recorded {
  const found = recorded[name];
  if (found === undefined) throw new Error(`${name} is not recorded`);
  return found;
}

function allowed(policies: readonly DeployRolePolicy[], request: ResourceOperationRequest): boolean {
  return (
    simulateSinglePolicy({ Statement: policies.flatMap(({ document }) => document.Statement) }, request) === "allowed"
  );
}

beforeAll(async () => {
  for (const name of TEST_ENVIRONMENT_NAMES) {
    const { config } = loadTestEnvironment(name);
    const all = await getRedactedResources(name);
    const resources = all.filter(({ custom, type }) => custom && type.startsWith("aws:"));
    const types = new Set(resources.map(({ type }) => type));
    recorded[name] = {
      config,
      resources,
      policies: buildDeployRolePolicies(config, types, TEST_STATE_BACKEND),
      requests: resources.flatMap((resource) => listRequestsForResource(config, resource)),
    };
  }
});

describe.each(TEST_ENVIRONMENT_NAMES)("%s", (name) => {
  it("every resource's actions are allowed on what they touch", () => {
    const { policies, requests } = of(name);
    const refused = requests.filter((request) => !allowed(policies, request));
    expect(
      [
        ...new Set(refused.map((one) => `${one.of}: ${one.action} ${one.resource} ${JSON.stringify(one.context)}`)),
      ].slice(0, 60),
    ).toEqual([]);
    expect(requests.length).toBeGreaterThan(2500);
  });

  it("the check before a run rejects only creations that the evaluator denies, whichever policy the role lacks", () => {
    const { config, policies, resources } = of(name);
    const distinct = new Map(resources.map((one) => [JSON.stringify(identifyAwsResource(one.type, one.inputs)), one]));
    const listRejected = (attached: readonly DeployRolePolicy[]) => {
      const statements = parseIdentityPolicy({
        Statement: omitOptionalReads(attached.flatMap(({ document }) => document.Statement)),
      });
      return [...distinct.values()].filter(
        ({ type, inputs }) =>
          listDeniedCreations(config.account, statements, identifyAwsResource(type, inputs)).length > 0,
      );
    };
    expect(listRejected(policies).map(({ urn }) => urn)).toEqual([]);
    const rejected = policies.flatMap((missing) => {
      const rest = policies.filter((policy) => policy !== missing);
      return listRejected(rest).map((resource) => ({ resource, rest }));
    });
    const wronglyRejected = rejected.filter(({ resource, rest }) =>
      listRequestsForResource(config, resource)
        .filter(({ action }) => action === IAM_ACTIONS_BY_RESOURCE_TYPE[resource.type]?.create[0])
        .every((request) => allowed(rest, request)),
    );
    expect(wronglyRejected.map(({ resource }) => resource.urn)).toEqual([]);
    expect(rejected.length).toBeGreaterThan(50);
  });

  it("every action of a type is requested at least once", () => {
    const { requests, resources } = of(name);
    const asked = new Set(requests.map(({ of: what, action }) => `${what.split(" ")[0]} ${action}`));
    const missing = [...new Set(resources.map(({ type }) => type))].flatMap((type) =>
      [...collectRequiredActions([type])].filter((action) => !asked.has(`${type} ${action}`)),
    );
    // The S3 actions are needed only with `forceDestroy`, which no protected environment has.
    expect(missing).toEqual([
      "s3:ListBucketVersions",
      "s3:BypassGovernanceRetention",
      "s3:DeleteObject",
      "s3:DeleteObjectVersion",
      "s3:GetObjectLegalHold",
      "s3:PutObjectLegalHold",
    ]);
  });

  it("every request names resources as AWS writes them", () => {
    const { requests } = of(name);
    const wrong = requests.filter(
      ({ action, resource }) =>
        resource !== "*" &&
        !listAuthorizedResourceTypes(action).some(({ type }) =>
          matchesArnFormat(resource, action.split(":")[0] ?? "", type),
        ),
    );
    expect(wrong.map(({ action, resource }) => `${action} ${resource}`)).toEqual([]);
  });
});

/** The same requests for resources that aren't the environment's. Returns the actions that are allowed anyway. */
function openTo(
  name: string,
  change: (request: ResourceOperationRequest, config: StackConfig) => ResourceOperationRequest,
): readonly string[] {
  const { config, policies, requests } = of(name);
  const changed = requests.flatMap((request) => {
    const other = change(request, config);
    return JSON.stringify(other) === JSON.stringify(request) ? [] : [other];
  });
  expect(changed.length).toBeGreaterThan(1000);
  return [...new Set(changed.filter((request) => allowed(policies, request)).map(({ action }) => action))].sort();
}

function otherContext(
  { context }: ResourceOperationRequest,
  change: (value: string) => string,
): ResourceOperationRequest["context"] {
  return Object.fromEntries(
    Object.entries(context).map(([key, value]) => [key, typeof value === "string" ? change(value) : value.map(change)]),
  );
}

describe.each(TEST_ENVIRONMENT_NAMES)("%s is closed to", (name) => {
  it("another account", () => {
    const open = openTo(name, (request, { account }) => ({
      ...request,
      resource: request.resource.replace(`:${account.id}:`, ":121212121212:"),
      ...(request.resource.includes(`:${account.id}:`) && {
        context: { ...request.context, "aws:ResourceAccount": "121212121212" },
      }),
    }));
    expect(open).toEqual([]);
  });

  it("another region", () => {
    const open = openTo(name, (request, { account, ...config }) => {
      const regions = [account.region, ...account.backupRegions, "us-east-1"];
      const other = (value: string) => regions.reduce((text, region) => text.replace(region, "sa-east-1"), value);
      // Global services have one region for all calls.
      if (/^(?:iam|route53):/.test(request.action) || config.environment === "") return request;
      return { ...request, resource: other(request.resource), context: otherContext(request, other) };
    });
    expect(open).toEqual([]);
  });

  it.each(["other", "longer"])(
    "another environment's names and tags, except where AWS can't tell them apart: %s",
    (kind) => {
      const open = openTo(name, (request, { environment }) => {
        const foreign = kind === "other" ? "elsewhere" : `${environment}-2`;
        const names = (value: string) =>
          value
            .replaceAll(`palisade-${environment}`, `palisade-${foreign}`)
            .replaceAll(`/palisade/${environment}/`, `/palisade/${foreign}/`)
            .replace(new RegExp(`^${environment}$`), foreign)
            .replace(new RegExp(`^api\\.${environment}\\.`), `api.${foreign}.`);
        return { ...request, resource: names(request.resource), context: otherContext(request, names) };
      });
      expect(open).toEqual([]);
    },
  );
});

it.each(TEST_ENVIRONMENT_NAMES)("%s takes over nothing that carries another environment's tag", (name) => {
  const tag = { [`aws:ResourceTag/${ENVIRONMENT_TAG_KEY}`]: "elsewhere" };
  const { config } = of(name);
  const open = openTo(name, (request) => {
    // Everything else is recognised by its name.
    if (!/^(?:ec2|kms|elasticloadbalancing|autoscaling):/.test(request.action) || request.resource === "*")
      return request;
    const claimed = /Tag/.test(request.action) ? { [`aws:RequestTag/${ENVIRONMENT_TAG_KEY}`]: config.environment } : {};
    const { "ec2:CreateAction": _, "elasticloadbalancing:CreateAction": __, ...context } = request.context;
    const isAlias = request.resource.includes(":alias/");
    const keys = listAuthorizedResourceTypes(request.action).filter(({ keys: known }) =>
      known.includes("aws:ResourceTag"),
    );
    const makes =
      !(`aws:ResourceTag/${ENVIRONMENT_TAG_KEY}` in request.context) &&
      claimed[`aws:RequestTag/${ENVIRONMENT_TAG_KEY}`] === undefined;
    return isAlias || keys.length === 0 || makes
      ? request
      : { ...request, context: { ...context, ...claimed, ...tag } };
  });
  expect(open).toEqual([]);
});

/** What no policy can prevent. docs/reference/deploy-role.md has the reasons. */
const OPEN_IN_ACCOUNT = [
  // A VPC's defaults and root volumes are tagged after their creation, and the default network ACL is emptied before that.
  "ec2:CreateTags",
  "ec2:DeleteNetworkAclEntry",
  // What Lambda leaves behind has no tag either.
  "ec2:DeleteNetworkInterface",
  // A key is tagged during its creation, when it has no tag yet.
  "kms:TagResource",
  // Route 53 can limit neither by name nor by tag.
  "route53:AssociateVPCWithHostedZone",
  "route53:ChangeResourceRecordSets",
  "route53:ChangeTagsForResource",
  "route53:DeleteHostedZone",
  "route53:DisassociateVPCFromHostedZone",
  "route53:GetDNSSEC",
  "route53:GetHostedZone",
  "route53:ListResourceRecordSets",
  "route53:ListTagsForResource",
  "route53:UpdateHostedZoneComment",
];

it.each(TEST_ENVIRONMENT_NAMES)("%s can change untagged resources in only a few ways", (name) => {
  const { policies, requests } = of(name);
  const open = requests.flatMap((request) => {
    const service = request.action.split(":")[0] ?? "";
    // AWS chooses these names and numbers, so only a tag could say who owns them.
    const byId = /^arn:[^:]+:(?:ec2:[^:]*:\d+:|kms:[^:]*:\d+:key\/|route53:::hostedzone)/.test(request.resource);
    if (
      !byId ||
      (service === "ec2" &&
        !(`aws:ResourceTag/${ENVIRONMENT_TAG_KEY}` in request.context) &&
        !request.action.includes("Tags"))
    )
      return [];
    const context = Object.fromEntries(
      Object.entries(request.context).filter(
        ([key]) => !key.startsWith("aws:ResourceTag/") && key !== "ec2:CreateAction",
      ),
    );
    const judged = { ...request, context };
    return allowed(policies, judged) ? [request.action] : [];
  });
  expect([...new Set(open)].sort()).toEqual(OPEN_IN_ACCOUNT);
});

describe("the tables", () => {
  it("no statement allows an action that no type uses", () => {
    const used = collectRequiredActions(Object.keys(IAM_ACTIONS_BY_RESOURCE_TYPE));
    const grants = TEST_ENVIRONMENT_NAMES.flatMap((name) => buildGrantsForAllAwsServices(of(name).config));
    const idle = grants
      .filter(({ effect }) => effect !== "Deny")
      .flatMap(({ actions }) => actions.filter((action) => !used.has(action)));
    expect([...new Set(idle)]).toEqual([]);
  });
});
