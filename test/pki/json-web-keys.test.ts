import { createPublicKey, generateKeyPairSync } from "node:crypto";
import { renderJsonWebKeySet } from "../../pki/json-web-keys";

test("publishes the public half of the key, and nothing of the private half", () => {
  const { privateKey, publicKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  const text = renderJsonWebKeySet(privateKey.export({ type: "pkcs1", format: "pem" }).toString());
  const [key] = JSON.parse(text).keys;
  expect(Object.keys(key).sort()).toEqual(["alg", "e", "kid", "kty", "n", "use"]);
  expect(createPublicKey({ key, format: "jwk" }).equals(publicKey)).toBe(true);
});
