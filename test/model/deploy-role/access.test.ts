import type { StackConfig } from "../../../config/schema/schema";
import { simulateDeployRoleRequest } from "../../support/model/deploy-role/decision";
import { prodConfig, stagingConfig } from "../../support/model/environments";
import type { SimulatedRequest } from "../../support/model/iam-evaluator";

const resource = ({ account }: StackConfig, service: string, name: string) =>
  `arn:aws:${service}:${account.region}:${account.id}:${name}`;

describe("a session", () => {
  const start = (name: string, context: SimulatedRequest["context"] = {}, config = stagingConfig) => {
    const of = resource(config, name.startsWith("instance/") ? "ec2" : "ssm", name);
    return simulateDeployRoleRequest({ action: "ssm:StartSession", resource: of, context }, config);
  };
  const tags = (environment: string, role: string) => ({
    "ssm:resourceTag/palisade:environment": environment,
    "ssm:resourceTag/palisade:role": role,
  });

  it("opens on the environment's own bastion, with its tunnel document", () => {
    expect(start("document/palisade-staging-tunnel")).toBe("allowed");
    expect(start("instance/i-0123", tags("staging", "bastion"))).toBe("allowed");
  });

  it("can't open a shell, or a session on another instance or environment", () => {
    expect(start("document/palisade-staging-shell")).toBe("not allowed");
    expect(start("document/SSM-SessionManagerRunShell")).toBe("not allowed");
    expect(start("document/palisade-prod-tunnel")).toBe("not allowed");
    expect(start("instance/i-0123")).toBe("not allowed");
    expect(start("instance/i-0123", tags("staging", "worker"))).toBe("not allowed");
    expect(start("instance/i-0123", tags("prod", "bastion"))).toBe("not allowed");
    // A session without a document would use the account's default one.
    const unchecked = { ...tags("staging", "bastion"), "ssm:SessionDocumentAccessCheck": "false" };
    expect(start("instance/i-0123", unchecked)).toBe("not allowed");
  });

  it("opens its data channel, and can only be ended by whoever opened it", () => {
    const of = resource(stagingConfig, "ssm", "session/pipeline-0123");
    expect(simulateDeployRoleRequest({ action: "ssmmessages:OpenDataChannel", resource: of }, stagingConfig)).toBe(
      "allowed",
    );
    const end = (owner: string) =>
      simulateDeployRoleRequest(
        {
          action: "ssm:TerminateSession",
          resource: of,
          context: { "aws:userid": "AROA0:pipeline", "ssm:resourceTag/aws:ssmmessages:session-id": owner },
        },
        stagingConfig,
      );
    expect(end("AROA0:pipeline")).toBe("allowed");
    expect(end("AROA0:other")).toBe("not allowed");
  });

  it("can't be opened without a bastion", () => {
    const { bastion: _, ...access } = prodConfig.access;
    const without = { ...prodConfig, access };
    expect(start("document/palisade-prod-tunnel", {}, without)).toBe("not allowed");
    expect(start("instance/i-0123", tags("prod", "bastion"), without)).toBe("not allowed");
  });
});

it("the consoles of the environment's instances can be read, and a record of the cluster created once", () => {
  const console = (role: string, environment = "staging") => ({
    action: "ec2:GetConsoleOutput",
    resource: resource(stagingConfig, "ec2", "instance/i-0123"),
    context: { "aws:ResourceTag/palisade:environment": environment, "aws:ResourceTag/palisade:role": role },
  });
  expect(simulateDeployRoleRequest(console("control-plane"), stagingConfig)).toBe("allowed");
  expect(simulateDeployRoleRequest(console("worker"), stagingConfig)).toBe("allowed");
  expect(simulateDeployRoleRequest(console("worker", "prod"), stagingConfig)).toBe("not allowed");
  const bucket = `arn:aws:s3:::palisade-staging-backups-${stagingConfig.account.id}-${stagingConfig.account.region}`;
  const make = (context: NonNullable<SimulatedRequest["context"]>, key = "cluster/x.json") =>
    simulateDeployRoleRequest({ action: "s3:PutObject", resource: `${bucket}/${key}`, context }, stagingConfig);
  expect(make({ "s3:if-none-match": "*" })).toBe("allowed");
  expect(make({})).toBe("not allowed");
  expect(make({ "s3:if-none-match": "*" }, "etcd/x")).toBe("not allowed");
});

it("names of secrets can be listed in the environment's region", () => {
  const list = (region: string) =>
    simulateDeployRoleRequest(
      { action: "secretsmanager:ListSecrets", resource: "*", context: { "aws:RequestedRegion": region } },
      stagingConfig,
    );
  expect(list(stagingConfig.account.region)).toBe("allowed");
  expect(list("us-east-1")).toBe("not allowed");
});
