/** The common part of all plugins of the Pulumi engine: listens on loopback, prints its port, and exits when the engine has ended. */
import * as grpc from "@grpc/grpc-js";
import { endWithParent } from "./parent-watch";

/** 400 MiB, the engine's own limit for messages. */
const MESSAGE_LIMIT = 400 * 2 ** 20;

export function servePlugin(service: grpc.ServiceDefinition, implementation: grpc.UntypedServiceImplementation): void {
  void listen().then(({ server, port }) => {
    server.addService(service, implementation);
    process.stdout.write(`${port}\n`);
  });
  endWithParent();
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
            ...(error instanceof Error && "metadata" in error && { metadata: error.metadata as grpc.Metadata }),
            details: error instanceof Error ? error.message : String(error),
          }),
      );
  };
}
