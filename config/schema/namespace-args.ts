/**
 * Validates the arguments of `ApplicationNamespace` at run time, because Pulumi runs a program without checking its
 * types.
 */
import { z } from "zod";
import type { Problem } from "../error";
import { IssueReader } from "../read/issue";
import { placeAt } from "../read/schema-walk";
import { render, renderPath } from "../read/secret-text";
import { type AllowContext, checkAllow } from "./allow";
import type { Gateway } from "./gateways";
import {
  checkHostnameDomains,
  checkHostnames,
  checkRouting,
  findNestedHostnames,
  type Routing,
  reachableSchema,
} from "./hostnames";
import type { Fault } from "./key";
import { quotaSchema } from "./quota-schema";
import { DNS_LABEL, text } from "./text-schema";

const routing = { reachable: reachableSchema, hostnames: z.array(z.string()).optional() };
export const routingSchema = z.object(routing);
const argsSchema = z.strictObject({
  name: text(DNS_LABEL, "must be a DNS label", "use up to 63 lower-case letters, digits and dashes"),
  allow: z.unknown().optional(),
  quota: quotaSchema.optional(),
  podSecurity: z.enum(["restricted", "privileged"]).optional(),
  ...routing,
});

/** Returns all problems in the arguments of an `ApplicationNamespace`. */
export function checkNamespaceArgs(
  args: { readonly name: string; readonly allow?: unknown },
  destinations: AllowContext["destinations"],
  gateways: readonly Gateway[] = [],
): readonly Problem[] {
  const valid = routingSchema.safeParse(args).data ?? {};
  const faults = [
    ...checkAllow(args.allow, { namespace: args.name, destinations }),
    ...checkHostnames(valid),
    ...checkRouting(valid, gateways),
  ];
  return [
    ...new IssueReader(argsSchema, args).problems(argsSchema.safeParse(args).error?.issues ?? []),
    ...faults.map((fault) => describeFault(args, fault)),
  ].map(removePrefix);
}

/**
 * Returns warnings about host names that the namespace's gateways don't serve, or that their certificates don't cover.
 * The arguments must already be valid.
 */
export function warnOfHostnames(args: Routing, gateways: readonly Gateway[]): readonly Problem[] {
  const unserved = checkHostnameDomains(args, gateways).map((fault) => describeFault(args, fault));
  return [...unserved.map(removePrefix), ...findNestedHostnames(args, gateways)];
}

function describeFault(args: object, { at = [], wrong, fix }: Fault): Problem {
  const { value } = placeAt(argsSchema, args, at);
  return { path: renderPath(at), message: wrong, ...(value === undefined ? {} : { got: render(value) }), fix };
}

/**
 * Removes the "palisade:" prefix from a problem's path, because the path names a component's argument and not a stack
 * file key.
 */
function removePrefix(problem: Problem): Problem {
  return { ...problem, path: problem.path.replace(/^palisade:/, "") };
}
