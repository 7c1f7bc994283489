/** The common part of all plugins of the Pulumi engine: listens on loopback, prints its port, and exits when the engine has ended. */
import * as grpc from "@grpc/grpc-js";

/** Milliseconds between checks whether the engine still runs. After a kill no plugin may stay and give the next engine outdated answers. */
const ENGINE_WATCH = 100;

/** 400 MiB, the engine's own limit for messages. */
const MESSAGE_LIMIT = 400 * 2 ** 20;

export function servePlugin(service: grpc.ServiceDefinition, implementation: grpc.UntypedServiceImplementation): void {
  void listen().then(({ server, port }) => {
    server.addService(service, implementation);
    process.stdout.write(`${port}\n`);
  });
  endWithEngine();
}

export function listen(): Promise<{ readonly server: grpc.Server; readonly port: number }> {
  const server = new grpc.Server({
    "grpc.max_receive_message_length": MESSAGE_LIMIT,
    "grpc.max_send_message_length": MESSAGE_LIMIT,
    "grpc.enable_channelz": 0,
  });
  return new Promise((resolve, reject) => {
    server.bindAsync("127.0.0.1:0", grpc.ServerCredentials.createInsecure(), (error, port) =>
      error === null ? resolve({ server, port }) : reject(error),
    );
  });
}

/** When a process ends, its children get another parent. */
function endWithEngine(): void {
  const engine = process.ppid;
  setInterval(() => {
    if (process.ppid !== engine) process.exit(0);
  }, ENGINE_WATCH);
}

export type Unary<Request, Response> = (request: Request) => Response | Promise<Response>;

/** Handles a call with a single answer. An error becomes the error of the call, with its message. */
export function unary<Request, Response>(answer: Unary<Request, Response>): grpc.handleUnaryCall<Request, Response> {
  return (call, callback) => {
    Promise.resolve()
      .then(() => answer(call.request))
      .then(
        (response) => callback(null, response),
        (error: unknown) =>
          callback({
            code: grpc.status.UNKNOWN,
            details: error instanceof Error ? error.message : String(error),
          }),
      );
  };
}
