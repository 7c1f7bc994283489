/**
 * Adds random values to a lab node's etcd, from inside the node's network namespace. It writes to etcd directly,
 * because the API server would keep all values in memory.
 */
import { randomBytes, randomUUID } from "node:crypto";
import { json } from "node:stream/consumers";
import { Client, credentials } from "@grpc/grpc-js";
import { Writer } from "protobufjs";

/** The input of this script: the TLS credentials for etcd, and how many MiB to add. */
export interface EtcdFillRequest {
  readonly ca: string;
  readonly crt: string;
  readonly key: string;
  readonly mib: number;
}

/** The size of each value, chosen so that it takes 1 MiB together with its key and bbolt's headers. */
const VALUE_BYTES = 2 ** 20 - 1024;

async function fill(): Promise<void> {
  const { ca, crt, key, mib } = (await json(process.stdin)) as EtcdFillRequest;
  const tls = credentials.createSsl(Buffer.from(ca), Buffer.from(key), Buffer.from(crt));
  const client = new Client("127.0.0.1:2379", tls, {
    "grpc.ssl_target_name_override": "localhost",
    "grpc.enable_http_proxy": 0,
  });
  for (let count = 0; count < mib; count++) {
    // The tags 10 and 18 encode fields 1 (key) and 2 (value) of etcd's PutRequest.
    const request = Writer.create()
      .uint32(10)
      .string(`/bench/${randomUUID()}`)
      .uint32(18)
      .bytes(randomBytes(VALUE_BYTES));
    await new Promise<void>((resolve, reject) =>
      client.makeUnaryRequest(
        "/etcdserverpb.KV/Put",
        () => Buffer.from(request.finish()),
        String,
        {},
        (error) => (error ? reject(error) : resolve()),
      ),
    );
  }
  client.close();
}

void fill();
