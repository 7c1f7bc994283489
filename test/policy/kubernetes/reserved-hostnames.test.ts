/** Routes whose host name another namespace reserves. */
import { judge } from "../../../cli/evaluate/judge";
import { resource, stateOf } from "../../support/policy/fixture";

const GATEWAY_API = "kubernetes:gateway.networking.k8s.io/v1";

function warn(hostname: string, lists: Readonly<Record<string, string>> = {}): readonly string[] {
  const namespaces = ["shop", "blog"].map((name) => {
    const annotations = lists[name] === undefined ? {} : { "palisade/hostnames": lists[name] };
    const metadata = { name, labels: { "palisade/reachable": "true" }, annotations };
    return resource("kubernetes:core/v1:Namespace", name, { metadata });
  });
  const gateway = resource(`${GATEWAY_API}:Gateway`, "gateway", {
    metadata: { name: "applications", namespace: "gateway" },
    spec: { listeners: [{ hostname: "*.example.com" }] },
  });
  const route = resource(`${GATEWAY_API}:HTTPRoute`, "web", {
    metadata: { name: "web", namespace: "shop" },
    spec: { hostnames: [hostname] },
  });
  return judge(stateOf(...namespaces, gateway, route), []).warnings;
}

test("warns of a name that another namespace reserves", () => {
  expect(warn("blog.example.com")).toEqual([expect.stringContaining("add the name to the hostnames of shop")]);
  expect(warn("shop.example.com", { blog: "shop" })).toEqual([expect.stringContaining("for the namespace blog")]);
});

test("does not warn of an own, free, shared or released name", () => {
  expect(warn("shop.example.com")).toEqual([]);
  expect(warn("www.example.com")).toEqual([]);
  expect(warn("blog.example.com", { shop: "shop,blog" })).toEqual([]);
  expect(warn("blog.example.com", { blog: "news" })).toEqual([]);
});
