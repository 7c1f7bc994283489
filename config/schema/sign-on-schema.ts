/** Defines `access.singleSignOn`, the OIDC single sign-on for the Kubernetes API. */
import { z } from "zod";
import { access, CONTROL_PLANE } from "./effects";
import { checked, key, repeated, withDefaults } from "./key";
import { text } from "./text-schema";

const MOST_GROUPS = 20;

/** Creates a key that lists the identity provider's groups for one Kubernetes role. */
function groups(meaning: string) {
  const name = text(
    /^[^\s\p{Cc}](?:[^\p{Cc}]{0,253}[^\s\p{Cc}])?$/u,
    "must be the name of a group",
    "write it as the identity provider does",
  );
  const names = checked(z.array(name), (list) =>
    list.length > MOST_GROUPS
      ? { wrong: `must name at most ${MOST_GROUPS} groups`, fix: "create a nested group at the identity provider" }
      : repeated(list),
  );
  return key(names.default([]), {
    meaning,
    limits: `at most ${MOST_GROUPS} names of groups, 1 to 255 characters each`,
    example: ["platform-team"],
    onChange: [access("changes who has this role in Kubernetes")],
  });
}

/** Creates the schema of a JWT claim's name, with the given default. */
const claim = (value: string) =>
  text(/^[\w./:-]{1,200}$/, "must be the name of a claim", `write for example "${value}"`).default(value);

export const signOnGroupsSchema = z.strictObject({
  administrators: groups("Groups that get `cluster-admin`."),
  sre: groups("Groups that restart and scale workloads, drain nodes and read logs, but no secrets."),
  developers: groups("Groups that read workloads, events and logs, but no secrets."),
  backup: groups("Groups that read PVCs and manage VolumeSnapshots."),
  monitoring: groups("Groups that read metrics."),
});

export const SIGN_ON = [CONTROL_PLANE, access("changes which identities Kubernetes accepts")];

export const singleSignOnSchema = z.strictObject({
  issuerUrl: key(
    text(
      /^https:\/\/[a-z0-9.-]+(?::443)?(?:\/[\w./~-]*)?$/,
      "must be an https URL",
      'write it exactly as the identity provider\'s tokens have it in "iss"',
    ),
    {
      meaning: "Issuer URL of the identity provider, as in the `iss` claim of its tokens.",
      limits: "https on port 443, without parameters",
      example: "https://login.example.com/realms/example",
      onChange: SIGN_ON,
    },
  ),
  clientId: key(text(/^[\w.:/@-]{1,200}$/, "must be a client id", "copy it from the identity provider"), {
    meaning: "Client ID, the audience of the tokens. Use a public client, without a secret.",
    limits: "1 to 200 letters, digits and _.:/@-",
    example: "palisade",
    onChange: SIGN_ON,
  }),
  usernameClaim: key(claim("email"), {
    meaning: "Claim with the name that the audit log shows, after `sso:`.",
    limits: "name of a claim",
    example: "email",
    onChange: SIGN_ON,
  }),
  groupsClaim: key(claim("groups"), {
    meaning: "Claim with the user's groups.",
    limits: "name of a claim",
    example: "groups",
    onChange: SIGN_ON,
  }),
  groups: key(withDefaults(signOnGroupsSchema), {
    meaning: "Maps groups of the identity provider to [RBAC roles](../guides/access.md).",
  }),
});
