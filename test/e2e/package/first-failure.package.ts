/** The sweep of a first `up` that fails, without the points of first-failure-quick.package.ts. */
import { expectEnd } from "./account";
import { describeFailuresInOutage, describeFirstFailures } from "./failure-points";
import { FailureSite } from "./failure-site";

const site = new FailureSite("first-failure");

describeFirstFailures(site, [
  "the network",
  "a NAT gateway",
  "the load balancer",
  "IAM",
  "the backups' function",
  "an instance",
  "the bastion",
  "an optional part",
  "a Helm release",
  "Ctrl-C",
]);
describeFailuresInOutage(site, ["the network", "an instance"]);

it("a first up whose workers can't launch fails with the cause, and the next one only warns", async () => {
  await site.restore("bootstrapped");
  site.fault = {};
  site.launchError = "You have requested more vCPU capacity than your current vCPU limit of 8 allows";
  try {
    expectEnd(await site.up(), 1, "Failed: Pulumi has succeeded", "quota of vCPUs", "vCPU limit of 8");
    site.clusterStart.finish();
    expectEnd(await site.up(), 0, "Warning: general-a has 0 of 1 instances", "quota of vCPUs");
  } finally {
    site.launchError = undefined;
  }
});
