/** Connects this machine to an environment's nodes and Kubernetes API, either directly or through the bastion. */
import { setTimeout as sleep } from "node:timers/promises";
import { ExpectedError } from "../expected-error";
import type { RunningEnvironment } from "../running-environment";
import { fetchServerCertificate } from "../talos/peer";
import { ClusterAccessLookups } from "./aws-lookups";
import { ApiRelay, type RelayUpstream, type TcpEndpoint } from "./relay";
import {
  API_LOAD_BALANCER_PORT,
  buildBastionTunnelTarget,
  createRelayUpstream,
  DIRECT_TIMEOUT_MILLISECONDS,
} from "./routes";
import { type BastionTunnelTarget, listMissingTunnelTools } from "./session";

/** Finds the endpoints at which this machine reaches an environment's nodes, and opens bastion tunnels where needed. */
export interface NodeConnector {
  /**
   * Returns the endpoint to connect to for a port of a node. Rejects with `ExpectedError` if there is no route. Connect
   * at once, and call this again for a later connection, because an idle tunnel may be closed to make room for another.
   */
  reach(address: string, port: number): Promise<TcpEndpoint>;
  /**
   * Returns the endpoint to connect to for the Kubernetes API. It leads to a load balancer, because only the load
   * balancers are open from outside, and not the API servers on the nodes.
   */
  api(): Promise<TcpEndpoint>;
  /**
   * Ends every Session Manager session, and lets no new one open. Call it when done, because open sessions keep the
   * process alive.
   */
  close(): Promise<void>;
}

/** An upper bound for a handshake during which the relay replaces its tunnel. The relay normally gives up earlier. */
const REPAIR_TIMEOUT_MILLISECONDS = 60_000;
/**
 * The number of tunnels that a command keeps open. Each costs about 50 MB on this machine, and a process on the bastion.
 * A tunnel that is slow to open briefly has a session with both bastions, so there are at most twice as many sessions.
 */
const MAX_TUNNELS = 10;
/** How long a tunnel is kept for a caller that has got its endpoint, but hasn't connected yet. */
const RESERVATION_MILLISECONDS = 10_000;
/**
 * How long to wait for an idle tunnel before one more is opened. This prevents a deadlock if the users of all tunnels
 * wait for another one. It is longer than a call to a dead node.
 */
const STALL_MILLISECONDS = 120_000;
const IDLE_POLL_MILLISECONDS = 50;

/** The route through the bastion to one address. The relay's port stays the same when its tunnel is replaced. */
interface TunnelRoute {
  readonly target: BastionTunnelTarget;
  readonly upstream: RelayUpstream;
  readonly relay: ApiRelay;
  /** The number of callers that wait for the endpoint, and the time at which the last one got it. */
  callers: number;
  lastReturn: number;
}

/**
 * Creates a connector that tries each address directly first, and otherwise opens a tunnel through the bastion.
 *
 * Only a TLS handshake proves a direct route, because some VPNs accept TCP connections for any address. The certificate
 * isn't verified here, because a node may be in maintenance mode, or have a rotated or expired CA. The clients verify it.
 */
export function createNodeConnector({ config, plan }: Pick<RunningEnvironment, "config" | "plan">): NodeConnector {
  const aws = new ClusterAccessLookups(config);
  const routes = new Map<string, TunnelRoute>();
  let bastions: readonly string[] | undefined;
  let balancers: readonly string[] | undefined;
  let lastDirectApi: TcpEndpoint | undefined;
  /** Routes are added one at a time, in the order of their requests, so that only one caller makes room. */
  let additions: Promise<unknown> = Promise.resolve();
  let isClosed = false;

  async function findTarget(host: string, port: number): Promise<BastionTunnelTarget> {
    bastions ??= await aws.bastions(plan);
    const missing = listMissingTunnelTools();
    if (bastions.length === 0 || missing.length > 0) {
      const fix =
        bastions.length === 0
          ? "no bastion was found, so run this command from a network with a route to the cluster's VPC"
          : `install ${missing.join(" and ")} to connect through the bastion`;
      throw new ExpectedError(`this machine cannot reach ${host}:${port}`, { next: fix });
    }
    return buildBastionTunnelTarget(plan, bastions, host, port);
  }

  /** Ends the least recently used idle tunnels until another one fits, and waits while all are in use. */
  async function makeRoom(): Promise<void> {
    const deadline = performance.now() + STALL_MILLISECONDS;
    while (routes.size >= MAX_TUNNELS && !isClosed) {
      const [oldest] = [...routes.values()].filter(isIdle).toSorted((a, b) => a.lastReturn - b.lastReturn);
      if (oldest !== undefined) {
        routes.delete(formatAddress(oldest.target));
        await oldest.relay.end("another tunnel needs its place");
      } else if (performance.now() > deadline) return;
      else await sleep(IDLE_POLL_MILLISECONDS);
    }
  }

  /** Returns the existing route to a target, and counts the caller, so that the route isn't ended in the meantime. */
  function claimRoute(target: BastionTunnelTarget): TunnelRoute | undefined {
    const route = routes.get(formatAddress(target));
    if (route !== undefined) route.callers++;
    return route;
  }

  function addRoute(target: BastionTunnelTarget): Promise<TunnelRoute> {
    const add = async (): Promise<TunnelRoute> => {
      await makeRoom();
      if (isClosed) throw new ExpectedError(`the tunnel to ${formatAddress(target)} is closed`);
      const route = await startRoute(target);
      routes.set(formatAddress(target), route);
      return route;
    };
    const added = additions.then(() => claimRoute(target) ?? add());
    additions = added.catch(() => undefined);
    return added;
  }

  async function tunnelThroughBastion(host: string, port: number): Promise<TcpEndpoint> {
    const target = await findTarget(host, port);
    const route = claimRoute(target) ?? (await addRoute(target));
    try {
      const endpoint = { host: "127.0.0.1", port: route.relay.port };
      // A handshake makes the relay replace a silent tunnel now, and not within the caller's short timeout. It is
      // skipped after a failure, because a dead node would delay every call.
      if (!route.relay.isFailing) await fetchServerCertificate(endpoint, REPAIR_TIMEOUT_MILLISECONDS);
      // The relay only logs why a tunnel doesn't open, whereas this call rejects with the reason.
      await route.upstream.getEndpoint();
      route.lastReturn = performance.now();
      return endpoint;
    } finally {
      route.callers--;
    }
  }

  return {
    async reach(host, port) {
      const certificate = await fetchServerCertificate({ host, port }, DIRECT_TIMEOUT_MILLISECONDS);
      return certificate === undefined ? await tunnelThroughBastion(host, port) : { host, port };
    },
    async api() {
      const { serverName } = plan.access.kubernetes;
      balancers ??= await aws.balancerAddresses(plan);
      const endpoints = balancers.map((host) => ({ host, port: API_LOAD_BALANCER_PORT }));
      const certificates = await Promise.all(
        endpoints.map((endpoint) => fetchServerCertificate(endpoint, DIRECT_TIMEOUT_MILLISECONDS)),
      );
      const direct = endpoints[certificates.findIndex((certificate) => certificate?.checkHost(serverName))];
      lastDirectApi = direct ?? lastDirectApi;
      if (direct !== undefined) return direct;
      // Without a tunnel, a direct route that has worked is kept, because the API server may only be slow or restarting.
      return await tunnelThroughBastion(serverName, API_LOAD_BALANCER_PORT).catch(
        (error: unknown) => lastDirectApi ?? Promise.reject(error),
      );
    },
    async close() {
      isClosed = true;
      await additions;
      const closing = [...routes.values()].map(({ relay }) => relay.end("the command has ended"));
      await Promise.allSettled(closing);
      routes.clear();
    },
  };
}

/** Starts a route for its first caller. The tunnel opens with the first connection. */
async function startRoute(target: BastionTunnelTarget): Promise<TunnelRoute> {
  const log = (): void => {};
  const upstream = createRelayUpstream({ session: target }, log);
  const relay = await ApiRelay.listen({ port: 0, upstream, log });
  return { target, upstream, relay, callers: 1, lastReturn: Number.NEGATIVE_INFINITY };
}

/** Checks whether a tunnel may be closed. That of the Kubernetes API never is, because callers keep its endpoint. */
function isIdle({ target, relay, callers, lastReturn }: TunnelRoute): boolean {
  if (target.port === API_LOAD_BALANCER_PORT || callers > 0 || relay.hasClients) return false;
  return relay.hasAcceptedSince(lastReturn) || performance.now() - lastReturn > RESERVATION_MILLISECONDS;
}

function formatAddress({ host, port }: TcpEndpoint): string {
  return `${host}:${port}`;
}
