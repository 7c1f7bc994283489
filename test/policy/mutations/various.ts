/** A change for each rule that came first: nodes, volumes, keys, permissions, logs, protection. */

import { generateKeyPairSync } from "node:crypto";
import { createUnsignedCertificate } from "../../support/policy/certificates";
import type { FixtureProperties } from "../../support/policy/fixture";
import { DEFAULT_SECURITY_GROUP_TOKEN } from "../../support/policy/openings";
import { ED25519_PRIVATE_KEY_PEM, gzipToBase64 } from "../../support/policy/private-keys";
import { getLogicalResourceName } from "../../support/stack/recorded-environment";
import type { Mutation } from "./mutation";
import { changeFacts } from "./node-images";

const INSTANCE = "aws:ec2/instance:Instance";
const TEMPLATE = "aws:ec2/launchTemplate:LaunchTemplate";

export const VARIOUS_MUTATIONS: readonly Mutation[] = [
  {
    rule: "nodes-must-be-in-private-subnets",
    change: "a public address for a control plane",
    apply: (draft) => {
      const target = draft.first(INSTANCE, { "palisade:role": "control-plane" });
      draft.change(target, { associatePublicIpAddress: true });
      return [`nodes-must-be-in-private-subnets ${getLogicalResourceName(target)}: must not have a public address`];
    },
  },
  {
    rule: "default-security-group-must-be-empty",
    change: "the default group no longer managed",
    apply: (draft) => {
      draft.remove(draft.first(DEFAULT_SECURITY_GROUP_TOKEN));
      const vpc = getLogicalResourceName(draft.first("aws:ec2/vpc:Vpc"));
      return [
        `default-security-group-must-be-empty ${vpc}: its default security group is not managed by this stack, so it keeps the rules that AWS gave it`,
      ];
    },
  },
  {
    rule: "instance-metadata-must-need-a-session",
    change: "metadata for whoever asks, over a hop more",
    apply: (draft) => {
      const target = draft.first(TEMPLATE);
      draft.change(target, { metadataOptions: { httpTokens: "optional", httpPutResponseHopLimit: 2 } });
      return ['httpTokens must be "required", to turn IMDSv1 off', "httpPutResponseHopLimit must be 1"].map(
        (text) => `instance-metadata-must-need-a-session ${getLogicalResourceName(target)}: metadataOptions.${text}`,
      );
    },
  },
  {
    rule: "volumes-must-be-encrypted-with-own-key",
    change: "a worker's volume without encryption",
    apply: (draft) => {
      const target = draft.first(TEMPLATE);
      const [mapping] = target.inputs["blockDeviceMappings"] as readonly { readonly ebs: FixtureProperties }[];
      const { encrypted: _, ...ebs } = mapping?.ebs ?? {};
      draft.change(target, { blockDeviceMappings: [{ ...mapping, ebs }] });
      return [
        `volumes-must-be-encrypted-with-own-key ${getLogicalResourceName(target)}: blockDeviceMappings.0.ebs.encrypted must be true`,
      ];
    },
  },
  {
    rule: "private-key-must-not-be-in-inputs",
    change: "a key in user data, which is in the outputs too",
    apply: (draft) => {
      const target = draft.first(INSTANCE, { "palisade:role": "control-plane" });
      draft.change(target, {
        userDataBase64: gzipToBase64(
          `apiVersion: v1alpha1\nkind: NetworkDefaultActionConfig\ningress: block\n# ${Buffer.from(ED25519_PRIVATE_KEY_PEM).toString("base64")}\n`,
        ),
      });
      return ["inputs", "outputs"].map(
        (where) =>
          `private-key-must-not-be-in-${where} ${getLogicalResourceName(target)}: userDataBase64 holds a private key`,
      );
    },
  },
  {
    rule: "private-key-must-not-be-in-inputs",
    change: "a key in a parameter",
    apply: (draft) => {
      draft.add("aws:ssm/parameter:Parameter", "key", { type: "String", value: ED25519_PRIVATE_KEY_PEM }, {});
      return ["inputs", "outputs"].map((where) => `private-key-must-not-be-in-${where} key: value holds a private key`);
    },
  },
  {
    rule: "credentials-must-not-be-in-plain-text",
    change: "a database's password in a parameter",
    apply: (draft) => {
      const inputs = { type: "String", value: `postgres://orders:${"x".repeat(12)}@database:5432/orders` };
      draft.add("aws:ssm/parameter:Parameter", "database", inputs, {});
      return ["credentials-must-not-be-in-plain-text database: value holds a password"];
    },
  },
  {
    rule: "private-key-must-not-be-in-outputs",
    change: "a key among the outputs of the environment",
    apply: (draft) => {
      const target = draft.first("palisade:index:Environment");
      draft.changeOutputs(target, { talosCaKey: ED25519_PRIVATE_KEY_PEM });
      return [`private-key-must-not-be-in-outputs ${getLogicalResourceName(target)}: talosCaKey holds a private key`];
    },
  },
  {
    rule: "generated-key-must-be-strong",
    change: "a key of the provider's own default size",
    apply: (draft) => {
      const target = draft.first("tls:index/privateKey:PrivateKey");
      draft.change(target, { algorithm: "RSA", rsaBits: 2048 });
      return [`generated-key-must-be-strong ${getLogicalResourceName(target)}: rsaBits must be at least 3072`];
    },
  },
  {
    rule: "certificate-authority-must-have-a-strong-key",
    change: "a short key for the CA of the Talos API",
    apply: (draft) => {
      const target = draft.first("palisade:talos:MachineConfigs");
      const { publicKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
      const weak = Buffer.from(createUnsignedCertificate(publicKey)).toString("base64");
      const documents = target.outputs["documents"] as Readonly<Record<string, string>>;
      const [name = "", text = ""] = Object.entries(documents)[0] ?? [];
      const changed = { ...documents, [name]: text.replace("certificate:certs.os.crt", weak) };
      draft.changeOutputs(target, { documents: changed });
      const key = "a key that is weaker than RSA of 3072 bits, ECDSA on P-256 or Ed25519, or stronger";
      return [
        `certificate-authority-must-have-a-strong-key ${getLogicalResourceName(target)}: ${name}: machine.ca.crt has ${key}`,
      ];
    },
  },
  {
    rule: "permissions-must-be-named",
    change: "every action for a role",
    apply: (draft) => {
      const target = draft.first("aws:iam/rolePolicy:RolePolicy");
      draft.change(target, { policy: JSON.stringify({ Statement: { Effect: "Allow", Action: "*", Resource: "*" } }) });
      return [`permissions-must-be-named ${getLogicalResourceName(target)}: policy allows every action`];
    },
  },
  {
    rule: "flow-log-must-record-all-traffic",
    change: "accepted traffic only",
    apply: (draft) => {
      draft.change(draft.first("aws:ec2/flowLog:FlowLog"), { trafficType: "ACCEPT" });
      const vpc = getLogicalResourceName(draft.first("aws:ec2/vpc:Vpc"));
      return [`flow-log-must-record-all-traffic ${vpc}: its flow log must record all traffic (trafficType ALL)`];
    },
  },
  {
    rule: "transforms-must-keep-ignored-changes",
    change: "a worker group whose size the next run resets",
    apply: (draft) => {
      const target = draft.first("aws:autoscaling/group:Group");
      draft.change(target, {}, { ignoreChanges: ["tags"] });
      return [
        `transforms-must-keep-ignored-changes ${getLogicalResourceName(target)}: a transform drops "desiredCapacity" from ignoreChanges, got ["tags"]`,
      ];
    },
  },
  {
    rule: "stateful-resources-must-be-protected-from-deletion",
    change: "a bucket that a destroy empties",
    apply: (draft) => {
      const target = draft.first("aws:s3/bucket:Bucket");
      draft.change(target, { forceDestroy: true }, { protect: false });
      return [
        "holds data, but is not protected from deletion",
        "forceDestroy must be false, because it lets Pulumi delete the resource together with its data",
      ].map((text) => `stateful-resources-must-be-protected-from-deletion ${getLogicalResourceName(target)}: ${text}`);
    },
  },
];

/** Its policy is advisory. */
export const OPTIONAL_PART_MUTATION = changeFacts(
  "optional-parts-must-be-enabled",
  "no dashboard",
  { disabledParts: ["dashboard"] },
  "dashboard is turned off",
);
