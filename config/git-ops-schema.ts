/** Git repositories of application teams, which Flux applies. */
import { z } from "zod";
import type { Allowed } from "./allow";
import { checkHostnames } from "./hostnames";
import { checked, key, repeated } from "./key";
import { quotaSchema } from "./quota-schema";
import { DNS_LABEL, flag, text } from "./text-schema";

/** Namespaces of Kubernetes and of the add-ons. */
const TAKEN = /^(?:cert-manager|cilium-secrets|default|flux-system|gateway|kube-.*)$/;

const repositorySchema = z.strictObject({
  namespace: key(
    checked(text(DNS_LABEL, "must be a DNS label", "use up to 63 lower-case letters, digits and dashes"), (name) =>
      TAKEN.test(name)
        ? { wrong: "is a namespace of the cluster itself", fix: "use the name of the team or the application" }
        : undefined,
    ),
    {
      meaning: "Namespace that the stack creates for the repository. Nothing outside it can be changed from there.",
      limits: "DNS label, 1 to 63 characters, each once; no namespace of the cluster itself",
      example: "shop",
    },
  ),
  url: key(
    text(
      /^https:\/\/[a-z0-9.-]+(?::443)?\/[\w./~-]+$/,
      "must be an https address without a user name",
      'write for example "https://github.com/example/shop"; what a private repository needs belongs in `signIn`',
    ),
    {
      meaning: "Address of the repository, on the internet.",
      limits: "https on port 443, without a user name or a password",
      example: "https://github.com/example/shop",
    },
  ),
  branch: key(
    text(
      /^(?![-/])(?!.*(?:\.\.|\/\/))[\w./-]{1,200}(?<![./])$/,
      "must be the name of a branch",
      'write for example "main"',
    ).default("main"),
    { meaning: "Branch that is applied.", limits: "a branch, 1 to 200 characters", example: "main" },
  ),
  path: key(
    text(
      /^\.(?:\/(?!\.\.?(?:\/|$))[\w.-]+)*\/?$/,
      "must be a folder of the repository",
      'begin with "./", for example "./deploy"',
    ).default("./"),
    {
      meaning: "Folder with the manifests, or with a kustomization.yaml.",
      limits: 'begins with "./"; no ".."',
      example: "./deploy",
    },
  ),
  signIn: key(
    text(DNS_LABEL, "must be the name of a Secret", "use up to 63 lower-case letters, digits and dashes").optional(),
    {
      meaning:
        "Secret in the namespace with `username` and `password` for a private repository. Make it with kubectl once the namespace exists.",
      limits: "DNS label, 1 to 63 characters",
      absent: "a public repository",
      example: "git",
    },
  ),
  reachable: flag(false, {
    meaning: "Whether routes of the namespace may use the gateway, so that clients outside the cluster reach it.",
    example: true,
  }),
  hostnames: key(z.array(z.string()).optional(), {
    meaning:
      "The only host names that routes of the namespace may use. No other namespace may use them, unless it lists them too.",
    limits:
      "at least one; no wildcards; directly below `applications.domain`, which a name without a dot is; needs `reachable`",
    absent: "the namespace's own name is reserved, and routes may use any name that no other namespace has",
    example: ["shop", "www"],
  }),
  // The entries are checked in config/rules/applications.ts, together with the destinations that they name.
  allow: key(z.record(z.string(), z.custom<Allowed>()).optional(), {
    meaning: "Traffic that the namespace's default deny lets through, by a name for each entry.",
    limits: "each entry has `from`, `to` and `ports`, as in docs/guides/applications.md",
    absent: "only DNS, and what the repository's own NetworkPolicies allow",
    example: { api: { from: { app: "web" }, to: "kubernetes-api" } },
  }),
  quota: key(quotaSchema.optional(), {
    meaning: "Limits for all pods of the namespace together.",
    absent: "the defaults of its keys",
  }),
  wait: flag(true, {
    meaning: "Whether the Kustomization is Ready only when everything that it applied is healthy.",
    example: false,
  }),
});

const repositories = checked(z.array(checked(repositorySchema, checkHostnames)), (list) =>
  repeated(
    list.map(({ namespace }) => namespace),
    (index) => [index, "namespace"],
  ),
);

export const gitOpsSchema = z.strictObject({
  repositories: key(repositories.default([]), {
    meaning: "Repositories that Flux applies, each to a namespace of its own. Flux is only installed if there is one.",
    limits: "not when isolated, because Git hosts cannot be reached",
  }),
});
