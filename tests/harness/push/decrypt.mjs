// Decrypts Web Push bodies with npm's http_ece, for the tests of im/notify/src/providers. The arguments are the
// receiver's private key and authentication secret; each line read is a body, and each line written its text. All in
// base64url.

import { createECDH } from "node:crypto";
import { createInterface } from "node:readline";

import ece from "http_ece";

const [key, authSecret] = process.argv.slice(2).map((text) => Buffer.from(text, "base64url"));
const privateKey = createECDH("prime256v1");
privateKey.setPrivateKey(key);
for await (const line of createInterface({ input: process.stdin })) {
  console.log(ece.decrypt(Buffer.from(line, "base64url"), { version: "aes128gcm", privateKey, authSecret }).toString("base64url"));
}
