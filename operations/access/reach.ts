/**
 * Connects this machine to any address of an environment, directly or through the bastion, for the commands that call
 * nodes.
 */
import { connect } from "node:net";
import type { Deployed } from "../deployed";
import { ExpectedError } from "../expected-error";
import { AwsLookups } from "./aws-lookups";
import type { Place } from "./relay";
import { API_PORT, tunnelTo } from "./routes";
import { missingTools, Session } from "./session";

/** Finds the endpoints at which this machine reaches an environment's nodes, and opens bastion tunnels where needed. */
export interface Reach {
  /**
   * Returns the endpoint to connect to for a port of a node. Rejects with `ExpectedError` if the node can't be reached.
   */
  reach(address: string, port: number): Promise<Place>;
  /**
   * Returns the endpoint to connect to for the Kubernetes API. It leads to a load balancer, because only the load
   * balancers are open from outside, and not the API servers on the nodes.
   */
  api(): Promise<Place>;
  /** Ends every Session Manager session. Call it when done, because open sessions keep the process alive. */
  close(): Promise<void>;
}

const DIRECT_MILLISECONDS = 1_000;

/** Creates a connector that tries each address directly first, and otherwise opens a tunnel through the bastion. */
export function openReach({ config, plan }: Pick<Deployed, "config" | "plan">): Reach {
  const aws = new AwsLookups(config);
  const sessions = new Map<string, Promise<Session>>();
  let bastions: Promise<readonly string[]> | undefined;
  let balancers: Promise<readonly string[]> | undefined;

  async function open(host: string, port: number): Promise<Session> {
    bastions ??= aws.bastions(plan);
    const instances = await bastions;
    const missing = missingTools();
    if (instances.length > 0 && missing.length === 0) {
      return await Session.open(tunnelTo(plan, instances, host, port));
    }
    const fix = instances.length === 0 ? "run this from inside its network" : `install ${missing.join(" and ")}`;
    throw new ExpectedError(`this machine cannot reach ${host}:${port}; ${fix}`);
  }

  async function through(host: string, port: number): Promise<Place> {
    const key = `${host}:${port}`;
    // The session's promise is stored before any await, so that concurrent calls share one session. Otherwise `close`
    // would miss some sessions.
    const former = Promise.resolve(sessions.get(key)).catch(() => undefined);
    const session = former.then((one) => (one?.isOpen === true ? one : open(host, port)));
    sessions.set(key, session);
    return (await session).place;
  }

  return {
    async reach(address, port) {
      return (await answers(address, port)) ? { host: address, port } : await through(address, port);
    },
    async api() {
      balancers ??= aws.balancerAddresses(plan);
      const places = (await balancers).map((host) => ({ host, port: API_PORT }));
      const open = await Promise.all(places.map(({ host, port }) => answers(host, port)));
      return places[open.indexOf(true)] ?? (await through(plan.access.kubernetes.serverName, API_PORT));
    },
    async close() {
      await Promise.allSettled([...sessions.values()].map(async (session) => (await session).close()));
    },
  };
}

/** Returns whether a TCP connection to the address succeeds within the timeout for direct connections. */
function answers(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: DIRECT_MILLISECONDS });
    const end = (answer: boolean) => {
      socket.destroy();
      resolve(answer);
    };
    socket.once("connect", () => end(true));
    socket.once("timeout", () => end(false));
    socket.once("error", () => end(false));
  });
}
