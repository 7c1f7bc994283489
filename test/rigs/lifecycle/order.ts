/** Checks the order of the engine's steps. */
import type { EngineStep } from "../engine/operations";

/** Resources of one control plane whose change takes its etcd member away. */
const MEMBER = ["aws:ec2/instance:Instance", "aws:ec2/networkInterface:NetworkInterface"];
const NAME = /::control-plane-([a-z]+)$/;

interface Span {
  readonly identity: string;
  readonly began: number;
  readonly ended: number;
}

/**
 * Pairs of control planes that changed at the same time, as "a with b". A control plane counts as changing from the start of its first step to the end of its
 * last one, because its member is away between the old instance's end and the new one's start.
 */
export function changedTogether(steps: readonly EngineStep[]): readonly string[] {
  const spans = spansOf(steps);
  return spans.flatMap((one, index) =>
    spans
      .slice(index + 1)
      .filter((other) => one.began < other.ended && other.began < one.ended)
      .map((other) => `${one.identity} with ${other.identity}`),
  );
}

/** Identities of the changed control planes, in the order in which the changes began. */
export function orderOfControlPlanes(steps: readonly EngineStep[]): readonly string[] {
  return spansOf(steps).map(({ identity }) => identity);
}

function spansOf(steps: readonly EngineStep[]): readonly Span[] {
  const spans = new Map<string, Span>();
  for (const { urn, type, began, ended } of steps) {
    const [, identity] = NAME.exec(urn) ?? [];
    if (identity === undefined || !MEMBER.includes(type)) continue;
    const span = spans.get(identity);
    spans.set(identity, {
      identity,
      began: Math.min(span?.began ?? began, began),
      ended: Math.max(span?.ended ?? 0, ended ?? Number.POSITIVE_INFINITY),
    });
  }
  return [...spans.values()].toSorted((a, b) => a.began - b.began);
}
