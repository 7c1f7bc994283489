import * as aws from "@pulumi/aws";
import { SegmentedNetwork, TalosSecrets } from "palisade/components";

const accountId = "111122223333";
const region = "eu-central-1";

export = async () => {
  const provider = new aws.Provider("aws", { region, allowedAccountIds: [accountId] });
  const network = new SegmentedNetwork(
    "network",
    {
      name: "shop-dev",
      accountId,
      region,
      zones: [`${region}a`, `${region}b`],
      vpcCidr: "10.20.0.0/16",
      tags: { owner: "platform", "cost-center": "4711", "data-class": "internal" },
    },
    { providers: [provider] },
  );
  const secrets = new TalosSecrets("secrets", { protect: true });

  // Create your own nodes here, and build their machine configurations from secrets.bundle.
  return {
    vpcId: network.vpcId,
    subnetIds: network.subnetIds,
    securityGroupIds: network.securityGroupIds,
    talosCaCertificate: secrets.bundle.certs.os.crt,
  };
};
