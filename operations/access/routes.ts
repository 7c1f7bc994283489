/** How this machine reaches the API: directly at its load balancers, or through the bastion. */
import type { Plan } from "../../model/plan";
import { spellCommand } from "../../policy/spelling";
import { ExpectedError } from "../expected-error";
import type { AwsLookups } from "./aws-lookups";
import { answerOf } from "./handshake";
import type { Place, Upstream } from "./relay";
import { missingTools, Session, type SessionTarget } from "./session";

/** What a relay forwards to: an address that this machine reaches itself, or one that the bastion reaches. */
export type Route = { readonly direct: Place } | { readonly session: SessionTarget };

/** Connections to an address that can't be reached from here would wait for minutes. */
const DIRECT_MILLISECONDS = 1_000;
export const API_PORT = 6443;

/** Rejects with ExpectedError if there is no route. */
export async function findRoute(plan: Plan, aws: AwsLookups, authority: string): Promise<Route> {
  const [addresses, bastions] = await Promise.all([aws.balancerAddresses(plan), aws.bastions()]);
  const direct = await firstApi(plan, addresses, authority);
  if (direct !== undefined) return { direct };
  if (addresses.length === 0) {
    throw new ExpectedError(`the Kubernetes API has no load balancer yet; run ${spellCommand("up", plan.environment)}`);
  }
  const missing = missingTools();
  if (bastions.length > 0 && missing.length === 0) {
    return { session: tunnelTo(plan, bastions, plan.access.kubernetes.serverName, API_PORT) };
  }
  const ways = waysIn(plan, bastions, missing).join(", or ");
  throw new ExpectedError(`this machine cannot reach the Kubernetes API; ${ways}`);
}

async function firstApi({ access }: Plan, addresses: readonly string[], authority: string): Promise<Place | undefined> {
  const { serverName } = access.kubernetes;
  const places = addresses.map((host) => ({ host, port: API_PORT }));
  const answers = await Promise.all(
    places.map((place) => answerOf({ ...place, serverName, authority }, DIRECT_MILLISECONDS)),
  );
  return places[answers.indexOf("api")];
}

/** What the user can do to reach the API. */
function waysIn(plan: Plan, bastions: readonly string[], missing: readonly string[]): readonly string[] {
  const toBastion = bastions.length === 0 ? "start the bastion" : `install ${missing.join(" and ")}`;
  const ways = [...waysBesidesBastion(plan), ...(plan.access.bastion === undefined ? [] : [toBastion])];
  return ways.length === 0 ? ["run this from inside the VPC"] : ways;
}

/** Ways in besides the bastion, each phrased as a thing to do. */
export function waysBesidesBastion({ access, facts }: Plan): readonly string[] {
  // A pipeline can't sign in to a VPN.
  const hasPerson = (process.env["CI"] ?? "") === "";
  return [
    ...(access.clientVpn === undefined || !hasPerson ? [] : ["connect to the environment's Client VPN"]),
    ...(facts.adminCidrs.length === 0 ? [] : ["run this from a network in access.adminCidrs"]),
    ...(facts.apiAllowListCidrs.length === 0 ? [] : ["run this from a network in access.api.cidrs"]),
  ];
}

export function upstreamOf(route: Route, log: (text: string) => void): Upstream {
  return "direct" in route ? new DirectUpstream(route.direct) : new BastionUpstream(route.session, log);
}

/** The session that reaches a name or an address of the environment through its bastion. */
export function tunnelTo(plan: Plan, bastions: readonly string[], host: string, port: number): SessionTarget {
  const document = plan.access.bastion?.sessionDocuments.find(({ key }) => key === "tunnel");
  if (document === undefined) throw new ExpectedError("the environment has no bastion; set access.bastion");
  return { region: plan.account.region, bastions, document: document.name, host, port };
}

class DirectUpstream implements Upstream {
  private readonly target: Place;

  constructor(target: Place) {
    this.target = target;
  }

  async place(): Promise<Place> {
    return this.target;
  }

  async lost(): Promise<void> {}

  async close(): Promise<void> {}
}

/** One session for all connections. It is opened for the first one, and again when it breaks. */
class BastionUpstream implements Upstream {
  private readonly target: SessionTarget;
  private readonly log: (text: string) => void;
  private session: Promise<Session> | undefined;

  constructor(target: SessionTarget, log: (text: string) => void) {
    this.target = target;
    this.log = log;
  }

  async place(): Promise<Place> {
    const former = this.session;
    const isOpen = await former?.then(
      (session) => session.isOpen,
      () => false,
    );
    if (former !== undefined && isOpen === false) this.forget(former);
    this.session ??= this.open();
    return (await this.session).place;
  }

  async lost(place: Place): Promise<void> {
    const session = this.session;
    // Another connection may already have opened a new session.
    if (session === undefined || (await session).place !== place) return;
    this.forget(session);
    await (await session).close();
  }

  async close(): Promise<void> {
    // A session that failed to open has already ended.
    await this.session?.then(
      (session) => session.close(),
      () => {},
    );
  }

  private forget(session: Promise<Session>): void {
    if (this.session === session) this.session = undefined;
  }

  private async open(): Promise<Session> {
    this.log(`opening a session through ${this.target.bastions.join(" or ")}`);
    const session = await Session.open(this.target);
    this.log(`session open on port ${session.place.port}`);
    return session;
  }
}
