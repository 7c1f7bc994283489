/** Lets the many requests of a drain share a few connections, because TLS handshakes would use most of its CPU time. */
import { Agent } from "node:https";

export const MAX_POOLED_CONNECTIONS = 20;

/**
 * Calls `use` with a value for `KubernetesApiConnection.pool`, and closes the pool's connections afterwards. Lambda
 * freezes a function between invocations, so a connection that outlived one could be dead in the next.
 */
export async function withConnectionPool<T>(use: (pool: Agent) => Promise<T>): Promise<T> {
  const pool = new Agent({ keepAlive: true, maxSockets: MAX_POOLED_CONNECTIONS });
  try {
    return await use(pool);
  } finally {
    pool.destroy();
  }
}
