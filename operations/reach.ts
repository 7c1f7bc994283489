/**
 * The host and port to connect to in order to reach an address in the environment. This is the address itself if it can
 * be reached directly, as inside the VPC, and otherwise the local end of a tunnel.
 */
export interface HostAndPort {
  readonly host: string;
  readonly port: number;
}

/**
 * A function that returns the host and port through which an address in the environment can be reached. It rejects if
 * the address can't be reached.
 */
export type ReachableAddressLookup = (address: string, port: number) => Promise<HostAndPort>;

/** Returns the address and port unchanged, for code that needs no tunnel, such as a Lambda function in the VPC. */
export const getDirectHostAndPort: ReachableAddressLookup = async (host, port) => ({ host, port });
