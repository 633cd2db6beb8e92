// The relay's figures from three node processes with one media thread each. Every function returns its rows' texts.

import { readFile } from "node:fs/promises";

import { Browser } from "../../harness/browser.mjs";
import { Cluster } from "../../harness/cluster.mjs";
import { Shaper } from "../../harness/links/shaper.mjs";
import { Network } from "../../harness/network.mjs";
import { Signal } from "../../harness/signal.mjs";
import { joinToken } from "../../harness/token.mjs";
import { measuredTime, until } from "../../harness/wait.mjs";
import { caveat, measure, startLoad } from "./load.mjs";

const fixed = (value) => value.toFixed(2);
const sum = (report, name) => report.nodes.reduce((total, node) => total + node[name], 0);
const quantile = (values, share) => Math.round(values.toSorted((a, b) => a - b)[Math.ceil(share * values.length) - 1]);

async function startCluster(later, place = () => ({ env: { STOA_LIMIT__JOINS_PER_SECOND: "1000" } })) {
  const cluster = later(await Cluster.start(3, place));
  await cluster.linked();
  return cluster;
}

/** Rooms of one publisher and one subscriber, first on one node and then on two. */
export async function hop({ quick, later }) {
  const [a, b] = (await startCluster(later)).all;
  const run = async (node) => measure(await startLoad(later, a, [node], "--rooms 30 --subscribers 1 --video 360p --audio"), [a, b], quick ? 4 : 30);
  const [local, relayed] = [await run(a), await run(b)];
  const added = (share) => `${share} ${fixed(relayed.pictureMs[share] - local.pictureMs[share])}`;
  const cost = (report, index) => (report.nodes[index].cores * 1e6) / report.packetRate;
  const side = (index) => fixed(cost(relayed, index) / cost(local, 0));
  return [
    `${added("p50")}, ${added("p99")} ms over local frame latency, ${Math.round(relayed.packetRate)} packets/s${caveat(local, relayed)}`,
    `sender ${side(0)}, receiver ${side(1)} of ${cost(local, 0).toFixed(1)} us, in and out`,
  ];
}

/** One simulcast camera: the link's bytes beside the payload that one viewer gets. */
export async function bytes({ quick, later }) {
  const [a, b] = (await startCluster(later)).all;
  const ratios = [];
  for (const viewers of [1, 10, 100]) {
    const report = await measure(await startLoad(later, a, [b], `--subscribers ${viewers} --video 360p --simulcast`), [b], quick ? 4 : 30);
    ratios.push(fixed(sum(report, "bytesIn") / (report.payloadRate / viewers)));
  }
  return [`${ratios.join(", ")} of the payload for 1, 10, 100 viewers`];
}

/** Chromium joins at each node in turn, as its only subscriber. */
export async function firstFrame({ quick, later }) {
  const [home, ...others] = (await startCluster(later)).all;
  const chromium = later(await Browser.chromium());
  const publisher = await chromium.join(home, "bench", "publisher", { publish: ["camera", "microphone"] });
  await until("the publisher to send", async () => Object.values(await publisher.sent()).some((layer) => layer.frames > 30));
  const [local, relayed] = [[], []];
  for (let n = 0; relayed.length < (quick ? 10 : 100); n += 1) {
    const node = [home, ...others][n % 3];
    const viewer = await chromium.join(node, "bench", `viewer-${n}`, { single: true });
    (node === home ? local : relayed).push((await viewer.event("firstFrame")).at - await viewer.run(() => window.joinBeganAt));
    await viewer.run(() => window.room.disconnect());
    await viewer.close();
  }
  return [`p50 ${quantile(relayed, 0.5)}, p99 ${quantile(relayed, 0.99)} ms of ${relayed.length} joins; local p50 ${quantile(local, 0.5)}`];
}

/** A cluster whose media and mesh datagrams between nodes 1 and 2 take 10 ms each way. Needs root. */
async function distantCluster(later) {
  const network = later(await Network.create(3));
  const cluster = await startCluster(later, (id) => ({ host: network.host(id), under: network.under(id) }));
  // Address translation applies only to new flows.
  await Promise.all(cluster.all.map((node) => node.end()));
  for (const [from, to] of [[1, 2], [2, 1]]) {
    const { host, base, udp } = cluster.nodes.get(to);
    for (const port of [udp[0], base + 10]) {
      const shaper = later(await Shaper.to(port, "--delay 10", host));
      await network.inside(from, ...`iptables -w -t nat -A OUTPUT -p udp -d ${host} --dport ${port} -j DNAT --to ${network.host(254)}:${shaper.port}`.split(" "));
    }
  }
  await Promise.all(cluster.all.map((node) => node.spawn()));
  await cluster.linked();
  return cluster;
}

/** Switches are further apart than unused encodings linger, so each one reaches the publisher. */
export async function layerSwitch({ quick, later }) {
  const [a, b] = (await distantCluster(later)).all;
  const flags = "--rooms 12 --subscribers 1 --video 360p --simulcast --switch 7";
  const [local, relayed] = await Promise.all([a, b].map(async (node) => measure(await startLoad(later, a, [node], flags), [node], quick ? 14 : 90)));
  const [, roundTrip] = /^stoa_relay_rtt_seconds\{[^}]*node="1"[^}]*\} (\S+)/m.exec(await (await fetch(`${b.http}/metrics`)).text());
  const median = (name) => {
    if (relayed[name].count === 0 || local[name].count === 0) throw new Error("no switch was seen");
    return `${Math.round(relayed[name].p50)} (local ${Math.round(local[name].p50)})`;
  };
  return [`p50 up ${median("switchUpMs")}, down ${median("switchDownMs")} ms; round trip ${Math.round(roundTrip * 1000)} ms${caveat(local, relayed)}`];
}

/** One camera's audience on three nodes, and then on one. */
export async function audience({ quick, later, viewers = 1000 }) {
  const { all } = await startCluster(later);
  const flags = `--subscribers ${viewers} --video 180p --ramp ${viewers / 100}`;
  const run = async (nodes) => measure(await startLoad(later, all[0], nodes, flags), nodes, quick ? 5 : 30);
  const [three, one] = [await run(all), await run([all[0]])];
  const copies = (sum(three, "bytesIn") - three.nodes[0].bytesIn) / (three.payloadRate / viewers);
  const cost = (report) => sum(report, "cores") / report.packetRate;
  const delay = `p99 ${Math.round(three.pictureMs.p99)} ms (one node ${Math.round(one.pictureMs.p99)})`;
  return [`${viewers} at 180p: lost ${fixed(three.lostPercent)} %; ${delay}; ${fixed(copies)} with headers; ${fixed(cost(three) / cost(one))}${caveat(three, one)}`];
}

async function heapKiB(node) {
  return Number(/Anonymous:\s+(\d+) kB/.exec(await readFile(`/proc/${node.pid}/smaps_rollup`, "utf8"))[1]);
}

/** The growth of resident memory, which cannot tell the relay from the rest of a node. */
export async function memory({ quick, later }) {
  const cluster = await startCluster(later, () => ({ env: { MIMALLOC_ALLOW_THP: "0", MIMALLOC_PURGE_DELAY: "0" } }));
  const [a, b, c] = cluster.all;
  const idleHeap = () => measuredTime(quick ? 2000 : 60_000).then(() => heapKiB(b));
  await Promise.all([b.end(), c.end()]);
  await b.spawn();
  const withOnePeer = await idleHeap();
  await c.spawn();
  await cluster.linked();
  const pair = await idleHeap() - withOnePeer;

  const publishers = 100;
  const { room } = await startLoad(later, a, [a], `--publishers ${publishers} --subscribers 0 --video 180p --audio`);
  const join = async (name) => later(await Signal.open(b, await joinToken(name, "idle"), { query: "protocol=17&auto_subscribe=0" }));
  await (await join("warm-up")).answers();
  const before = await heapKiB(b);
  const signal = await join(`${room}-1`);
  const tracks = (await signal.told("join")).value.otherParticipants.flatMap((other) => other.tracks).length;
  // Below the time after which a participant without a media connection is removed.
  await measuredTime(2000);
  const track = (await heapKiB(b) - before) / tracks;
  return [`relay alone not measured; process grows ${pair} KiB a pair with its mesh link, ${track.toFixed(1)} KiB an unsubscribed track`];
}
