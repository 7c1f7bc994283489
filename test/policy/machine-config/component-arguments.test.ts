import { parseBooleanArgument, readComponentArguments } from "../../../policy/machine-config/component-arguments";
import { MachineConfig } from "../../../policy/machine-config/machine-config";
import type { ResourceProperties, ResourceValue } from "../../../policy/stack/value";

function of(extraArgs: ResourceValue, contract: "1.13" | "1.14" = "1.13") {
  const body: ResourceProperties = {
    machine: { type: "controlplane" },
    cluster: { apiServer: { extraArgs }, controllerManager: { extraArgs } },
  };
  return readComponentArguments(new MachineConfig([{ kind: "", body }], contract), "kube-apiserver");
}

describe("component-arguments", () => {
  test("are Talos' defaults if nothing is given", () => {
    expect(of({}).values("anonymous-auth")).toEqual(["false"]);
    expect(of({}).values("enable-admission-plugins")).toEqual(["NodeRestriction"]);
    expect(of({}).values("tls-min-version")).toEqual(["VersionTLS12"]);
    expect(of({}, "1.14").values("tls-min-version")).toEqual(["VersionTLS13"]);
    expect(of({}).values("disable-admission-plugins")).toEqual([]);
    expect(of({}).values("constructor")).toEqual([]);
  });

  test("replace Talos' own, and the last value counts", () => {
    expect(of({ profiling: "true" }).values("profiling")).toEqual(["true"]);
    expect(of({ profiling: ["false", true] }).last("profiling")).toBe("true");
    expect(parseBooleanArgument(of({ profiling: ["false", "true"] }).last("profiling"))).toBe(true);
  });

  test.each([[""], [null], [[]]])("remove Talos' own with %j", (value) => {
    expect(of({ "anonymous-auth": value }).values("anonymous-auth")).toEqual([]);
    expect(parseBooleanArgument(of({ "anonymous-auth": value }).last("anonymous-auth"))).toBeUndefined();
  });

  test("are merged with Talos' own if Talos merges them", () => {
    const name = "enable-admission-plugins";
    expect(of({ [name]: ["A", "B,C"] }).elements(name)).toEqual(["NodeRestriction", "A", "B", "C"]);
    expect(of({ [name]: "" }).elements(name)).toEqual(["NodeRestriction"]);
  });

  test("are read as switches as the components read them", () => {
    for (const value of ["1", "t", "T", "TRUE", "true"])
      expect(parseBooleanArgument(of({ x: value }).last("x"))).toBe(true);
    for (const value of ["0", "f", "F", "FALSE", "false"])
      expect(parseBooleanArgument(of({ x: value }).last("x"))).toBe(false);
    for (const value of ["yes", "no", "2", "tRuE "])
      expect(parseBooleanArgument(of({ x: value }).last("x"))).toBeUndefined();
  });

  test("are empty if they aren't a map", () => {
    expect(of(["--profiling=true"]).values("profiling")).toEqual(["false"]);
    expect(of("x").given).toEqual({});
  });
});
