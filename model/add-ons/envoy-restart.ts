/**
 * Plans the Helm values with which Cilium's Envoy restarts without losing a gateway's requests. A node goes through
 * these steps:
 *
 * 1. The pod is deleted, and a sidecar tells Envoy to drain. Envoy keeps serving, but asks its clients to reconnect,
 *    and fails its readiness probe.
 * 2. Cilium closes the node port to which the load balancer sends its health check (model/kubernetes/gateway.ts), so
 *    the load balancer stops using the node.
 * 3. The sidecar stops Envoy. The node port opens again when the new Envoy is ready.
 */
import type { StackConfig } from "../../config/schema/schema";
import { GATEWAY_DRAIN_SECONDS, MAX_GATEWAY_DRAIN_SECONDS } from "../applications";
import { countMaxNodes, RESTRICTED_CONTAINER_SECURITY_CONTEXT } from "./placement";
import type { ChartValues } from "./release";

/**
 * The longest time that a Cilium rollout is given. It is short enough that a failing Helm release times out before a
 * one-hour AWS session expires.
 */
const MAX_ROLLOUT_SECONDS = 2700;
/** The time that a rollout is given for one node, without the drain. */
const ROLLOUT_SECONDS_PER_NODE = 60;
/** The share of all nodes whose Envoy may restart at once. It limits a rollout to 20 rounds. */
const PARALLEL_RESTART_PERCENT = 5;

const SOCKET_FOLDER = "/var/run/cilium/envoy/sockets";

/**
 * The sidecar's program. It is written in Perl, because Envoy's image has no other client for a Unix socket: the image
 * is Ubuntu, whose essential package perl-base has IO::Socket::UNIX.
 *
 * Only the seconds in which the Cilium agent runs count towards the drain. An upgrade restarts the agent too, and
 * nothing closes the node port until the agent is back.
 */
const DRAIN_PROGRAM = String.raw`use IO::Socket::UNIX;
sub open_socket { IO::Socket::UNIX->new(Peer => "${SOCKET_FOLDER}/$_[0].sock") }
sub call_admin {
  my $socket = open_socket("admin") or return "";
  print $socket "$_[0] HTTP/1.1\r\nHost: admin\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
  return join "", <$socket>;
}
my $is_terminating;
$SIG{TERM} = sub { $is_terminating = 1 };
sleep 10 until $is_terminating;
if (call_admin("GET /listeners") =~ /cilium-gateway-/) {
  call_admin("POST /healthcheck/fail");
  for (my $seconds = 0; $seconds < ${GATEWAY_DRAIN_SECONDS}; sleep 1) { $seconds++ if open_socket("xds") }
}
call_admin("POST /quitquitquit");
`;

/**
 * Builds the sidecar that drains Envoy, and then stops it. On a node without a gateway, it stops Envoy at once.
 *
 * Cilium's chart has no value for a preStop hook. A sidecar can do the same work, because Envoy doesn't get the
 * kubelet's SIGTERM: the first process of its container, cilium-envoy-starter, neither handles nor forwards signals.
 * `npm run test:lab -- gateway` checks that with the starter's source.
 */
function buildDrainSidecar(image: string): ChartValues {
  return {
    name: "drain",
    image,
    command: ["perl", "-e", DRAIN_PROGRAM],
    // The sidecar runs as root, which owns the sockets.
    securityContext: RESTRICTED_CONTAINER_SECURITY_CONTEXT,
    volumeMounts: [{ name: "envoy-sockets", mountPath: SOCKET_FOLDER, readOnly: true }],
  };
}

export interface EnvoyRestartPlan {
  /** The values below `envoy` in Cilium's chart. */
  readonly values: ChartValues;
  /** How long a rollout to all nodes may take. */
  readonly rolloutSeconds: number;
}

/** Plans how Envoy restarts. The result is undefined in a cluster without a gateway, where Envoy serves no client. */
export function planEnvoyRestart(
  config: StackConfig,
  pool: string | undefined,
  image: string,
): EnvoyRestartPlan | undefined {
  const gatewayPool = config.workers.find(({ name }) => name === pool);
  if (gatewayPool === undefined) return undefined;
  const nodes = countMaxNodes(config);
  // A large cluster restarts several Envoys at once, unless they could be more than half of the gateway's nodes.
  const parallelRestarts = Math.ceil(((nodes - gatewayPool.max + gatewayPool.min) * PARALLEL_RESTART_PERCENT) / 100);
  const maxUnavailable = 2 * parallelRestarts <= gatewayPool.min ? `${PARALLEL_RESTART_PERCENT}%` : 1;
  return {
    rolloutSeconds: Math.min(
      ROLLOUT_SECONDS_PER_NODE * nodes + GATEWAY_DRAIN_SECONDS * gatewayPool.max,
      MAX_ROLLOUT_SECONDS,
    ),
    values: {
      extraContainers: [buildDrainSidecar(image)],
      terminationGracePeriodSeconds: MAX_GATEWAY_DRAIN_SECONDS,
      // The readiness probe notices a drain within seconds. With the chart's defaults it would take 90.
      readinessProbe: { periodSeconds: 2, failureThreshold: 2 },
      updateStrategy: { rollingUpdate: { maxUnavailable } },
      // The rollout pauses after each Envoy pod, because the load balancer needs two health checks to use the node
      // again.
      minReadySeconds: Math.min(30, Math.floor(MAX_ROLLOUT_SECONDS / 2 / nodes)),
    },
  };
}
