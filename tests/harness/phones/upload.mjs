// An Expo app that sends a file, or goes on with the one in its store. It prints its progress and its memory in use.

import { readFileSync } from "node:fs";

import { ExpoPhone } from "./expo.mjs";

const { bundle, folder, url, user, token, conversation, path } = JSON.parse(process.argv[2]);

function bytesInUse() {
  globalThis.gc();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

const phone = new ExpoPhone(folder);
const { openChat } = phone.load(readFileSync(bundle, "utf8"));
const client = await openChat({ url, user, tokens: async () => ({ token, device: "phone" }) });
await client.restored;

const atStart = bytesInUse();
client.on("messages", () => {
  const sentBytes = client.conversation(conversation).outgoing[0]?.upload?.sentBytes;
  if (sentBytes !== undefined) console.log(JSON.stringify({ sentBytes, furtherBytes: bytesInUse() - atStart }));
});
if (path) {
  const blob = await client.openFile({ path: await phone.pick(path) });
  await client.channel(conversation).queueMessage({ files: [{ blob, name: "large.bin" }] });
}
