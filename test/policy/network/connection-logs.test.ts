import { connectionLogs } from "../../../policy/network/people-access";
import { failed, NOT_APPLICABLE, PASS, resource, told, UNKNOWN, undecided } from "../../support/policy/fixture";

describe("connection-logs of a Client VPN", () => {
  const vpn = (connectionLogOptions: unknown) =>
    told(connectionLogs, resource("aws:ec2clientvpn/endpoint:Endpoint", "vpn", { connectionLogOptions }));

  test("pass with a log group", () => {
    expect(vpn({ enabled: true, cloudwatchLogGroup: "/vpn" })).toEqual(PASS);
    expect(vpn({ enabled: true, cloudwatchLogGroup: UNKNOWN })).toEqual(PASS);
  });

  test.each([undefined, { enabled: false, cloudwatchLogGroup: "/vpn" }, { enabled: true }])(
    "fail for %j",
    (options) => {
      expect(vpn(options)).toEqual(failed("vpn: connectionLogOptions must be enabled and name a log group"));
    },
  );

  test("cannot be judged if they are not known", () => {
    expect(vpn({ enabled: UNKNOWN })).toEqual(undecided("vpn: connectionLogOptions.enabled is not known"));
  });
});

describe("connection-logs of Session Manager", () => {
  const session = (content: unknown, documentType = "Session") =>
    told(connectionLogs, resource("aws:ssm/document:Document", "shell", { documentType, content }));
  const shell = (inputs: object) => JSON.stringify({ sessionType: "Standard_Stream", inputs });

  test("pass if input is logged to a log group or bucket", () => {
    expect(session(shell({ cloudWatchLogGroupName: "/sessions", s3BucketName: "" }))).toEqual(PASS);
    expect(session(shell({ s3BucketName: "sessions" }))).toEqual(PASS);
    expect(session("sessionType: Standard_Stream\ninputs:\n  s3BucketName: sessions\n")).toEqual(PASS);
  });

  test("pass for a forwarded port, which has no input to log", () => {
    expect(session(JSON.stringify({ sessionType: "Port" }))).toEqual(PASS);
  });

  test("fail without logging", () => {
    const finding = failed("shell: content must name a log group or bucket for what is typed");
    expect(session(shell({ cloudWatchLogGroupName: "", s3BucketName: "" }))).toEqual(finding);
    expect(session(shell({}))).toEqual(finding);
  });

  test("cannot be judged if the document is not known or not readable", () => {
    expect(session(UNKNOWN)).toEqual(undecided("shell: content is not known"));
    expect(session("{")).toEqual(undecided("shell: content cannot be read as YAML"));
  });

  test("ignore other documents", () => {
    expect(session(shell({}), "Command")).toEqual(NOT_APPLICABLE);
  });
});
