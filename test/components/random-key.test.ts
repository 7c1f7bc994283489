import * as pulumi from "@pulumi/pulumi";
import { createRandomKey } from "../../components/nodes/random-key";
import { ProgramRecording } from "../support/components/recording";

const BYTES = "random:index/randomBytes:RandomBytes";
const PASSWORD = "random:index/randomPassword:RandomPassword";
/** The module itself: an import would be a copy. */
const crypto = require("node:crypto") as typeof import("node:crypto");

interface RecordedKey {
  readonly recording: ProgramRecording;
  readonly key: string;
  readonly isSecret: boolean;
}

async function recordKey(): Promise<RecordedKey> {
  let key = "";
  let isSecret = Promise.resolve(false);
  const recording = await ProgramRecording.of(() => {
    const output = createRandomKey("key", { protect: true });
    isSecret = pulumi.isSecret(output);
    output.apply((value) => {
      key = value;
    });
  });
  return { recording, key, isSecret: await isSecret };
}

afterEach(() => jest.restoreAllMocks());

it("keeps the inputs and options that deployed keys depend on", async () => {
  const { recording } = await recordKey();
  expect(recording.inputs(BYTES, "key")).toEqual({ length: 1 });
  expect(recording.one(BYTES, "key")).toMatchObject({ protect: true, ignoreChanges: ["length"] });
  expect(recording.inputs(PASSWORD, "key")).toEqual({ length: 64, special: false });
  expect(recording.one(PASSWORD, "key")).toMatchObject({ protect: true });
});

it("derives a new key from the password with SHA-256", async () => {
  // The mock provider then generates 64 times "a". The expected value is what sha256sum prints for that text.
  jest.spyOn(crypto, "randomInt").mockImplementation(() => 0);
  const { key } = await recordKey();
  const digest = "ffe054fe7ae0cb6dc65c3af9b61d5209f439851db43d0ba5997337df154668eb";
  expect(key).toBe(Buffer.from(digest, "hex").toString("base64"));
});

it("leaves a new key and its password out of the state's plain text", async () => {
  const { recording, key, isSecret } = await recordKey();
  const secrets = [key, String(recording.inClear(PASSWORD, "key").outputs["result"])];
  const state = JSON.stringify(recording.stack.deployment);
  expect(secrets.map((secret) => state.includes(secret))).toEqual([false, false]);
  expect(isSecret).toBe(true);
});

it("keeps the 32 bytes that an earlier release deployed as the key", async () => {
  const deployed = crypto.randomBytes(32);
  jest.spyOn(crypto, "randomBytes").mockImplementation(() => deployed);
  const { key, isSecret } = await recordKey();
  expect([key === deployed.toString("base64"), isSecret]).toEqual([true, true]);
});
