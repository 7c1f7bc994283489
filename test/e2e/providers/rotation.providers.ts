/** A rotation of generated keys, with the real TLS and random providers. AWS and the cluster are mocks. */
import { X509Certificate } from "node:crypto";
import { parseSecretsBundle } from "../../../pki/bundle-yaml";
import { onEngine, removeStacks, succeeded } from "../engine/engine-run";

afterAll(removeStacks);

test("the stages store the next keys, also after a reverted accept, and no run returns to the dropped ones", async () => {
  const { stack, loaded } = await onEngine("staging", { real: ["tls", "random"] });
  const setStage = (rotation: string) =>
    stack.configure({
      ...loaded.stackFile,
      values: { ...loaded.stackFile.values, "palisade:keys": JSON.stringify({ rotation }) },
    });
  const deploy = async () => {
    succeeded(await stack.up({ policies: false }));
    const texts = stack.cloud().resources.map(({ inputs }) => String(inputs["secretString"]));
    const read = parseSecretsBundle(texts.find((text) => text.includes("k8saggregator")) ?? "", new Date());
    return (
      "bundle" in read &&
      [read.bundle, read.bundle.accepted ?? []].flat().map(({ certs }) => new X509Certificate(certs.etcd.crt).subject)
    );
  };
  expect(await deploy()).toEqual(["O=etcd"]);
  await setStage("1-accept");
  // The policies meet keys that are still unknown.
  succeeded(await stack.preview());
  expect(await deploy()).toEqual(["O=etcd", "O=etcd-1"]);
  await stack.configure(loaded.stackFile);
  expect(await deploy()).toEqual(["O=etcd"]);
  await setStage("1-accept");
  expect(await deploy()).toEqual(["O=etcd", "O=etcd-1"]);
  await setStage("1-issue");
  expect(await deploy()).toEqual(["O=etcd-1", "O=etcd"]);
  await setStage("1-drop");
  expect(await deploy()).toEqual(["O=etcd-1"]);
  await setStage("1-issue");
  await expect(deploy()).rejects.toThrow("cannot go from 1-drop to 1-issue");
}, 1_200_000);
