/** Blocks that are told of some networks, read again: the narrowest that holds a network must say whether it is one of them. */

import fc from "fast-check";
import { summarizeCidrBlocks } from "../../../cli/evaluate/flows";
import { blockContains, type CidrBlock, parseCidrBlock } from "../../../policy/network/cidr-block";
import { IpAddressPartition } from "../../../policy/reachability/addresses";

/** Few addresses, so that blocks hold each other and stand side by side. */
const block = fc
  .tuple(fc.integer({ min: 0, max: 15 }), fc.integer({ min: 28, max: 32 }))
  .map(([last, prefix]) => `198.51.100.${last - (last % 2 ** (32 - prefix))}/${prefix}`);

function blockOf(text: string): CidrBlock {
  const parsed = parseCidrBlock(text);
  if (parsed === undefined) throw new Error(`${text} is no block`);
  return parsed;
}

test("some of many networks are described by the narrowest blocks", () => {
  fc.assert(
    fc.property(
      fc.uniqueArray(fc.tuple(block, fc.boolean()), { selector: ([text]) => text, minLength: 1 }),
      (given) => {
        const networks = given.map(([text, isMeant]) => ({ text, isMeant, block: blockOf(text) }));
        const addresses = new IpAddressPartition(networks.map((network) => network.block));
        const kindOf = (network: { readonly block: CidrBlock }) => addresses.of(network.block).from;
        const told = summarizeCidrBlocks(
          addresses,
          new Set(networks.filter(({ isMeant }) => isMeant).map(kindOf)),
          networks.map(kindOf).toSorted((a, b) => a - b),
        );
        const read = told.map((text) => ({
          isMeant: !text.startsWith("not "),
          block: blockOf(text.replace("not ", "")),
        }));
        for (const network of networks) {
          const around = read.filter((one) => blockContains(one.block, network.block));
          const narrowest = around.toSorted((a, b) => b.block.prefix - a.block.prefix)[0];
          expect([network.text, narrowest?.isMeant ?? false]).toEqual([network.text, network.isMeant]);
        }
      },
    ),
    { numRuns: 300 },
  );
});
