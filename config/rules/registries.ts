/**
 * Validates that nodes can reach the ECR registries in `applications.images`, and that each registry login would be
 * used.
 */
import { isEcrHost, listEcrSources } from "../schema/ecr";
import { hostOf } from "../schema/host-schema";
import { arnPartition, checkRegion } from "../schema/regions";
import { type Finding, type Rule, when } from "./rule";

const ecrSources: Rule = ({ account, applications, network, registryMirrors }) => {
  const home = account?.region;
  if (home === undefined || applications?.ecrCredentialProvider === false) return [];
  const images = applications?.images ?? [];
  const sources = listEcrSources(images, registryMirrors ?? []);
  const example = `${account?.id}.dkr.ecr.${home}.amazonaws.com/shop/`;
  const misspelled = images.flatMap((image, index) =>
    when(
      /(?:^|\.)dkr[.-]ecr[.-]/.test(image?.split("/")[0] ?? "") && listEcrSources([image], []).length === 0,
      ["applications", "images", index],
      "is not the name of an ECR registry",
      `write the 12 digits of the account and the region, for example "${example}"`,
    ),
  );
  const unreachable = sources.flatMap(({ index, host, account: owner, region }): readonly Finding[] => {
    const path = ["applications", "images", index];
    const local = `${owner}.dkr.ecr.${home}.amazonaws.com`;
    if (checkRegion(region) !== undefined || arnPartition(region) !== arnPartition(home)) {
      const fix = `correct the region: the workers' IAM role exists only in the partition of ${home}`;
      return [{ path, wrong: "is in a region that workers cannot sign in to", fix }];
    }
    return when(
      network?.mode === "isolated" && host !== local,
      path,
      "cannot be reached when network.mode is isolated",
      `${region === home ? "" : `replicate the repositories to ${home}, and `}use ${local}, which the VPC endpoints serve`,
    );
  });
  return [...misspelled, ...unreachable];
};

/**
 * Rejects registry logins for ECR, and logins that nodes would not use. Talos looks up a login by the host and port
 * that it connects to, exactly as they are written in the mirror's URL.
 */
const logins: Rule = ({ registryLogins, registryMirrors }) => {
  const mirrors = (registryMirrors ?? []).flatMap((mirror) =>
    mirror?.endpoint === undefined
      ? []
      : [{ registry: mirror.registry, name: hostOf(mirror.endpoint), address: mirror.endpoint.split("/")[2] }],
  );
  return (registryLogins ?? []).flatMap((login, index) => {
    const registry = login?.registry;
    if (registry === undefined) return [];
    const path = ["registryLogins", index, "registry"];
    const meant = mirrors.find((mirror) => mirror.registry === registry || mirror.name === registry.split(":")[0]);
    return [
      ...when(
        isEcrHost(registry),
        path,
        "is ECR, whose passwords expire after 12 hours",
        "remove it, and list the repositories in applications.images: workers then sign in with their IAM role",
      ),
      ...when(
        meant !== undefined && !mirrors.some(({ address }) => address === registry),
        path,
        "would not be used, because nodes connect to the mirror's address",
        `write "${meant?.address}", as in the mirror's endpoint`,
      ),
    ];
  });
};

/** The validation rules for ECR image sources and registry logins. */
export const REGISTRY_RULES: readonly Rule[] = [ecrSources, logins];
