/** Load balancers that let more in, or less through, than they should. */
import type { Mutation } from "./mutation";

const BALANCER = "aws:lb/loadBalancer:LoadBalancer";
const LISTENER = "aws:lb/listener:Listener";
const TARGETS = "aws:lb/targetGroup:TargetGroup";
const API = "api-load-balancer-internal";

const LIMITED = "kubernetes-api-load-balancer-must-be-internal-or-limited";
const GUARDED = "load-balancer-must-not-lead-to-etcd-or-talos";
const PROTECTED = "load-balancer-must-be-protected";
const NO_ATTACHMENTS = "workers-must-have-no-own-attachments";
const CURRENT_TLS = "listeners-must-use-current-tls";

export const LOAD_BALANCER_MUTATIONS: readonly Mutation[] = [
  {
    rule: NO_ATTACHMENTS,
    change: "an attachment to a group of the workers",
    apply: (draft) => {
      const { urn, inputs } = draft.first("aws:autoscaling/group:Group");
      draft.add("aws:autoscaling/attachment:Attachment", "own", { autoscalingGroupName: inputs["name"] }, {});
      return [
        `${NO_ATTACHMENTS} own: attaches to Palisade's group ${urn.split("::").at(-1)}, so up --refresh would detach it and end its traffic`,
      ];
    },
  },
  {
    rule: LIMITED,
    change: "the API on the internet, for everybody",
    apply: (draft) => {
      draft.change(draft.first(BALANCER), { internal: false, securityGroups: undefined });
      return [
        `${LIMITED} ${API}: faces the internet and has no security group, so anyone can connect to the Kubernetes API`,
      ];
    },
  },
  {
    rule: GUARDED,
    change: "a listener of the Talos API",
    apply: (draft) => {
      draft.change(draft.first(LISTENER), { port: 50000 });
      return [`${GUARDED} ${API}: port must not be a port of the Talos API`];
    },
  },
  {
    rule: GUARDED,
    change: "targets at etcd",
    apply: (draft) => {
      draft.change(draft.first(TARGETS), { port: 2379 });
      return [`${GUARDED} ${API}: port must not be a port of etcd`];
    },
  },
  {
    rule: CURRENT_TLS,
    change: "a TLS listener with the default security policy",
    apply: (draft) => {
      draft.change(draft.first(LISTENER), { protocol: "TLS" });
      return [`${CURRENT_TLS} ${API}: sslPolicy must require TLS 1.2 or later`];
    },
  },
  {
    rule: PROTECTED,
    change: "a load balancer that anybody can delete, where nothing may be",
    apply: (draft) => {
      draft.changeOutputs(draft.first("palisade:index:Environment"), { deletionProtection: true });
      const target = draft.first(BALANCER);
      draft.change(target, { enableDeletionProtection: false });
      return [`${PROTECTED} ${API}: enableDeletionProtection must be true`];
    },
  },
  {
    rule: PROTECTED,
    change: "balancing within each zone only",
    apply: (draft) => {
      draft.change(draft.first(BALANCER), { enableCrossZoneLoadBalancing: undefined });
      return [`${PROTECTED} ${API}: enableCrossZoneLoadBalancing must be true`];
    },
  },
  {
    rule: PROTECTED,
    change: "a single subnet",
    apply: (draft) => {
      draft.point(draft.first(BALANCER), "subnets", [
        draft.first("aws:ec2/subnet:Subnet", { "palisade:segment": "endpoints" }),
      ]);
      return [`${PROTECTED} ${API}: must have subnets in two zones or more`];
    },
  },
];
