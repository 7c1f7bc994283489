/**
 * Implements the relay: a TCP server on a local port that forwards to the Kubernetes API or to a node's Talos API, and
 * replaces a tunnel that has stopped working.
 */
import { type AddressInfo, createServer, connect as dial, type Server, type Socket } from "node:net";
import { isProcessRunning } from "../processes";
import type { HostAndPort } from "../reach";

/** The host and port that this machine connects to: a server's own address, or the local end of a tunnel. */
export type TcpEndpoint = HostAndPort;

/** The relay's connection to its API, which is either direct or a tunnel through the bastion. */
export interface RelayUpstream {
  /**
   * Returns the endpoint at which the API is currently reachable. It reopens a tunnel that is down, and rejects if that
   * fails.
   */
  getEndpoint(): Promise<TcpEndpoint>;
  /** Tells the upstream that an endpoint from `getEndpoint` no longer works, so that it can close the broken tunnel. */
  lost(endpoint: TcpEndpoint): Promise<void>;
  close(): Promise<void>;
}

export interface RelayOptions {
  readonly port: number;
  readonly upstream: RelayUpstream;
  /**
   * The time without any client connection after which the relay stops. It keeps running while a process that was
   * registered with `keepRelayOpenForProcess` is alive. Without this option, it never stops by itself.
   */
  readonly idleMilliseconds?: number;
  /**
   * The time without data for the open connections after which the relay checks its upstream. Without this option, only
   * a client's new connection reveals a broken one.
   */
  readonly silenceMilliseconds?: number;
  readonly log: (text: string) => void;
}

/**
 * The first byte of every TLS connection. The relay treats a connection that starts with any other byte as a control
 * command.
 */
const TLS_HANDSHAKE = 0x16;
const CALLER_COMMAND = "caller ";
const END_COMMAND = "end";
const SPARE_COMMAND = "spare ";

/**
 * Tells the relay (the local port forwarder to the Kubernetes API) to keep running until the process `pid` has ended,
 * even while it is idle.
 *
 * This is needed because a failed connection doesn't restart a relay that has stopped. The relay is started when
 * client-go asks for a credential, and client-go reuses that credential while it is valid, but may keep reconnecting
 * for hours.
 */
export async function keepRelayOpenForProcess(port: number, pid: number): Promise<void> {
  await sendRelayCommand(port, `${CALLER_COMMAND}${pid}`);
}

/**
 * Asks the relay at a port to stop. Use it when the relay's connection no longer works, so that a new relay can use
 * another route.
 */
export async function requestRelayStop(port: number): Promise<void> {
  await sendRelayCommand(port, END_COMMAND);
}

/**
 * Tells the relay at `port` that it can forward to this process's relay at `sparePort`. Returns whether anything
 * listens at `port`. Any local user could send this command, but learns nothing by it, because clients verify the API
 * server's certificate.
 */
export function offerSpareRelay(port: number, sparePort: number): Promise<boolean> {
  return sendRelayCommand(port, `${SPARE_COMMAND}${process.pid} ${sparePort}`);
}

/** Sends a control command to the relay at a port. When the connection has closed, resolves to whether it was open. */
function sendRelayCommand(port: number, command: string): Promise<boolean> {
  return new Promise((resolve) => {
    let hasConnected = false;
    const socket = dial({ host: "127.0.0.1", port }, () => {
      hasConnected = true;
    });
    socket.setTimeout(ANSWER_TIMEOUT_MILLISECONDS, () => socket.destroy());
    // Connection errors are ignored, because the relay may have just stopped.
    socket.on("error", () => {});
    socket.once("close", () => resolve(hasConnected));
    socket.end(command);
    socket.resume();
  });
}

/** How long the relay waits for the API's first bytes. A TLS server answers the client's first message at once. */
const ANSWER_TIMEOUT_MILLISECONDS = 5_000;
/** A spare relay gets longer, because it may first have to look up its route and to open a tunnel. */
const SPARE_TIMEOUT_MILLISECONDS = 30_000;
const FORWARD_ATTEMPTS = 2;
/**
 * How many tunnels in a row are replaced at once, because a new tunnel can be silent too. After that, the server is
 * probably down, and further replacements keep an interval, so that AWS doesn't throttle StartSession.
 */
const IMMEDIATE_REPLACEMENTS = 3;
const REPLACEMENT_INTERVAL_MILLISECONDS = 30_000;

/** A TCP server on 127.0.0.1 that forwards TLS connections to an API, and stops when nobody needs it. */
export class ApiRelay {
  /** Resolves when the relay has stopped and cleaned up. */
  readonly ended: Promise<void>;
  private readonly options: RelayOptions;
  private readonly server: Server;
  private readonly clients = new Set<Socket>();
  private readonly callers = new Set<number>();
  /** The IDs of the processes that offer a spare relay, by its port. */
  private readonly spares = new Map<number, number>();
  /** The open connections through the upstream, and the time at which it last delivered data. */
  private readonly connections = new Set<Socket>();
  private lastDelivery = Number.NEGATIVE_INFINITY;
  /** The endpoints that were given up since that delivery, and the time at which the last one was. */
  private readonly lostEndpoints = new Set<TcpEndpoint>();
  private lastLoss = Number.NEGATIVE_INFINITY;
  private hasUpstreamFailed = false;
  private lastAccept = Number.NEGATIVE_INFINITY;
  private idle: NodeJS.Timeout | undefined;
  private silence: NodeJS.Timeout | undefined;
  private ending: Promise<void> | undefined;
  private settle: () => void = () => {};

  private constructor(options: RelayOptions) {
    this.options = options;
    this.server = createServer({ noDelay: true }, (client) => this.accept(client));
    this.ended = new Promise((resolve) => {
      this.settle = resolve;
    });
  }

  /** Starts a relay on its port. Rejects with the operating system's error if the port is in use. */
  static async listen(options: RelayOptions): Promise<ApiRelay> {
    const relay = new ApiRelay(options);
    await new Promise<void>((resolve, reject) => {
      relay.server.once("error", reject);
      relay.server.listen({ host: "127.0.0.1", port: options.port }, resolve);
    });
    relay.waitForClients();
    return relay;
  }

  get port(): number {
    return (this.server.address() as AddressInfo | null)?.port ?? this.options.port;
  }

  /** Whether the latest attempt to forward through the upstream has failed. */
  get isFailing(): boolean {
    return this.hasUpstreamFailed;
  }

  get hasClients(): boolean {
    return this.clients.size > 0;
  }

  /** Checks whether a client has connected since `time`, a value of `performance.now()`. */
  hasAcceptedSince(time: number): boolean {
    return this.lastAccept > time;
  }

  /** Stops the relay and closes its connections. It is safe to call this more than once. */
  end(reason: string): Promise<void> {
    this.ending ??= this.close(reason);
    return this.ending;
  }

  private async close(reason: string): Promise<void> {
    this.options.log(`stops: ${reason}`);
    clearTimeout(this.idle);
    clearTimeout(this.silence);
    this.server.close();
    for (const client of this.clients) client.destroy();
    await this.options.upstream.close();
    this.settle();
  }

  private waitForClients(): void {
    const { idleMilliseconds } = this.options;
    if (idleMilliseconds === undefined) return;
    clearTimeout(this.idle);
    this.idle = setTimeout(() => {
      if ([...this.callers].some(isProcessRunning)) this.waitForClients();
      else void this.end(`no connection for ${idleMilliseconds / 1000} s, and no caller is running`);
    }, idleMilliseconds);
  }

  private accept(client: Socket): void {
    clearTimeout(this.idle);
    this.lastAccept = performance.now();
    this.clients.add(client);
    client.on("error", () => {});
    client.once("close", () => {
      this.clients.delete(client);
      if (this.clients.size === 0 && this.ending === undefined) this.waitForClients();
    });
    client.once("data", (first: Buffer) => {
      client.pause();
      if (first[0] !== TLS_HANDSHAKE) this.handleCommand(client, first.toString("latin1"));
      else this.forward(client, first).catch((error: unknown) => this.fail(client, error));
    });
  }

  private handleCommand(client: Socket, command: string): void {
    client.destroy();
    if (command === END_COMMAND) void this.end("on request");
    else if (command.startsWith(CALLER_COMMAND)) this.callers.add(Number(command.slice(CALLER_COMMAND.length)));
    else if (command.startsWith(SPARE_COMMAND)) this.addSpare(command.slice(SPARE_COMMAND.length));
  }

  private addSpare(offer: string): void {
    const [pid = 0, port = 0] = /^\d+ \d+$/.test(offer) ? offer.split(" ").map(Number) : [];
    if (port < 1 || port > 65_535 || port === this.port || this.spares.get(port) === pid) return;
    this.spares.set(port, pid);
    this.options.log(`process ${pid} has a spare relay on port ${port}`);
  }

  /**
   * Logs a forwarding error and drops that client. The relay keeps running, so that the next connection tries again,
   * because some callers have no other way to trigger a retry.
   */
  private fail(client: Socket, error: unknown): void {
    this.options.log(error instanceof Error ? error.message : String(error));
    client.destroy();
  }

  /**
   * Forwards a client's connection to the API. A broken tunnel may still accept connections, so the client's first data
   * is buffered, and sent again through a new tunnel if the API doesn't answer. After a failure, the spare relays are
   * tried first, so that clients don't time out on a route that stays broken.
   */
  private async forward(client: Socket, first: Buffer): Promise<void> {
    const sentChunks = [first];
    for (let attempt = 1; attempt <= FORWARD_ATTEMPTS; attempt++) {
      if (client.destroyed) return;
      if (this.hasUpstreamFailed && (await this.forwardToSpare(client, sentChunks))) return;
      try {
        if (await this.forwardToUpstream(client, sentChunks)) return;
      } catch (error) {
        this.hasUpstreamFailed = true;
        if (await this.forwardToSpare(client, sentChunks)) return;
        throw error;
      }
    }
    throw new Error("the API does not answer");
  }

  private async forwardToUpstream(client: Socket, sentChunks: Buffer[]): Promise<boolean> {
    const endpoint = await this.options.upstream.getEndpoint();
    const start = performance.now();
    const server = await pipeAfterFirstAnswer(client, endpoint, sentChunks, ANSWER_TIMEOUT_MILLISECONDS);
    if (server !== undefined) {
      this.watchDeliveries(server);
      this.watchSilence(Buffer.concat(sentChunks));
      return true;
    }
    // A tunnel that delivers data to other clients works. It is only busy, or one server behind it is down.
    const since = this.connections.size > 0 ? performance.now() - ANSWER_TIMEOUT_MILLISECONDS : start;
    if (this.lastDelivery > since || this.ending !== undefined) return false;
    this.hasUpstreamFailed = true;
    const isTooSoon = performance.now() - this.lastLoss < REPLACEMENT_INTERVAL_MILLISECONDS;
    if (isTooSoon && this.lostEndpoints.size >= IMMEDIATE_REPLACEMENTS) return false;
    this.lostEndpoints.add(endpoint);
    this.lastLoss = performance.now();
    this.options.log("lost the connection to the API");
    await this.options.upstream.lost(endpoint);
    return false;
  }

  private watchDeliveries(server: Socket): void {
    const record = (): void => {
      this.hasUpstreamFailed = false;
      this.lastDelivery = performance.now();
      this.lostEndpoints.clear();
      this.silence?.refresh();
    };
    record();
    this.connections.add(server);
    server.on("data", record).once("close", () => this.connections.delete(server));
  }

  /**
   * Checks the upstream whenever the open connections have been silent for too long. The relay connects to itself and
   * repeats `hello`, a client's first TLS message, which the API has answered before. If there is no answer now, the
   * tunnel is given up as for any other client, which closes its connections.
   */
  private watchSilence(hello: Buffer): void {
    const { silenceMilliseconds } = this.options;
    if (silenceMilliseconds === undefined || this.ending !== undefined) return;
    clearTimeout(this.silence);
    this.silence = setTimeout(() => {
      if (this.connections.size === 0) return;
      const check = dial({ host: "127.0.0.1", port: this.port });
      check.on("error", () => {});
      check.once("data", () => check.destroy());
      check.once("close", () => this.silence?.refresh());
      check.write(hello);
    }, silenceMilliseconds).unref();
  }

  private async forwardToSpare(client: Socket, sentChunks: Buffer[]): Promise<boolean> {
    for (const [port, pid] of this.spares) {
      const endpoint = { host: "127.0.0.1", port };
      if (!isProcessRunning(pid)) this.spares.delete(port);
      else if (await pipeAfterFirstAnswer(client, endpoint, sentChunks, SPARE_TIMEOUT_MILLISECONDS)) return true;
    }
    return false;
  }
}

/**
 * Pipes the client and the server into each other once the server has answered, and returns the server's socket.
 * Resolves to undefined if the server doesn't answer. `sentChunks` then contains everything that the client has sent,
 * for a retry.
 *
 * The wait continues after the client has disconnected, because a silent tunnel would otherwise never be noticed while
 * all clients have short timeouts. That wait doesn't keep the process alive.
 */
function pipeAfterFirstAnswer(
  client: Socket,
  endpoint: TcpEndpoint,
  sentChunks: Buffer[],
  milliseconds: number,
): Promise<Socket | undefined> {
  return new Promise((resolve) => {
    const server = dial({ ...endpoint, noDelay: true }).unref();
    const keep = (part: Buffer) => {
      sentChunks.push(part);
      server.write(part);
    };
    const settle = () => {
      clearTimeout(timer);
      client.off("data", keep).pause();
      server.off("close", giveUp);
    };
    const giveUp = () => {
      settle();
      server.destroy();
      resolve(undefined);
    };
    const timer = setTimeout(giveUp, milliseconds).unref();
    server.on("error", () => {});
    server.once("close", giveUp);
    server.once("data", (first: Buffer) => {
      settle();
      resolve(server);
      if (client.destroyed) return void server.destroy();
      client.write(first);
      client.once("close", () => server.destroy());
      server.once("close", () => client.destroySoon());
      client.pipe(server).pipe(client);
    });
    for (const part of sentChunks) server.write(part);
    client.on("data", keep).resume();
  });
}
