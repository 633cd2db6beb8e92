// Rows 8 to 10 of the relay benchmark: a node is killed, hangs or drains behind one address.
// node bench/failover.mjs [--rows 8,9,10] [--kills 50] [--hangs 5] [--participants 200] [--quick]

import { parseArgs } from "node:util";

import { Browser } from "../harness/browser.mjs";
import { stoa } from "../harness/cluster.mjs";
import { Gaps, balancedCluster, eventsOf, joinAt, settled } from "../harness/failover.mjs";
import { Network } from "../harness/network.mjs";
import { Puppet, PythonParticipant } from "../harness/puppet.mjs";
import { joinToken } from "../harness/token.mjs";
import { until } from "../harness/wait.mjs";

const text = { type: "string" };
const { values } = parseArgs({ options: { rows: text, kills: text, hangs: text, participants: text, quick: { type: "boolean" } } });
const defaults = values.quick ? { kills: 2, hangs: 1, participants: 40 } : { kills: 50, hangs: 5, participants: 200 };
const { rows = "8,9,10", kills, hangs, participants } = { ...defaults, ...values };
const ROOM_SIZE = 50;
/** Two cores cannot decode audio for 200. The others have the same connection, without a subscription. */
const SUBSCRIBER_EVERY = 10;
const JOINS_AT_ONCE = 5;

const seconds = (ms) => (ms / 1000).toFixed(2);
const quantile = (times, q) => seconds(times.toSorted((a, b) => a - b)[Math.ceil(q * times.length) - 1]);
const spread = (times) => `p50 ${quantile(times, 0.5)}, p99 ${quantile(times, 0.99)} s`;
const summary = (times) => Object.keys(times).sort().map((name) => `${name} ${spread(times[name])}`).join("; ");

/** A witness at node 1, and three clients that each fault sends from node 2 to node 3 or back. */
async function call({ cluster, front }, later) {
  const [chromium, firefox] = [later(await Browser.chromium()), later(await Browser.firefox())];
  const witness = await joinAt(front, cluster.all[0], "call", "witness", chromium);
  const movers = [];
  for (const [name, browser] of Object.entries({ chromium, firefox, python: undefined })) {
    movers.push(later(await joinAt(front, cluster.all[1], "call", name, browser)));
  }
  // The balancer tries the faulty node first, and then the other one.
  front.nodes = cluster.all.slice(1);
  const gaps = later(await Gaps.between(witness, movers));
  const ready = async (node) => {
    await cluster.linked();
    await Promise.all(movers.map(settled));
    front.prefer(node);
    console.log(`between faults: ${JSON.stringify(await gaps.take())}`);
  };
  return { witness, gaps, ready };
}

const sessions = (witness) => witness.run(() => Object.fromEntries([...window.room.remoteParticipants].map(([name, { sid }]) => [name, sid])));

/** Moves leadership until node `id` leads, or until it does not. */
function arrange(cluster, id, leads) {
  return until("the wanted leader", async () => {
    const leader = await cluster.leader();
    if ((leader === id) === leads) return true;
    await stoa("cluster", "drain", "--url", cluster.nodes.get(leader).http);
    return false;
  });
}

async function killed(later) {
  const setup = await start(later);
  const { witness, gaps, ready } = await call(setup, later);
  const times = {};
  for (let kill = 0; kill < kills; kill += 1) {
    const [node, role] = [setup.front.nodes[kill % 2], kill < kills / 2 ? "leader" : "follower"];
    await arrange(setup.cluster, (kill % 2) + 2, role === "leader");
    await ready(node);
    const before = await sessions(witness);
    await node.end("SIGKILL");
    const [longest, after] = [await gaps.take(), await sessions(witness)];
    console.log(`${role} killed: ${JSON.stringify(longest)}`);
    for (const [name, { camera, microphone }] of Object.entries(longest)) {
      (times[`${role}, ${before[name] === after[name] ? "migrated" : "reconnected"}`] ??= []).push(Math.max(camera, microphone));
    }
    await node.spawn();
  }
  return `${kills} kills: ${summary(times)}`;
}

async function hung(later) {
  const network = later(await Network.create(3));
  // Firefox sends only from the address of the machine's default route.
  for (const id of network.ids) await network.inside(id, "ip", "route", "add", "default", "via", network.host(254));
  const setup = await start(later, { place: (id) => ({ host: network.host(id), under: network.under(id) }) });
  const { witness, gaps, ready } = await call(setup, later);
  const cable = (id, verb) => Promise.all(["INPUT", "OUTPUT"].map((chain) => network.inside(id, "iptables", "-w", verb, chain, "-j", "DROP")));
  const faults = [
    ["SIGSTOP", (node) => node.child.kill("SIGSTOP"), (node) => node.child.kill("SIGCONT")],
    ["cut cable", () => cable(3, "-A"), () => cable(3, "-D")],
  ];
  const times = {};
  for (let hang = 0; hang < hangs * 2; hang += 1) {
    const [node, [name, begin, end]] = [setup.front.nodes[hang % 2], faults[hang % 2]];
    await ready(node);
    const began = await witness.run(() => performance.now());
    await begin(node);
    const muted = await witness.event("trackMuted", ({ at }) => at > began);
    (times[`${name}: muted`] ??= []).push(muted.at - began);
    const longest = await gaps.take();
    console.log(`${name}: ${JSON.stringify(longest)}`);
    (times[`${name}: back`] ??= []).push(...Object.values(longest).map(({ camera, microphone }) => Math.max(camera, microphone)));
    await end(node);
  }
  return `${summary(times)}; ${(await eventsOf(witness, "participantDisconnected")).length} tiles lost`;
}

async function drained(later) {
  const { cluster, front } = await start(later, { silenceMs: 10_000 });
  const [node, , other] = cluster.all;
  const crowds = [];
  front.prefer(node);
  for (let first = 0; first < participants; first += ROOM_SIZE) {
    const [room, crowd] = [`room-${first}`, later(new Puppet("listeners.py"))];
    later(await PythonParticipant.join(other, room, "speaker", { publish: ["microphone"] }));
    const waiting = Array.from({ length: Math.min(ROOM_SIZE, participants - first) }, (_, index) => index);
    const join = async (index) =>
      crowd.ask("join", { url: front.ws, token: await joinToken(room, `p${index}`), subscribes: index % SUBSCRIBER_EVERY === 0 });
    while (waiting.length > 0) await Promise.all(waiting.splice(0, JOINS_AT_ONCE).map(join));
    crowds.push(crowd);
  }
  front.prefer();
  const began = performance.now();
  await node.end("SIGTERM");
  const took = performance.now() - began;
  for (const { http } of cluster.all.slice(1)) console.log(...(await (await fetch(`${http}/metrics`)).text()).match(/^stoa_migrations.*/gm));
  const all = await until("everybody to be back", async () => {
    const reports = (await Promise.all(crowds.map((crowd) => crowd.ask("report")))).flat();
    return reports.every(({ back, disconnected }) => back || disconnected) && reports;
  });
  const gaps = all.flatMap(({ gap }) => gap ?? []);
  const lost = all.filter(({ disconnected }) => disconnected).length;
  return `${all.length} participants in ${seconds(took)} s; audio gap of ${gaps.length} subscribers ${spread(gaps)}; ${lost} disconnected`;
}

async function start(later, options) {
  const setup = await balancedCluster(options);
  [setup.cluster, setup.front].forEach(later);
  return setup;
}

for (const row of rows.split(",").map(Number)) {
  const closing = [];
  try {
    const measured = await { 8: killed, 9: hung, 10: drained }[row]((thing) => closing.unshift(thing) && thing);
    console.log(JSON.stringify({ row, measured }));
  } catch (error) {
    console.error(error, ...closing.flatMap((thing) => thing.all ?? []).map((node) => `\n\n${node.tail(30)}`));
    process.exitCode = 1;
  } finally {
    for (const thing of closing) await thing.close().catch(() => {});
  }
}
