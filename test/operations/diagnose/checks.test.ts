import { analyzeConsoleOutput } from "../../../operations/diagnose/console";
import { runDiagnosisChecks } from "../../../operations/diagnose/diagnose";
import { type DiagnosisFindings, findFirstFailedOrPendingResult } from "../../../operations/diagnose/finding";
import { ExpectedError } from "../../../operations/expected-error";

afterEach(() => jest.useRealTimers());

test("checks run at once, and one that hangs or throws is unknown", async () => {
  jest.useFakeTimers();
  const take = (seconds: number) => () =>
    new Promise<DiagnosisFindings>((resolve) =>
      setTimeout(resolve, seconds * 1000, [{ status: "pass", summary: "fine" }]),
    );
  const checks = {
    hangs: take(11),
    slow: take(9),
    second: take(9),
    throws: () => Promise.reject(new ExpectedError("no", { next: "retry" })),
    quotes: () => Promise.reject(new Error("first; second")),
  };
  const running = runDiagnosisChecks("dev", checks, 10);
  await jest.advanceTimersByTimeAsync(10_000);
  expect(await running).toEqual([
    { check: "hangs", status: "unknown", summary: "no result within 10 s" },
    { check: "slow", status: "pass", summary: "fine" },
    { check: "second", status: "pass", summary: "fine" },
    { check: "throws", status: "unknown", summary: "no", next: "retry" },
    { check: "quotes", status: "unknown", summary: "first; second" },
  ]);
});

test("the first problem is the first failure, also after something that is pending", () => {
  const results = (["warn", "unknown", "pending", "fail", "fail"] as const).map((status, index) => ({
    check: String(index),
    status,
    summary: "",
  }));
  expect([5, 3, 2].map((count) => findFirstFailedOrPendingResult(results.slice(0, count))?.check)).toEqual([
    "3",
    "2",
    undefined,
  ]);
});

describe("a console", () => {
  const pull = (error: string, second = 1): string =>
    `[ ${second}.0] [talos] retrying error: failed to pull image "registry.k8s.io/etcd:3.6.5": ${error}`;
  const KSPP = "[talos] overriding KSPP enforced parameter, this is not recommended; failed";
  const read = (...lines: readonly string[]) => analyzeConsoleOutput("i-0", lines.join("\r\n"));

  test.each([
    ["tls: failed to verify certificate: x509: certificate signed by unknown authority", "doesn't trust"],
    ["x509: certificate is valid for a.example, not b.example", "another name"],
    ["unexpected status from HEAD request: 403 Forbidden", "denies"],
    ["registry.k8s.io/etcd:3.6.5: not found", "lacks an image"],
    ["dial tcp 10.0.0.1:443: i/o timeout", "cannot reach"],
  ])("explains %s, once", (error, summary) => {
    const { cause, evidence } = read(pull(error), KSPP, pull(error, 22), "service[cri](Running): fine");
    expect(cause?.summary).toContain(summary);
    expect(evidence[0]?.lines).toEqual([pull(error, 22)]);
  });

  // Talos checks an image before it pulls, and these errors name no pull (internal/pkg/containers/image/verify).
  test.each([
    [
      "retrying error: rpc error: code = NotFound desc = image reference not found during resolution: ghcr.io/siderolabs/kubelet:v1.36.8: not found",
      "lacks an image",
    ],
    [
      "retrying error: rpc error: code = Internal desc = failed to resolve image reference: dial tcp 10.0.0.1:443: i/o timeout",
      "cannot reach",
    ],
    [
      "retrying error: rpc error: code = Internal desc = failed to convert verification rule to cosign check options: failed to unmarshal public key: unknown Public key PEM file type: CERTIFICATE",
      "signature",
    ],
    ["\timage verification failed: no valid signature found: bundle tag not found", "signature"],
    ["\tverification denied by matched rule (0001)", "talos.imageVerification denies"],
  ])("explains the check of an image that ends with %s", (line, summary) => {
    expect(read(`[ 1.0] [talos] ${line}`).cause?.summary).toContain(summary);
  });

  test("prefers a lasting cause to the pull that a repeated bootstrap has cancelled", () => {
    expect(read(pull("not found"), pull("context canceled")).cause?.summary).toContain("lacks an image");
    expect(read(pull("context canceled")).cause?.summary).toContain("slow");
  });

  test("shows a kubelet that keeps exiting, until it is healthy", () => {
    const lines = [
      "service[kubelet](Waiting): Error running Containerd(kubelet)",
      "service[kubelet](Running): Started",
    ];
    expect(read(...lines).cause?.summary).toContain("keeps exiting");
    expect(read(...lines, "service[kubelet](Running): Health check successful").cause).toBeUndefined();
  });

  test("has no cause in a pull that succeeded later, or in an earlier boot", () => {
    expect(read(pull("i/o timeout"), "service[etcd](Running): Started").cause).toBeUndefined();
    expect(read(pull("not found"), "[    0.000000] Linux version 6.18").cause).toBeUndefined();
  });

  test("shows errors and the end if the cause is unknown, without the warning of every boot", () => {
    const { evidence } = read("a", "volume failed", "b", "c", "d", KSPP, "e");
    expect(evidence[0]?.lines).toEqual(["volume failed", "c", "d", "e"]);
  });
});
