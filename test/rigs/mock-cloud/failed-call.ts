/**
 * Fails a creation or an update halfway, as Pulumi's bridge does for a resource of Terraform's SDK: the error carries the planned outputs, which the engine
 * then stores (pkg/tfbridge/provider.go in the bridge 3.133.0).
 */
import { Metadata } from "@grpc/grpc-js";
import { ErrorResourceInitFailed } from "@pulumi/pulumi/proto/provider_pb";
import { Status } from "@pulumi/pulumi/proto/status_pb";
import { Any } from "google-protobuf/google/protobuf/any_pb";
import type { Struct } from "google-protobuf/google/protobuf/struct_pb";

/** The environment variable with the URN of the resource whose call fails. */
export const FAILED_CALL = "PALISADE_REHEARSAL_FAILED_CALL";

export function isCallFailing(urn: string): boolean {
  return process.env[FAILED_CALL] === urn;
}

export function createHalfwayError(verb: "creating" | "updating", urn: string, id: string, planned: Struct): Error {
  const reason = `${verb} ${urn}: AccessDenied`;
  const failure = new ErrorResourceInitFailed().setId(id).setProperties(planned).setReasonsList([reason]);
  const detail = new Any();
  detail.pack(failure.serializeBinary(), "pulumirpc.ErrorResourceInitFailed");
  const status = new Status().setCode(2).setMessage(reason).setDetailsList([detail]);
  const metadata = new Metadata();
  metadata.set("grpc-status-details-bin", Buffer.from(status.serializeBinary()));
  return Object.assign(new Error(reason), { metadata });
}
