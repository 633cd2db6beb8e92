// What further nodes cost while nothing happens, and with `--far` what distance does to writes and failover.
//
//     node bench/nodes.mjs [--sizes 3,15] [--seconds 30] [--far 100,250]

import { readdir, readFile } from "node:fs/promises";
import { parseArgs } from "node:util";

import { chatToken, ok } from "../harness/chat.mjs";
import { JoiningCluster, rooms } from "../harness/join.mjs";
import { measuredTime, until } from "../harness/wait.mjs";
import { MeshProxy } from "./nodes/mesh-proxy.mjs";

/** @typedef {import("../harness/node.mjs").StoaNode} StoaNode */

const VOTERS_MAX = 5;
/** Nodes find each other's addresses and round trips in this time. */
const SETTLE_MS = 8_000;
const FAR_WRITES = 30;
const NEAR_WRITES = 300;

const { values } = parseArgs({
  options: {
    sizes: { type: "string", default: "3,15" },
    seconds: { type: "string", default: "30" },
    far: { type: "string", default: "" },
  },
});

/** @param {string} list */
const numbers = (list) => list.split(",").filter(Boolean).map(Number);
/** @param {number[]} times */
const median = (times) => times.toSorted((a, b) => a - b)[times.length >> 1]?.toFixed(1) ?? "-";
/** @param {StoaNode} node */
const meshPort = (node) => node.base + 10;
/** @param {...(string | number)} cells */
const printRow = (...cells) => console.log(`| ${cells.join(" | ")} |`);

/** @param {...string} titles */
function printHead(...titles) {
  console.log();
  printRow(...titles);
  printRow(...titles.map(() => "---"));
}

/**
 * @param {StoaNode} node
 * @param {string} method
 * @param {string} path
 * @param {object} [body]
 */
function asOperator(node, method, path, body) {
  return ok(node, method, path, { token: chatToken({ sub: "operator", im: undefined, nodeAdmin: true }), body });
}

/**
 * Starts a node for each environment, with ids in that order, and stops them after the measurement.
 * @param {Record<string, string>[]} environments
 * @param {(cluster: JoiningCluster, proxy: MeshProxy) => Promise<void>} measure
 */
async function withCluster(environments, measure) {
  const cluster = await JoiningCluster.plan(environments.length);
  const proxy = new MeshProxy();
  try {
    const [first] = cluster.all;
    for (const [index, node] of cluster.all.entries()) {
      Object.assign(node.env, environments[index], { STOA_CLUSTER__ADDRESS: await proxy.addressOf(meshPort(node)) });
      if (node !== first) {
        const { token, address } = await until("a token", () => asOperator(first, "POST", "/join-tokens", {}));
        Object.assign(node.env, { STOA_CLUSTER__PEERS: address, STOA_CLUSTER__TOKEN: token });
      }
      await node.spawn();
    }

    const voters = Math.min(VOTERS_MAX, environments.filter((env) => !env.STOA_CLUSTER__LEARNER).length);
    await until(`${voters} voters`, async () => {
      const { nodes, change } = await asOperator(first, "GET", "/nodes");
      return !change && nodes.filter(({ role }) => role === "voter").length === voters;
    });
    await measure(cluster, proxy);
  } finally {
    await cluster.close();
    await proxy.close();
  }
}

/**
 * Seconds on a processor by thread, from the scheduler: the clock ticks in `stat` are too coarse for an idle node.
 * @param {StoaNode} node
 */
async function threadTimes(node) {
  const times = new Map();
  for (const thread of await readdir(`/proc/${node.pid}/task`)) {
    const stat = await readFile(`/proc/${node.pid}/task/${thread}/schedstat`, "utf8").catch(() => undefined);
    if (stat) times.set(thread, Number.parseInt(stat, 10) / 1e9);
  }
  return times;
}

/**
 * A node's share of a core in percent, and the packets that it sends in a second.
 * @param {StoaNode} node
 * @param {MeshProxy} proxy
 */
async function idleCost(node, proxy) {
  const seconds = Number(values.seconds);
  const relayPackets = () => node.counted("stoa_relay_packets_total", "direction", "out");
  const relayBefore = await relayPackets();
  const timesBefore = await threadTimes(node);
  const meshBefore = proxy.sent.get(meshPort(node));

  await measuredTime(seconds * 1_000);

  const mesh = proxy.sent.get(meshPort(node)) - meshBefore;
  let cpu = 0;
  for (const [thread, time] of await threadTimes(node)) cpu += time - (timesBefore.get(thread) ?? 0);
  const relay = (await relayPackets()) - relayBefore;
  return { cpu: (100 * cpu) / seconds, mesh: mesh / seconds, relay: relay / seconds };
}

/** @param {number[]} sizes */
async function idle(sizes) {
  const leaderCpu = [];
  printHead("nodes", "role", "% of a core", "mesh packets sent a second", "relay packets sent a second");
  for (const size of sizes) {
    await withCluster(Array(size).fill({}), async (cluster, proxy) => {
      await measuredTime(SETTLE_MS);
      const leader = await cluster.leader();
      const { nodes } = await asOperator(cluster.all[0], "GET", "/nodes");
      const follower = (role) => nodes.find((member) => member.role === role && member.node !== leader)?.node;
      const ids = { leader, voter: follower("voter"), standby: follower("learner") };
      const roles = Object.keys(ids).filter((role) => ids[role]);

      const costs = await Promise.all(roles.map((role) => idleCost(cluster.all[ids[role] - 1], proxy)));
      if ((await cluster.leader()) !== leader) throw new Error("the leader changed: the machine is too busy");

      for (const [index, { cpu, mesh, relay }] of costs.entries()) {
        printRow(size, roles[index], cpu.toFixed(2), mesh.toFixed(0), relay.toFixed(0));
      }
      leaderCpu.push(costs[0].cpu);
    });
  }
  const ratio = leaderCpu.at(-1) / leaderCpu[0];
  console.log(`\nThe leader's CPU with ${sizes.at(-1)} nodes against ${sizes[0]}: ${ratio.toFixed(2)}`);
}

/**
 * Writes through the nodes in turn, without retries. Returns the milliseconds of each write that succeeded.
 * @param {StoaNode[]} nodes
 * @param {number} count
 */
async function timeWrites(nodes, count) {
  const times = [];
  for (let index = 0; index < count; index += 1) {
    const start = performance.now();
    const write = rooms(nodes[index % nodes.length]).createRoom({ name: crypto.randomUUID() });
    if (await write.catch(() => false)) times.push(performance.now() - start);
  }
  return times;
}

/** @param {number[]} roundTrips */
async function farVoters(roundTrips) {
  printHead("ms between three voters", "writes", "median write, ms", "leader killed: next write, s");
  for (const roundTrip of roundTrips) {
    await withCluster(Array(3).fill({ STOA_CLUSTER__ROUND_TRIP_MS: `${roundTrip}` }), async (cluster, proxy) => {
      for (const node of cluster.all) proxy.roundTrips.set(meshPort(node), roundTrip);
      await measuredTime(SETTLE_MS);
      const times = await timeWrites(cluster.all, FAR_WRITES);

      const leader = cluster.all[(await cluster.leader()) - 1];
      const survivor = cluster.all.find((node) => node !== leader);
      const killedAt = performance.now();
      await leader.end();
      await until("a write under the next leader", () => rooms(survivor).createRoom({ name: "after" }));
      const failover = (performance.now() - killedAt) / 1_000;

      printRow(roundTrip, `${times.length} of ${FAR_WRITES}`, median(times), failover.toFixed(1));
    });
  }
}

/** @param {number[]} roundTrips */
async function farLearner(roundTrips) {
  printHead("ms to a learner", "writes", "median write at the three voters, ms", "at the learner, ms");
  await withCluster([{}, {}, {}, { STOA_CLUSTER__LEARNER: "true" }], async (cluster, proxy) => {
    const voters = cluster.all.slice(0, 3);
    const learner = cluster.all[3];
    // Otherwise the first row would pay for warming this process up.
    await timeWrites(voters, NEAR_WRITES);

    for (const roundTrip of [0, ...roundTrips]) {
      proxy.roundTrips.set(meshPort(learner), roundTrip);
      await measuredTime(SETTLE_MS);
      const near = await timeWrites(voters, NEAR_WRITES);
      const far = await timeWrites([learner], FAR_WRITES);
      printRow(roundTrip, `${near.length + far.length} of ${NEAR_WRITES + FAR_WRITES}`, median(near), median(far));
    }
  });
}

if (values.sizes) await idle(numbers(values.sizes));
if (values.far) {
  await farVoters(numbers(values.far));
  await farLearner(numbers(values.far));
}
