/** A stack that the real AWS, TLS and random providers can create, update and destroy on moto. */
import { CreateTransitGatewayCommand, EC2Client } from "@aws-sdk/client-ec2";
import { validateAndPlanEnvironment } from "../../../cli/lib/environment";
import type { StackFile } from "../../../config/read/stack-file";
import type { Moto, Observer } from "../../rigs/drills/moto";
import { startAwsEmulator } from "../../rigs/providers/aws-emulator";
import { type OnEngine, onEngine } from "../engine/engine-run";
import { changeSections, describeGateways, EVERY_FEATURE, TEAM_RESOURCES } from "./every-feature";

export interface MotoStack extends OnEngine {
  readonly moto: Moto;
}

/** The caller stops `moto` and calls `removeStacks`. */
export async function createMotoStack(observe?: Observer, base: StackFile = EVERY_FEATURE): Promise<MotoStack> {
  const moto = await startAwsEmulator(validateAndPlanEnvironment(base).plan.account, observe);
  try {
    const { TransitGateway } = await new EC2Client(moto.settings).send(new CreateTransitGatewayCommand({}));
    const stackFile = changeSections(base, {
      // moto has no Client VPN.
      access: { clientVpn: undefined, transitGatewayId: TransitGateway?.TransitGatewayId },
      applications: {
        hostedZoneId: await createHostedZone(moto),
        ...(base === EVERY_FEATURE && describeGateways(await createHostedZone(moto, "example.org"))),
      },
    });
    const created = await onEngine(stackFile, { real: ["aws", "tls", "random"], awsEndpoint: moto.address });
    created.stack.edit(TEAM_RESOURCES);
    return { ...created, moto };
  } catch (error) {
    moto.stop();
    throw error;
  }
}

/** Palisade has no Route 53 client. moto reads the service from the credential's scope, and checks no signature. */
export async function createHostedZone({ settings }: Moto, name = "apps.example.com"): Promise<string> {
  const response = await fetch(`${settings.endpoint}/2013-04-01/hostedzone`, {
    method: "POST",
    headers: { authorization: "AWS4-HMAC-SHA256 Credential=test/20260101/us-east-1/route53/aws4_request" },
    body: `<CreateHostedZoneRequest><Name>${name}</Name><CallerReference>${name}</CallerReference></CreateHostedZoneRequest>`,
  });
  const [, id] = /hostedzone\/(\w+)/.exec(await response.text()) ?? [];
  if (id === undefined) throw new Error(`moto created no hosted zone, got status ${response.status}`);
  return id;
}
