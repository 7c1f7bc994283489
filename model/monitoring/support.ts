import { getUpstreamSupportStatus, PRODUCT_DISPLAY_NAMES, type TalosOrKubernetes } from "../../config/schema/releases";

/**
 * Returns when upstream support ends for the running versions of Talos and Kubernetes, as texts such as "Kubernetes
 * support ends 2027-06-28". A version that Palisade doesn't know is left out.
 */
export function describeEndOfSupportDates(
  versions: Readonly<Record<TalosOrKubernetes, string>>,
  now: Date,
): readonly string[] {
  return (["talos", "kubernetes"] as const).flatMap((product) => {
    const text = getUpstreamSupportStatus(product, versions[product], now)?.text;
    return text === undefined ? [] : `${PRODUCT_DISPLAY_NAMES[product]} support ${text}`;
  });
}
