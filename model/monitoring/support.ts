import { describeSupport, PRODUCT_NAMES, type Product } from "../../config/schema/releases";

/** Such as "Kubernetes support ends 2027-06-28", for each running version that Palisade knows. */
export function listSupportEnds(versions: Readonly<Record<Product, string>>, now: Date): readonly string[] {
  return (["talos", "kubernetes"] as const).flatMap((product) => {
    const text = describeSupport(product, versions[product], now)?.text;
    return text === undefined ? [] : `${PRODUCT_NAMES[product]} support ${text}`;
  });
}
