// A worker thread that chats at a steady rate, so that the listeners' event loop adds nothing to its times. It answers
// each message of its parent with the milliseconds until `sent` that it has measured since the last.

import { parentPort, workerData as nodes } from "node:worker_threads";

import { Chatter, enroll } from "../../harness/chat.mjs";

const SENDERS = 12;
const SEND_EVERY_MS = 20;

const users = Array.from({ length: SENDERS }, (_, number) => `sender${number}`);
await enroll(nodes[0], [...users, "reader"]);
const chatters = await Promise.all(users.map((user, number) => Chatter.connect(nodes[number % nodes.length], user)));

/** @type {number[]} */
const times = [];
let sent = 0;
setInterval(async () => {
  const began = performance.now();
  sent += 1;
  await chatters[sent % SENDERS].send("reader", "hello");
  times.push(performance.now() - began);
}, SEND_EVERY_MS);

parentPort.on("message", () => parentPort.postMessage(times.splice(0)));
