/** Checks whether Flux applies the teams' repositories. A problem only warns, because it doesn't stop a deployment. */
import { findKubernetesObject, type KubernetesApiConnection } from "../kubernetes/api";
import {
  adviseOnStuckFluxObject,
  describeStuckFluxObject,
  formatFluxObjectName,
  readFluxStates,
  summarizeFluxStates,
} from "../kubernetes/flux";
import type { DiagnosisContext } from "./context";
import { type DiagnosisFinding, type DiagnosisFindings, passIfNoFindings } from "./finding";

/** Reports the stuck objects of one namespace or of all. There is no finding if Flux has no objects there. */
export async function diagnoseFlux(
  { now, signal }: Pick<DiagnosisContext, "now" | "signal">,
  api: KubernetesApiConnection,
  namespace?: string,
): Promise<DiagnosisFindings> {
  const states = (await readFluxStates((path) => findKubernetesObject(api, path), now, { namespace, signal })) ?? [];
  if (states.length === 0) return [];
  const { counts, stuck, suspended } = summarizeFluxStates(states);
  const more = counts.stuck - stuck.length;
  const problems = stuck.map(
    (object): DiagnosisFinding => ({
      status: "warn",
      summary: describeStuckFluxObject(object),
      evidence: [{ title: "Flux's message", lines: [object.message] }],
      next: `${adviseOnStuckFluxObject(object)}.`,
    }),
  );
  if (more > 0) problems.push({ status: "warn", summary: `${more} more objects are stuck` });
  return [
    ...passIfNoFindings(problems, "no object is stuck"),
    ...suspended.map(
      (object): DiagnosisFinding => ({ status: "pass", summary: `${formatFluxObjectName(object)} is suspended` }),
    ),
  ];
}
