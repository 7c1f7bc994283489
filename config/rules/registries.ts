/**
 * Validates that nodes can reach the ECR registries in `applications.images`, and that each registry login would be
 * used.
 */
import { isEcrHost, listEcrImageSources } from "../schema/ecr";
import { getLowercaseUrlHost } from "../schema/host-schema";
import { getArnPartition, validateRegionName } from "../schema/regions";
import { type RuleViolation, type ValidationRule, violationIf } from "./validation-rule";

const checkEcrSources: ValidationRule = ({ account, applications, network, registryMirrors }) => {
  const home = account?.region;
  if (home === undefined || applications?.ecrCredentialProvider === false) return [];
  const images = applications?.images ?? [];
  const sources = listEcrImageSources(images, registryMirrors ?? []);
  const example = `${account?.id}.dkr.ecr.${home}.amazonaws.com/shop/`;
  const misspelled = images.flatMap((image, index) =>
    violationIf(
      /(?:^|\.)dkr[.-]ecr[.-]/.test(image?.split("/")[0] ?? "") && listEcrImageSources([image], []).length === 0,
      ["applications", "images", index],
      "is not the name of an ECR registry",
      `write the 12 digits of the account and the region, for example "${example}"`,
    ),
  );
  const unreachable = sources.flatMap(({ index, host, account: owner, region }): readonly RuleViolation[] => {
    const path = ["applications", "images", index];
    const local = `${owner}.dkr.ecr.${home}.amazonaws.com`;
    if (validateRegionName(region) !== undefined || getArnPartition(region) !== getArnPartition(home)) {
      const fix = `correct the region: the workers' IAM role exists only in the partition of ${home}`;
      return [{ path, wrong: "is in a region that workers cannot sign in to", fix }];
    }
    return violationIf(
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
const checkLogins: ValidationRule = ({ registryLogins, registryMirrors }) => {
  const mirrors = (registryMirrors ?? []).flatMap((mirror) =>
    mirror?.endpoint === undefined
      ? []
      : [
          {
            registry: mirror.registry,
            name: getLowercaseUrlHost(mirror.endpoint),
            address: mirror.endpoint.split("/")[2],
          },
        ],
  );
  return (registryLogins ?? []).flatMap((login, index) => {
    const registry = login?.registry;
    if (registry === undefined) return [];
    const path = ["registryLogins", index, "registry"];
    const matchingMirror = mirrors.find(
      (mirror) => mirror.registry === registry || mirror.name === registry.split(":")[0],
    );
    return [
      ...violationIf(
        isEcrHost(registry),
        path,
        "is ECR, whose passwords expire after 12 hours",
        "remove it, and list the repositories in applications.images: workers then sign in with their IAM role",
      ),
      ...violationIf(
        matchingMirror !== undefined && !mirrors.some(({ address }) => address === registry),
        path,
        "would not be used, because nodes connect to the mirror's address",
        `write "${matchingMirror?.address}", as in the mirror's endpoint`,
      ),
    ];
  });
};

/** The validation rules for ECR image sources and registry logins. */
export const REGISTRY_VALIDATION_RULES: readonly ValidationRule[] = [checkEcrSources, checkLogins];
