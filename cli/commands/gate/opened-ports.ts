/** Finds the connections that a change makes possible. */
import { contains, parseCidr } from "../../../config/schema/cidr";
import { grouped } from "../../../model/grouped";

/** Some added flows were possible before: one that lost ports or addresses, or one to a newly named part of the internet. */
export function findOpened(added: readonly string[], before: readonly string[]): readonly string[] {
  const former = grouped(before.map(parseFlow), ({ path }) => path);
  const isFromInternet = (flow: string) => Number(flow.includes("internet gateway"));
  return added
    .filter((text) => {
      const flow = parseFlow(text);
      const paths = [flow.path, flow.path.replace(/ to [^:]+:/, " to internet:")];
      return !paths.some((path) => former.get(path)?.some((old) => covers(old, flow)));
    })
    .toSorted((a, b) => isFromInternet(b) - isFromInternet(a));
}

interface Flow {
  /** Everything but ports and addresses. */
  readonly path: string;
  readonly ports: readonly [number, number];
  readonly addresses: readonly string[];
}

/** Reads the text that contents.ts writes. */
function parseFlow(text: string): Flow {
  const [, path = text, addresses = ""] = /^(.+) for (.+)$/.exec(text) ?? [];
  const [range = "", first = "0", last = first] = /(?<=: (?:tcp|udp)) (\d+)(?:-(\d+))?/.exec(path) ?? [];
  return { path: path.replace(range, ""), ports: [Number(first), Number(last)], addresses: addresses.split(", ") };
}

function covers(old: Flow, flow: Flow): boolean {
  if (old.ports[0] > flow.ports[0] || old.ports[1] < flow.ports[1]) return false;
  if (old.addresses.join() === flow.addresses.join()) return true;
  // With exceptions ("not 10.0.0.0/24") it counts as opened.
  const blocks = old.addresses.flatMap((address) => parseCidr(address) ?? []);
  return (
    blocks.length === old.addresses.length &&
    flow.addresses
      .map(parseCidr)
      .every((inner) => inner !== undefined && blocks.some((outer) => contains(outer, inner)))
  );
}
