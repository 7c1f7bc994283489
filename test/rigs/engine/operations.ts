/** What the engine did, read from its events: one entry for each step of a resource, in order. */
import type { EngineEvent, StepEventStateMetadata } from "@pulumi/pulumi/automation";

/** Steps by the engine's names. A replacement is "create-replacement" and "delete-replaced", in either order. */
export type StepKind =
  | "create"
  | "update"
  | "delete"
  | "create-replacement"
  | "delete-replaced"
  | "replace"
  | "read"
  | "refresh"
  | "same"
  | "discard-replaced"
  | "remove-pending-replace";

export interface EngineStep {
  readonly kind: StepKind;
  readonly urn: string;
  readonly type: string;
  /** The inputs that differ, by their top-level names. */
  readonly diffs?: readonly string[] | undefined;
  /** Positions of the step's first and last event. `end` is undefined if the step didn't end. */
  readonly began: number;
  readonly ended: number | undefined;
  readonly failed: boolean;
}

export interface Violation {
  readonly policy: string;
  readonly urn: string;
  readonly level: string;
  readonly message: string;
}

/** The engine adds one for each package without a provider in the program. It isn't part of the program, and changes nothing. */
const DEFAULT_PROVIDER = /::pulumi:providers:\w+::default/;

/** The kinds of steps that change something in the cloud. */
const CHANGING: ReadonlySet<string> = new Set(["create", "update", "delete", "create-replacement", "delete-replaced"]);

interface StackSummary {
  readonly policyAnalyzeStackSummaryEvent?: { readonly policyPackName: string };
}

export class EngineLog {
  private readonly events: EngineEvent[] = [];

  readonly add = (event: EngineEvent): void => {
    this.events.push(event);
  };

  /** In the order in which they began. */
  get steps(): readonly EngineStep[] {
    const open = new Map<string, number>();
    const steps: { -readonly [K in keyof EngineStep]: EngineStep[K] }[] = [];
    this.events.forEach((event, place) => {
      const begun = event.resourcePreEvent?.metadata;
      if (begun !== undefined && !DEFAULT_PROVIDER.test(begun.urn)) {
        open.set(`${begun.op} ${begun.urn}`, steps.length);
        steps.push({
          kind: begun.op as StepKind,
          urn: begun.urn,
          type: begun.type,
          diffs: begun.diffs ?? undefined,
          began: place,
          ended: undefined,
          failed: false,
        });
      }
      const done = event.resOutputsEvent?.metadata ?? event.resOpFailedEvent?.metadata;
      if (done === undefined) return;
      const step = steps[open.get(`${done.op} ${done.urn}`) ?? open.get(`refresh ${done.urn}`) ?? -1];
      if (step === undefined) return;
      // Only the last event says whether a refresh found a change, and which.
      if (step.kind === "refresh" && done.op !== "same") step.kind = done.op as StepKind;
      step.ended = place;
      step.failed = event.resOpFailedEvent !== undefined;
    });
    return steps;
  }

  /** The steps that change something. */
  get changes(): readonly EngineStep[] {
    return this.steps.filter(({ kind }) => CHANGING.has(kind));
  }

  get violations(): readonly Violation[] {
    return this.events.flatMap(({ policyEvent }) =>
      policyEvent === undefined
        ? []
        : [
            {
              policy: policyEvent.policyName,
              urn: policyEvent.resourceUrn ?? "",
              level: policyEvent.enforcementLevel,
              message: policyEvent.message,
            },
          ],
    );
  }

  /** Names of the policy packs whose rules about the whole stack ran. */
  get policyPacks(): readonly string[] {
    return this.events.flatMap((event) => {
      // The engine reports this, but the Automation API's types don't have it.
      const summary = (event as StackSummary).policyAnalyzeStackSummaryEvent;
      return summary === undefined ? [] : [summary.policyPackName];
    });
  }

  /** Resources as the program registered them, without the values of secrets. */
  get asked(): readonly StepEventStateMetadata[] {
    return this.events.flatMap(({ resourcePreEvent }) => {
      const state = resourcePreEvent?.metadata.new;
      return state === undefined || state === null ? [] : [state];
    });
  }

  /** Resources with the outputs that their providers returned, without the values of secrets. */
  get returned(): readonly StepEventStateMetadata[] {
    return this.events.flatMap(({ resOutputsEvent }) => resOutputsEvent?.metadata.new ?? []);
  }

  /** Messages of the engine and the program that don't belong to a step. */
  get errors(): readonly string[] {
    return this.events.flatMap(({ diagnosticEvent }) =>
      diagnosticEvent?.severity === "error" ? [diagnosticEvent.message.trim()] : [],
    );
  }
}

export interface NetChange {
  readonly urn: string;
  readonly change: "create" | "update" | "replace" | "delete";
}

/** Changes by resource, sorted. The two steps of a replacement are one change. */
export function netChanges(steps: readonly Pick<EngineStep, "kind" | "urn">[]): readonly NetChange[] {
  const changes = new Map<string, NetChange["change"]>();
  for (const { kind, urn } of steps) {
    if (kind === "create-replacement" || kind === "delete-replaced") changes.set(urn, "replace");
    else if (kind === "create" || kind === "update" || kind === "delete") changes.set(urn, kind);
  }
  return [...changes].map(([urn, change]) => ({ urn, change })).toSorted((a, b) => (a.urn < b.urn ? -1 : 1));
}

/** Whether it is the error of a run that leaves changes to the next run. */
export function reportsHeldChanges(error: string): boolean {
  return error.includes("the stack file is not fully deployed");
}
