import { planStandbyPodImageAndEnvRewrites } from "../../model/standby";
import { prodConfig } from "../support/model/environments";

const OWN = prodConfig.account.id;
const OTHER = "999988887777";
const lost = (account: string, path = "shop/") => `${account}.dkr.ecr.eu-north-1.amazonaws.com/${path}`;
const local = (account: string, path = "shop/") =>
  `${account}.dkr.ecr.${prodConfig.account.region}.amazonaws.com/${path}`;

test.each([
  ["the account's own repositories", [lost(OWN), local(OWN)], [[lost(OWN), local(OWN)]]],
  ["a shared registry that has a replica", [lost(OTHER), local(OTHER)], [[lost(OTHER), local(OTHER)]]],
  ["a primary in another account", [lost(OTHER), local(OWN)], [[lost(OTHER), local(OWN)]]],
  ["no registry without a replica", [lost(OTHER), lost(OWN), local(OWN)], [[lost(OWN), local(OWN)]]],
  ["no path without a replica", [lost(OWN, "blog/"), lost(OWN), local(OWN)], [[lost(OWN), local(OWN)]]],
  ["no shared registry into the whole own one", [lost(OTHER), local(OWN, "")], []],
  ["a path into a whole registry", [lost(OWN), local(OWN, "")], [[lost(OWN), local(OWN)]]],
])("images are redirected only to an allowed source: %s", (_, images, expected) => {
  const standby = { region: "eu-north-1", stage: "waiting" } as const;
  const config = { ...prodConfig, standby, registryMirrors: [], applications: { ...prodConfig.applications, images } };
  expect(planStandbyPodImageAndEnvRewrites(config).images.map(({ from, to }) => [from, to])).toEqual(expected);
});
