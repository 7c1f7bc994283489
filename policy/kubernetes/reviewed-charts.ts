import type { ResourceView } from "../stack/stack";

/**
 * SHA-256 of the archives of Palisade's own charts, by name. Their objects are not in the stack: `npm run test:charts` renders them with the values of the add-ons and
 * judges what comes out.
 */
export const REVIEWED_CHARTS: Readonly<Record<string, string>> = {
  cilium: "0c7592eb75179ecf46dd3ec22145916f0164c4401214ea15afb5b230b1d11a21",
  "aws-cloud-controller-manager": "3da2227e83bce236b8278903fb87ad0bc33c5d4da8e5dd521b974ec0c740886f",
  "metrics-server": "084e6edb680cf4e2acc30bd496568c53fdf663cbacf6e17876b25785c35b7a13",
  "gateway-api": "356c2b8e286a964dc20995435659ad1095386329974793af10bbfe3eff977fe5",
  "aws-ebs-csi-driver": "af082a48b9117b948777cb585b753b58b397a4b1c929f809e14661b84bb911bb",
  "snapshot-controller": "fca7813bc103b7b341f0724a2e154c0b421f603f5698ef1b29a868ef43e0cd4e",
  "cluster-autoscaler": "90276dafe65cf5d4328ef8313baf6cfb9d130683e0c9f3c28a03b4d8a9ed8f6e",
  "cert-manager": "9ec67938b2981d8b333af61b3fcf53e26b4f6f5deb7ccda3de4ea116bb373a17",
  falco: "2a767d6aeccf2392c5e263ae1f5e0950520affe3a9908ff7986ac213649c45b4",
  flux2: "3fb83376c55eb7df91062330efbe58238c1ed9702db298a4774f85ea0de2650d",
};

/** Whether the component that installs the add-ons, and all other objects of the stack file, created the resource. */
export function isFromAddOns({ urn }: Pick<ResourceView, "urn">): boolean {
  return urn.split("::")[2]?.includes("palisade:kubernetes:AddOns$") === true;
}

/** The chart's name, if Palisade's component installs a reviewed archive. add-on-values.ts checks the stack file's values. */
export function findReviewedChart({ urn, props }: ResourceView): string | undefined {
  if (!isFromAddOns({ urn })) return undefined;
  return Object.entries(REVIEWED_CHARTS).find(([, digest]) => String(props["chart"]).includes(digest))?.[0];
}
