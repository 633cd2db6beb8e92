// One room with three speakers over three nodes: whether everybody joins, what a join costs, and how chat fares.
//
//     node bench/room.mjs [--sizes 50,500,5000] [--rate 150]

import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { Worker } from "node:worker_threads";

import { Cluster } from "../harness/cluster.mjs";
import { Signal } from "../harness/signal.mjs";
import { joinToken } from "../harness/token.mjs";
import { measuredTime } from "../harness/wait.mjs";
import { startLoad } from "./relay/load.mjs";
import { Listener, PING_EVERY_MS } from "./room/listener.mjs";

/** @typedef {import("../harness/node.mjs").StoaNode} StoaNode */

const SPEAKERS = 3;
/** Listeners that receive the speakers' audio. */
const RECEIVERS = 3;
/** Participants that are no `Listener`: those above, and a witness that reads its roster. */
const OTHERS = SPEAKERS + RECEIVERS + 1;
/** A node ends a session without media after 60 s. The steps after the filling take 20 s of them. */
const FILL_S_MAX = 36;
/** The last batch of roster updates has arrived after this time. */
const SETTLE_MS = 4_000;
const USUAL_CHAT_MS = 15_000;
const IDLE_MS = 6_000;
/** Listeners that are replaced to measure a join, and how many a second. */
const REPLACED = 300;
const REPLACED_RATE = 50;
/** All clients have one address. */
const NODE_ENV = { STOA_LOG: "warn", STOA_LIMIT__JOINS_PER_SECOND: "100000" };

const { values } = parseArgs({
  options: { sizes: { type: "string", default: "50,500,5000" }, rate: { type: "string", default: "150" } },
});
const sizes = values.sizes.split(",").map(Number);
const rate = Number(values.rate);
if (!sizes.every((size) => size > OTHERS && size <= rate * FILL_S_MAX)) {
  throw new Error(`--sizes must be above ${OTHERS}, and join within ${FILL_S_MAX} s at --rate joins a second`);
}

/**
 * The CPU milliseconds of all nodes together: of all their threads, and of those that apply the log.
 *
 * @param {StoaNode[]} nodes
 */
async function cpuOf(nodes) {
  const used = { at: performance.now(), all: 0, apply: 0 };
  for (const node of nodes) {
    used.all += (await node.cpu()) * 1000;
    for (const thread of readdirSync(`/proc/${node.pid}/task`)) {
      const read = (/** @type {string} */ file) => readFileSync(`/proc/${node.pid}/task/${thread}/${file}`, "utf8");
      try {
        if (read("comm") === "apply\n") used.apply += Number.parseInt(read("schedstat"), 10) / 1e6;
      } catch (error) {
        // Blocking threads come and go.
        if (!["ENOENT", "ESRCH"].includes(error.code)) throw error;
      }
    }
  }
  return used;
}

/**
 * Joins the nodes in turn on a schedule, which a slow answer does not hold up.
 *
 * @param {StoaNode[]} nodes
 * @param {string[]} tokens
 * @param {number} perSecond
 * @param {(listener: Listener) => void} onStarted
 */
async function joinAll(nodes, tokens, perSecond, onStarted) {
  const began = performance.now();
  const answers = [];
  for (const [number, token] of tokens.entries()) {
    const wait = began + (number * 1000) / perSecond - performance.now();
    if (wait > 0) await measuredTime(wait);
    const listener = new Listener(nodes[number % nodes.length], token);
    answers.push(listener.answered);
    onStarted(listener);
  }
  await Promise.all(answers);
}

/**
 * The median and p99 of chat since the last call.
 *
 * @param {Worker} chat
 */
async function chatTimes(chat) {
  chat.postMessage("report");
  const [times] = await once(chat, "message");
  times.sort((a, b) => a - b);
  return [0.5, 0.99].map((share) => times[Math.floor(times.length * share)]?.toFixed(1) ?? "-").join(", ");
}

/**
 * How many participants a client has heard of, itself included.
 *
 * @param {Signal} witness
 */
function rosterSize({ messages }) {
  const { participant, otherParticipants } = messages[0].value;
  const updated = messages.filter((message) => message.case === "update").flatMap(({ value }) => value.participants);
  return new Set([participant, ...otherParticipants, ...updated].map(({ identity }) => identity)).size;
}

/**
 * Replaces listeners, so that the room keeps its size. The CPU of the room at rest is subtracted.
 *
 * @param {StoaNode[]} nodes
 * @param {Listener[]} listeners
 * @param {string[]} tokens
 */
async function measureJoins(nodes, listeners, tokens) {
  const start = await cpuOf(nodes);
  await measuredTime(IDLE_MS);
  const idle = await cpuOf(nodes);

  const bytes = Listener.bytes;
  await joinAll(nodes, tokens, REPLACED_RATE, (listener) => {
    const oldest = listeners.shift();
    oldest.answered.then(() => oldest.leave());
    listeners.push(listener);
  });
  await measuredTime(SETTLE_MS);
  const end = await cpuOf(nodes);

  const atRest = (/** @type {"all" | "apply"} */ part) => (idle[part] - start[part]) / (idle.at - start.at);
  const each = (/** @type {"all" | "apply"} */ part) =>
    (end[part] - idle[part] - atRest(part) * (end.at - idle.at)) / tokens.length;
  return {
    "at rest: cores of all nodes": atRest("all").toFixed(2),
    "a join and a leave: CPU of all nodes, ms": each("all").toFixed(2),
    "a join and a leave: CPU of one apply thread, ms": (each("apply") / nodes.length).toFixed(3),
    "a join and a leave: kB to all clients": ((Listener.bytes - bytes) / tokens.length / 1000).toFixed(0),
  };
}

/**
 * Fills a room on a new cluster, and returns its column of the table.
 *
 * @param {number} size
 * @param {<T extends { close(): unknown }>(resource: T) => T} later
 */
async function measureRoom(size, later) {
  const nodes = later(await Cluster.start(3, () => ({ env: NODE_ENV }))).all;
  const flags = `--publishers ${SPEAKERS} --subscribers ${RECEIVERS} --video off --audio`;
  const load = await startLoad(later, nodes[0], nodes, flags);
  const room = `${load.room}-1`;
  const names = Array.from({ length: size - OTHERS + REPLACED }, (_, number) => `listener${number}`);
  const tokens = await Promise.all(names.map((name) => joinToken(room, name, { canPublish: false })));

  const workerData = nodes.map(({ http, ws }) => ({ http, ws }));
  const chat = new Worker(new URL("./room/chat.mjs", import.meta.url), { workerData });
  later({ close: () => chat.terminate() });
  await chatTimes(chat);
  await measuredTime(USUAL_CHAT_MS);
  const usualChat = await chatTimes(chat);

  /** @type {Listener[]} */
  const listeners = [];
  const present = () => OTHERS + listeners.filter((listener) => listener.isPresent).length;
  const witness = later(await Signal.open(nodes[1], await joinToken(room, "witness")));
  const empty = await cpuOf(nodes);
  await joinAll(nodes, tokens.slice(REPLACED), rate, (listener) => listeners.push(listener));
  const full = await cpuOf(nodes);
  await measuredTime(SETTLE_MS);
  const filling = {
    joined: `${present()} in ${((full.at - empty.at) / 1000).toFixed(1)} s`,
    "in the roster of an early listener": rosterSize(witness),
    "while they join: cores of all nodes": ((full.all - empty.all) / (full.at - empty.at)).toFixed(2),
    "chat before: median, p99, ms": usualChat,
    "chat while they join: median, p99, ms": await chatTimes(chat),
  };
  await chat.terminate();

  const joins = await measureJoins(nodes, listeners, tokens.slice(0, REPLACED));
  const stayed = present();
  const memory = Math.max(...(await Promise.all(nodes.map((node) => node.memory()))));
  const { people, received } = await load.figures();
  return {
    ...filling,
    ...joins,
    "present at the end": stayed - (people.expected - people.here),
    "memory of a node, MB": (memory / 1e6).toFixed(0),
    "audio packets received": received.media,
  };
}

console.log(`${SPEAKERS} speakers send audio, and ${RECEIVERS} listeners receive it. The others are signalling only:`);
console.log("they subscribe and get rosters, offers and active speakers, but connect no media.");
console.log(`They join at ${rate} a second and ping every ${PING_EVERY_MS / 1000} s. All share this machine.\n`);

const columns = [];
for (const size of sizes) {
  const resources = [];
  const later = (resource) => {
    resources.unshift(resource);
    return resource;
  };
  try {
    columns.push(await measureRoom(size, later));
  } finally {
    for (const resource of resources) await resource.close();
  }
}

const rows = Object.keys(columns[0]).map((title) => [title, ...columns.map((column) => column[title])]);
for (const cells of [["participants", ...sizes], ["---", ...sizes.map(() => "---")], ...rows]) {
  console.log(`| ${cells.join(" | ")} |`);
}
