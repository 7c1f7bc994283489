import { randomBytes } from "node:crypto";
import { PassThrough, Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { batchStreamMessages } from "../../operations/talos/batches";

afterEach(() => jest.useRealTimers());

it.each([0, 256, 600])("keeps the bytes of %d messages", async (length) => {
  const pieces = Array.from({ length }, () => randomBytes(1024));
  const joined = await buffer(batchStreamMessages(Readable.from(pieces.map((bytes) => ({ bytes }))), () => {}));
  expect(joined.equals(Buffer.concat(pieces))).toBe(true);
});

it("gives up on a silent node, but not because of a slow reader", async () => {
  jest.useFakeTimers({ doNotFake: ["nextTick"] });
  const call = new PassThrough({ objectMode: true });
  const batches = batchStreamMessages(call, () => call.destroy())[Symbol.asyncIterator]();
  call.write({ bytes: Buffer.alloc(2 ** 18) });
  await batches.next();
  await jest.advanceTimersByTimeAsync(600_000);
  expect(call.destroyed).toBe(false);
  await Promise.all([
    expect(batches.next()).rejects.toThrow("stalled for 60 s"),
    jest.advanceTimersByTimeAsync(60_000),
  ]);
});
