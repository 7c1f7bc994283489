/** Preloaded into the commands of a test. S3 Control puts the account's id before the host name: 123456789012.localhost. */
require("./stand-in-charts.cjs");
const dns = require("node:dns");

const { lookup } = dns;
dns.lookup = (host, ...rest) => {
  // moto makes up names in AWS's domains, such as that of a CloudFront distribution. No request may leave for them.
  if (/\.(?:amazonaws\.com|cloudfront\.net)$/.test(host))
    return process.nextTick(
      rest.at(-1),
      Object.assign(new Error(`getaddrinfo ENOTFOUND ${host}`), { code: "ENOTFOUND" }),
    );
  return lookup(host.endsWith(".localhost") ? "127.0.0.1" : host, ...rest);
};

// Mock providers start no Kubernetes API to wait for.
if (process.argv[2] === "cluster-access" && process.argv[3] === "wait") process.exit(0);
