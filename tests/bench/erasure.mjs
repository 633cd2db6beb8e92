// Benchmark of erasing a person from a long history: how long it takes, and whether others notice.
// `node bench/erasure.mjs [--messages N] [--erased N] [--seconds N]`; the program is found as the tests find it. It
// exits with 1 if the p99 of the others' sends is more than twice the usual. A million messages need 2 GB of disk.

import { parseArgs } from "node:util";

import { UNLIMITED } from "../harness/callbacks.mjs";
import { backendToken, Chatter, enroll, newCmid, ok, privately, text } from "../harness/chat.mjs";
import { metric } from "../harness/edge.mjs";
import { StoaNode } from "../harness/node.mjs";
import { measuredTime, until } from "../harness/wait.mjs";
import { sentence } from "./search/language.mjs";

const CONFIG = `${UNLIMITED}chat.limits.backend_per_second = 100000\nlimit.joins_per_second = 100000\nrtc.shards = 1\n`;
const WITHIN_MS = 1_800_000;
const IMPORT_MAX = 500;
const IMPORTS_IN_FLIGHT = 4;
/** Each has a conversation with the person and one with a neighbour, which spreads the person's messages. */
const PEERS = Array.from({ length: 400 }, (_, n) => `peer${n}`);
const PERSON = "zoe";
const SENDERS = 8;
const SEND_EVERY_MS = 20;
const SLOWDOWN_MAX = 2;

const { values } = parseArgs({
  options: {
    messages: { type: "string", default: "2000000" },
    erased: { type: "string", default: "100000" },
    seconds: { type: "string", default: "30" },
  },
});
const [messages, erased, seconds] = ["messages", "erased", "seconds"].map((name) => {
  if (!(Number(values[name]) > 0)) throw new Error(`--${name} is a positive number, not ${values[name]}`);
  return Number(values[name]);
});
if (messages < 2 * erased) throw new Error("--messages is at least twice --erased, since the person's peers answer");

/** @type {(node: StoaNode, method: string, path: string, body?: object) => Promise<any>} */
const ask = (node, method, path, body) => ok(node, method, path, { token: backendToken(), body });

/** @type {(node: StoaNode, pair: string[], length: number) => Promise<void>} */
async function importConversation(node, pair, length) {
  for (let from = 0; from < length; from += IMPORT_MAX) {
    const row = (_, n) => ({ cmid: newCmid(), sender: pair[n % 2], content: text(sentence()) });
    const body = { messages: Array.from({ length: Math.min(IMPORT_MAX, length - from) }, row) };
    // A node at its limit may refuse a request, and the keys make a repetition harmless.
    const { rows } = await until("an import", () =>
      ask(node, "POST", `/conversations/${privately(...pair)}/messages/import`, body),
    );
    const refused = rows.find((one) => one.outcome === "refused");
    if (refused) throw new Error(JSON.stringify(refused));
  }
}

/** @type {(node: StoaNode) => Promise<void>} */
async function fill(node) {
  await enroll(node, [PERSON, ...PEERS]);
  const withPerson = 2 * Math.ceil(erased / PEERS.length);
  const withNeighbour = Math.ceil(messages / PEERS.length) - withPerson;

  const waiting = PEERS.entries();
  const importer = async () => {
    for (const [n, peer] of waiting) {
      await importConversation(node, [PERSON, peer], withPerson);
      await importConversation(node, [peer, PEERS.at(n - 1)], withNeighbour);
    }
  };
  await Promise.all(Array.from({ length: IMPORTS_IN_FLIGHT }, importer));
  await until("the index", async () => (await metric(node, "stoa_im_search_index_complete")) === 1, WITHIN_MS);
}

/**
 * Has everybody send while `work` lasts, prints a row, and returns the p99 in milliseconds.
 * @type {(what: string, senders: Chatter[], work: () => Promise<unknown>) => Promise<number>}
 */
async function measure(what, senders, work) {
  const timesMs = [];
  let hasEnded = false;
  const sending = senders.map(async (sender) => {
    while (!hasEnded) {
      const since = performance.now();
      await sender.send(PEERS.at(-1), "still here");
      timesMs.push(performance.now() - since);
      await measuredTime(SEND_EVERY_MS);
    }
  });

  const began = performance.now();
  await work();
  const tookS = (performance.now() - began) / 1_000;
  hasEnded = true;
  await Promise.all(sending);

  timesMs.sort((a, b) => a - b);
  const at = (/** @type {number} */ part) => timesMs[Math.ceil(timesMs.length * part) - 1];
  const figures = `p50 ${at(0.5).toFixed(1)} ms, p99 ${at(0.99).toFixed(1)} ms, slowest ${at(1).toFixed(1)} ms`;
  console.log(`| ${what} | ${tookS.toFixed(1)} s; ${timesMs.length} sends, ${figures} |`);
  return at(0.99);
}

const node = await StoaNode.start({ config: CONFIG });
try {
  await fill(node);
  const senders = await Promise.all(PEERS.slice(0, SENDERS).map((peer) => Chatter.connect(node, peer)));
  const idle = () => measuredTime(seconds * 1_000);
  await measure("while the import's merges end", senders, idle);
  const usual = await measure("usual", senders, idle);

  const during = await measure(`erasing ${erased} of ${messages} messages`, senders, async () => {
    await ask(node, "DELETE", `/accounts/${PERSON}?erase=true`);
    await until(
      "the erasure",
      async () => (await ask(node, "GET", `/erasures/${PERSON}`)).state === "erased",
      WITHIN_MS,
    );
  });
  console.log(`| p99 beside the usual | ${(during / usual).toFixed(2)} times |`);
  if (during > SLOWDOWN_MAX * usual) process.exitCode = 1;
  await Promise.all(senders.map((sender) => sender.close()));
} finally {
  await node.stop();
}
