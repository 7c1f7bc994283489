/** A local port that forwards to the API for as long as a caller may need it. */
import { createServer, connect as dial, type Server, type Socket } from "node:net";
import { isRunning } from "../processes";
import type { HostAndPort } from "../reach";

export type Place = HostAndPort;

/** The connection that a relay forwards to. */
export interface Upstream {
  /** The current address of the API. Reopens a connection that is down, and rejects if that fails. */
  place(): Promise<Place>;
  /** Reports that an address from `place` no longer works. */
  lost(place: Place): Promise<void>;
  close(): Promise<void>;
}

export interface RelayOptions {
  readonly port: number;
  readonly upstream: Upstream;
  /** The relay ends after this time without a connection, unless a caller still runs. */
  readonly idleMilliseconds: number;
  readonly log: (text: string) => void;
}

/** First byte of every TLS connection. Anything else is a command for the relay itself. */
const TLS_HANDSHAKE = 0x16;
const CALLER = "caller ";
const END = "end";

/**
 * Registers a process that calls the API through the relay. client-go asks for a credential once and then reconnects for hours, so the relay has to run until that
 * process has ended.
 */
export function tellCaller(port: number, pid: number): Promise<void> {
  return tell(port, `${CALLER}${pid}`);
}

/** Ends the relay at a port, because its connection no longer works. A new relay can then use another route. */
export function tellEnd(port: number): Promise<void> {
  return tell(port, END);
}

function tell(port: number, command: string): Promise<void> {
  return new Promise((resolve) => {
    const socket = dial({ host: "127.0.0.1", port });
    // The relay may have just ended.
    socket.on("error", () => {});
    socket.once("close", () => resolve());
    socket.end(command);
    socket.resume();
  });
}

/** A TLS server answers the client's first message at once. */
const ANSWER_MILLISECONDS = 5_000;
const ATTEMPTS = 2;

export class Relay {
  /** Resolves when the relay has ended and cleaned up. */
  readonly ended: Promise<void>;
  private readonly options: RelayOptions;
  private readonly server: Server;
  private readonly clients = new Set<Socket>();
  private readonly callers = new Set<number>();
  private idle: NodeJS.Timeout | undefined;
  private ending: Promise<void> | undefined;
  private settle: () => void = () => {};

  private constructor(options: RelayOptions) {
    this.options = options;
    this.server = createServer((client) => this.accept(client));
    this.ended = new Promise((resolve) => {
      this.settle = resolve;
    });
  }

  /** Rejects with the system's error if the port is taken. */
  static async listen(options: RelayOptions): Promise<Relay> {
    const relay = new Relay(options);
    await new Promise<void>((resolve, reject) => {
      relay.server.once("error", reject);
      relay.server.listen({ host: "127.0.0.1", port: options.port }, resolve);
    });
    relay.waitForClients();
    return relay;
  }

  /** May be called more than once. */
  end(reason: string): Promise<void> {
    this.ending ??= this.close(reason);
    return this.ending;
  }

  private async close(reason: string): Promise<void> {
    this.options.log(`stops: ${reason}`);
    clearTimeout(this.idle);
    this.server.close();
    for (const client of this.clients) client.destroy();
    await this.options.upstream.close();
    this.settle();
  }

  private waitForClients(): void {
    const { idleMilliseconds } = this.options;
    clearTimeout(this.idle);
    this.idle = setTimeout(() => {
      if ([...this.callers].some(isRunning)) this.waitForClients();
      else void this.end(`no connection for ${idleMilliseconds / 1000} s, and no caller is running`);
    }, idleMilliseconds);
  }

  private accept(client: Socket): void {
    clearTimeout(this.idle);
    this.clients.add(client);
    client.on("error", () => {});
    client.once("close", () => {
      this.clients.delete(client);
      if (this.clients.size === 0 && this.ending === undefined) this.waitForClients();
    });
    client.once("data", (first: Buffer) => {
      client.pause();
      if (first[0] !== TLS_HANDSHAKE) this.obey(client, first.toString("latin1"));
      else this.forward(client, first).catch((error: unknown) => this.fail(client, error));
    });
  }

  private obey(client: Socket, command: string): void {
    client.destroy();
    if (command === END) void this.end("on request");
    else if (command.startsWith(CALLER)) this.callers.add(Number(command.slice(CALLER.length)));
  }

  /** Keeps the relay running: the next connection tries again, and some callers have no other way to ask for that. */
  private fail(client: Socket, error: unknown): void {
    this.options.log(error instanceof Error ? error.message : String(error));
    client.destroy();
  }

  /** A broken session may still accept connections. So the client's first data is kept, and sent again through a new session. */
  private async forward(client: Socket, first: Buffer): Promise<void> {
    const said = [first];
    for (let attempt = 1; attempt <= ATTEMPTS; attempt++) {
      const place = await this.options.upstream.place();
      if (await join(client, dial({ ...place }), said)) return;
      this.options.log("lost the connection to the API");
      await this.options.upstream.lost(place);
    }
    throw new Error("reconnected, but the API does not answer");
  }
}

/** Connects the two once the server has answered. False if it doesn't answer; then `said` has everything that the client sent. */
function join(client: Socket, server: Socket, said: Buffer[]): Promise<boolean> {
  return new Promise((resolve) => {
    const keep = (part: Buffer) => {
      said.push(part);
      server.write(part);
    };
    const settle = () => {
      clearTimeout(timer);
      client.off("data", keep).off("close", giveUp).pause();
      server.off("close", giveUp);
    };
    const giveUp = () => {
      settle();
      server.destroy();
      // If the client has gone, there is nothing to retry.
      resolve(client.destroyed);
    };
    const timer = setTimeout(giveUp, ANSWER_MILLISECONDS);
    server.on("error", () => {});
    server.once("close", giveUp);
    client.once("close", giveUp);
    server.once("data", (first: Buffer) => {
      settle();
      client.write(first);
      client.once("close", () => server.destroy());
      server.once("close", () => client.destroy());
      client.pipe(server).pipe(client);
      resolve(true);
    });
    for (const part of said) server.write(part);
    client.on("data", keep).resume();
  });
}
