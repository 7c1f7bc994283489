/** Builds the document of `logs.talosHandshakes`, for machine configurations and the control plane's user data. */
import { createTalosDocument } from "./document";

/**
 * Returns the document that makes the Talos API log each failed TLS handshake with the client's address, which gRPC
 * does only at the level `info`. Talos can't limit a variable to one service, so its other services get it too.
 */
export function buildHandshakeLogDocuments({
  talosHandshakes,
}: {
  readonly talosHandshakes?: boolean | undefined;
}): readonly object[] {
  const variables = { GRPC_GO_LOG_SEVERITY_LEVEL: "info" };
  return talosHandshakes === true ? [createTalosDocument("EnvironmentConfig", { variables })] : [];
}
