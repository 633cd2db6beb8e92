// Edges. `tiers`: what one stream costs its origin behind twelve edges, and what viewers see when an upper edge fails.
// `streams`: whether thousands of small streams all play at edges, and their memory. With `--cluster`, these are
// published to one node of three, and the edges are behind another.
//
//     node bench/edges.mjs [--only tiers,streams] [--viewers 9,90,900] [--streams 7000] [--edges 2] [--fps 1]
//                          [--seconds 15] [--cluster]

import { strict as assert } from "node:assert";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { parseArgs } from "node:util";

import { Cluster } from "../harness/cluster.mjs";
import { EDGE_KEY, metric, startEdge } from "../harness/edge.mjs";
import { token } from "../harness/token.mjs";
import { measuredTime, until } from "../harness/wait.mjs";
import { encodeClip } from "./edges/clip.mjs";
import { Publisher } from "./edges/publisher.mjs";
import { Viewer } from "./edges/viewer.mjs";

/** @typedef {import("../harness/node.mjs").StoaNode} Server A node or an edge. */

const UPPER_EDGES = 3;
const LOWER_EDGES = 9;
const CONNECTING_MAX = 100;
/** Nodes announce their streams, and new viewers get the cached frames, in this time. */
const SETTLE_MS = 4_000;
/** Longer than an edge waits before it ends its streams. */
const FAILURE_MS = 10_000;
/** A viewer plays if it has no fault, and has received this share of the frames. */
const FRAMES_SHARE_MIN = 0.8;
const SPARE_FILES = 500;

const { values } = parseArgs({
  options: {
    only: { type: "string", default: "tiers,streams" },
    viewers: { type: "string", default: "9,90,900" },
    streams: { type: "string", default: "7000" },
    edges: { type: "string", default: "2" },
    fps: { type: "string", default: "1" },
    seconds: { type: "string", default: "15" },
    cluster: { type: "boolean", default: false },
  },
});
const seconds = Number(values.seconds);

/** @type {Array<{close: () => Promise<void>}>} */
const closing = [];

/** @type {<T>(thing: T) => T} */
const later = (thing) => {
  closing.push(thing);
  return thing;
};

const sum = (/** @type {number[]} */ numbers) => numbers.reduce((a, b) => a + b, 0);
const longestPause = (/** @type {Viewer[]} */ viewers) =>
  `${(Math.max(...viewers.map(({ pauseMs }) => pauseMs)) / 1000).toFixed(2)} s`;
const kbpsOf = (/** @type {import("./edges/clip.mjs").Clip} */ { frames, fps }) =>
  (Buffer.concat(frames).length * 8 * fps) / frames.length / 1000;
const edgeOf = async (/** @type {Server[]} */ upstreams) => later(await startEdge(upstreams));
const printRow = (/** @type {Array<string | number>} */ ...cells) => console.log(`| ${cells.join(" | ")} |`);

/** @param {...string} titles */
function printHead(...titles) {
  console.log();
  printRow(...titles);
  printRow(...titles.map(() => "---"));
}

/**
 * Makes `count` things, a few at a time so that no listener's backlog overflows.
 * @template T
 * @param {number} count
 * @param {(index: number) => Promise<T>} make
 * @returns {Promise<T[]>}
 */
async function many(count, make) {
  const made = [];
  while (made.length < count) {
    const length = Math.min(CONNECTING_MAX, count - made.length);
    made.push(...(await Promise.all(Array.from({ length }, (_, index) => make(made.length + index)))));
  }
  return made;
}

/** @param {number} count */
async function startNodes(count) {
  const sections = `[live]\nedge_keys = ["${EDGE_KEY}"]\nrtmp_per_address = ${values.streams}\npush.open = true\nplay.open = true`;
  return later(await Cluster.start(count, () => ({ sections }))).all;
}

/** @param {Parameters<Viewer["start"]>} source */
async function watch(...source) {
  const viewer = later(new Viewer());
  await viewer.start(...source);
  return viewer;
}

/**
 * Lets the viewers watch, and returns each server's processor time in percent of a core.
 * @param {Server[]} servers
 * @param {Viewer[]} viewers
 */
async function measure(servers, viewers, ms = seconds * 1000) {
  const cpu = () => Promise.all(servers.map((server) => server.cpu()));
  const before = await cpu();
  const startedAt = performance.now();
  for (const viewer of viewers) viewer.reset();

  await measuredTime(ms);
  return (await cpu()).map((used, index) => (100_000 * (used - before[index])) / (performance.now() - startedAt));
}

/**
 * Says how many viewers play, and why the others do not. Any of those fails the run.
 * @param {Viewer[]} viewers
 * @param {number} framesExpected
 */
function playing(viewers, framesExpected) {
  const faults = viewers.flatMap(
    ({ fault, frames }) => fault ?? (frames < FRAMES_SHARE_MIN * framesExpected ? "too few frames" : []),
  );
  if (faults.length) process.exitCode = 1;

  const causes = [...new Set(faults)].map((fault) => `${fault}: ${faults.filter((other) => other === fault).length}`);
  return [`${viewers.length - faults.length} of ${viewers.length}`, ...causes].join("; ");
}

/**
 * The bytes that each open connection of a node's HTTP port has sent, by its peer, as the kernel counts them.
 * @param {Server} node
 */
function bytesSent(node) {
  const sockets = execFileSync("ss", ["-tinHO", "state", "established", `sport = :${node.base}`], { encoding: "utf8" });
  return new Map(
    [...sockets.matchAll(/^(?:\S+ +){3}(\S+).* bytes_acked:(\d+)/gm)].map(([, peer, bytes]) => [peer, Number(bytes)]),
  );
}

/**
 * The viewers of all streams, as a node's API has them.
 * @param {Server} node
 */
async function countedViewers(node) {
  const headers = { authorization: `Bearer ${await token({ roomRecord: true })}` };
  const answer = await fetch(`${node.http}/v1/streams`, { headers });
  if (!answer.ok) return `status ${answer.status}`;

  const { lives = [] } = await answer.json();
  return sum(lives.map(({ viewers = 0 }) => viewers));
}

async function tiers() {
  const clip = encodeClip({ size: "320x180", fps: 25, kbps: 300 });
  const [origin] = await startNodes(1);
  const upper = await many(UPPER_EDGES, () => edgeOf([origin]));
  const lower = await many(LOWER_EDGES, (index) => edgeOf(upper.map((_, rank) => upper[(index + rank) % UPPER_EDGES])));
  await later(new Publisher()).start(origin, "show", clip);
  await measuredTime(SETTLE_MS);

  console.log(
    `\nOne stream of ${kbpsOf(clip).toFixed(0)} kbit/s, ${UPPER_EDGES} upper edges, and FLV viewers at ${LOWER_EDGES} lower edges.`,
  );
  printHead("viewers that play", "counted", "copies from the origin", "its kbit/s", "its CPU", "CPU of all edges");
  const viewers = [];
  for (const count of values.viewers.split(",").map(Number)) {
    viewers.push(...(await many(count - viewers.length, (index) => watch(lower[index % LOWER_EDGES], "show", clip))));
    await measuredTime(SETTLE_MS);

    const before = bytesSent(origin);
    const [originCpu, ...edgeCpu] = await measure([origin, ...upper, ...lower], viewers);
    const bytes = sum([...bytesSent(origin)].map(([peer, sent]) => sent - (before.get(peer) ?? 0)));
    const costs = [
      ((bytes * 8) / seconds / 1000).toFixed(0),
      `${originCpu.toFixed(1)} %`,
      `${sum(edgeCpu).toFixed(1)} %`,
    ];
    printRow(
      playing(viewers, seconds * clip.fps),
      await countedViewers(origin),
      await metric(origin, "stoa_edge_copies"),
      ...costs,
    );
  }

  printHead("an upper edge is", "viewers that go on", "longest pause", "most frames skipped");
  for (const [failure, signal] of [
    ["killed", "SIGKILL"],
    ["frozen", "SIGSTOP"],
  ]) {
    await until(
      "the lower edges to use the first upper one",
      async () => (await metric(upper[0], "stoa_edge_links")) === LOWER_EDGES / UPPER_EDGES,
    );
    await measuredTime(SETTLE_MS);

    upper[0].child.kill(signal);
    await measure([], viewers, FAILURE_MS);
    const seen = [longestPause(viewers), Math.max(...viewers.map(({ skipped }) => skipped))];
    await measure([], viewers, SETTLE_MS);
    printRow(failure, playing(viewers, (SETTLE_MS / 1000) * clip.fps), ...seen);
    await upper[0].killAndStartAgain();
  }
}

async function streams() {
  const count = Number(values.streams);
  const files = 2 * count + SPARE_FILES;
  const filesMax = Number(/open files\s+(\d+)/.exec(readFileSync("/proc/self/limits", "utf8"))[1]);
  assert.ok(files <= filesMax, `${count} streams need \`ulimit -n ${files}\`, and the limit is ${filesMax}`);

  const clip = encodeClip({ size: "64x48", fps: Number(values.fps), kbps: 4 });
  const [origin, relay] = await startNodes(values.cluster ? 3 : 1);
  const edges = await many(Number(values.edges), () => edgeOf([relay ?? origin]));
  const nodes = relay ? [origin, relay] : [origin];
  const servers = [...nodes, ...edges];
  const idle = await Promise.all(servers.map((server) => server.memory()));

  await many(count, (index) => later(new Publisher()).start(origin, `stream-${index}`, clip));
  await measuredTime(SETTLE_MS);
  const viewers = await many(count, (index) => watch(edges[index % edges.length], `stream-${index}`, clip));
  await until("each viewer's first frame", () => viewers.every(({ frames, fault }) => frames || fault));
  const slowestStart = `${(Math.max(...viewers.map(({ startMs = 0 }) => startMs)) / 1000).toFixed(2)} s`;

  await measuredTime(SETTLE_MS);
  const cpu = await measure(servers, viewers);
  const memory = await Promise.all(servers.map((server) => server.memory()));

  console.log(
    `\n${count} streams of ${kbpsOf(clip).toFixed(1)} kbit/s and ${clip.fps} fps, each with one FLV viewer at an edge.`,
  );
  printHead("streams that play", "slowest start", "longest pause", "viewers counted at the origin");
  printRow(playing(viewers, seconds * clip.fps), slowestStart, longestPause(viewers), await countedViewers(origin));

  printHead("process", "streams", "CPU", "idle memory", "memory", "a stream");
  for (const [index, server] of servers.entries()) {
    const name = nodes.includes(server) ? ["origin", "the edges' node"][index] : "edge";
    const held = await metric(server, server === origin ? "stoa_live_streams" : "stoa_live_remote_streams");
    const megabytes = [idle[index], memory[index]].map((bytes) => `${(bytes / 1e6).toFixed(0)} MB`);
    printRow(
      name,
      held,
      `${cpu[index].toFixed(1)} %`,
      ...megabytes,
      `${((memory[index] - idle[index]) / held / 1000).toFixed(0)} kB`,
    );
  }
}

for (const name of values.only.split(",")) {
  const part = { tiers, streams }[name];
  assert.ok(part, `--only takes tiers and streams, not ${name}`);
  try {
    await part();
  } finally {
    await Promise.all(closing.splice(0).map((thing) => thing.close()));
  }
}
