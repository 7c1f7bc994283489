/** An isolated environment with ECR sources and a login for its mirror, before the whole policy pack. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { judge } from "../../cli/evaluate/judge";
import { ROOT } from "../../cli/lib/root";
import { SECRET_PLACEHOLDER } from "../../config/read/secret-values";
import { REQUIRED_MIRRORS } from "../../config/schema/registry-schema";
import { RULES } from "../../policy/catalogue";
import { readSuppressions } from "../../policy/suppressions";
import { changed } from "../support/stack/changed-settings";
import { ownStackFile } from "../support/stack/own-environments";
import { recordedStack } from "../support/stack/recorded-environment";

test("has one finding, the password in workers' user data, which the guide's suppression accepts", async () => {
  const images = ["111122223333", "444455556666"].map((id) => `${id}.dkr.ecr.eu-central-1.amazonaws.com/shop/`);
  const network = { mode: "isolated", nat: undefined, endpoints: undefined };
  const base = changed(changed(ownStackFile("staging"), "network", network), "applications", { images });
  const mirror = { endpoint: "https://mirror.example.com", cidrs: ["10.20.112.0/28"] };
  const values = {
    ...base.values,
    "palisade:registryMirrors": JSON.stringify(REQUIRED_MIRRORS.map((registry) => ({ registry, ...mirror }))),
    "palisade:registryLogins": JSON.stringify([{ registry: "mirror.example.com", username: "pull" }]),
    "palisade:registryPasswords": JSON.stringify({ "mirror.example.com": SECRET_PLACEHOLDER }),
  };
  const { judged } = await recordedStack({
    ...base,
    values,
    secretKeys: [...base.secretKeys, "palisade:registryPasswords"],
  });
  const listFailed = (text: string): readonly string[] =>
    judge(judged, RULES, readSuppressions(text, RULES, "2026-12-01"))
      .rules.filter(({ outcome, level }) => level === "mandatory" && ["fail", "inconclusive"].includes(outcome))
      .map(({ policy }) => policy);
  const guide = readFileSync(join(ROOT, "docs", "guides", "images.md"), "utf8");
  expect(listFailed("")).toEqual(["credentials-must-not-be-in-plain-text"]);
  expect(listFailed(/suppressions:[^`]+/.exec(guide)?.[0] ?? "")).toEqual([]);
});
