// The adapter as a program in Node.

import { readFile, writeFile } from "node:fs/promises";
import { createInterface } from "node:readline";

import { FolderStore } from "@stoa/im/node";
import WebSocket from "ws";

import { Commands } from "./commands.mjs";

const write = (object) => process.stdout.write(`${JSON.stringify(object)}\n`);
const waitingForTokens = [];

const commands = new Commands({
  WebSocket,
  log: console.error,
  store: (folder, user) => new FolderStore(folder, user),
  readFile: async (path) => new Blob([await readFile(path)]),
  writeFile: async (path, blob) => writeFile(path, Buffer.from(await blob.arrayBuffer())),
  token: () =>
    new Promise((resolve) => {
      waitingForTokens.push(resolve);
      write({ ask: "token" });
    }),
});

const lines = createInterface({ input: process.stdin });
lines.on("close", () => process.exit());
lines.on("line", async (line) => {
  const object = JSON.parse(line);
  if (object.do) write(await commands.run(object));
  else waitingForTokens.shift()(object.token);
});
