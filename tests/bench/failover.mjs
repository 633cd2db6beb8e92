// Rows 8 to 10 of the relay benchmark: a node is killed, hangs or drains behind one address.
// node bench/failover.mjs [--rows 8,9,10] [--kills 50] [--hangs 5] [--participants 200] [--quick]

import { parseArgs } from "node:util";

import { Browser } from "../harness/browser.mjs";
import { stoa } from "../harness/cluster.mjs";
import { Gaps, balancedCluster, eventsOf, joinAt, settled } from "../harness/failover.mjs";
import { Network } from "../harness/network.mjs";
import { Puppet } from "../harness/puppet.mjs";
import { joinToken } from "../harness/token.mjs";
import { until } from "../harness/wait.mjs";
import { startLoad } from "./relay/load.mjs";

const text = { type: "string" };
const { values } = parseArgs({ options: { rows: text, kills: text, hangs: text, participants: text, quick: { type: "boolean" } } });
const defaults = values.quick ? { kills: 2, hangs: 1, participants: 50 } : { kills: 50, hangs: 5, participants: 200 };
const { rows = "8,9,10", kills, hangs, participants } = { ...defaults, ...values };
const CLIENTS = ["chromium", "firefox", "python"];
const ROOM_SIZE = 50;
/** In each room. An idle client of the Python SDK takes 1 % of a core, so the load generator plays the others. */
const SDK_CLIENTS = 5;

const seconds = (ms) => (ms / 1000).toFixed(2);
const quantile = (times, q) => seconds(times.toSorted((a, b) => a - b)[Math.ceil(q * times.length) - 1]);
const spread = (times) => `p50 ${quantile(times, 0.5)}, p99 ${quantile(times, 0.99)} s`;
const summary = (times) => Object.keys(times).sort().map((name) => `${name} ${spread(times[name])}`).join("; ");

/** A witness at node 1, and clients that each fault sends from node 2 to node 3 or back. */
async function call({ cluster, front }, later, clients) {
  const [chromium, room] = [later(await Browser.chromium()), clients.join("-")];
  const browsers = { chromium, firefox: clients.includes("firefox") && later(await Browser.firefox()) };
  front.nodes = cluster.all;
  const witness = await joinAt(front, cluster.all[0], room, "witness", chromium);
  const movers = [];
  for (const name of clients) movers.push(later(await joinAt(front, cluster.all[1], room, name, browsers[name])));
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

/** One client at a time: together they saturate two cores, and the gaps are their own. */
async function killed(later) {
  const [setup, times] = [await start(later), {}];
  const each = 2 * Math.ceil(kills / CLIENTS.length / 2);
  for (const client of CLIENTS) {
    const closing = [];
    await killUnder(await call(setup, (thing) => closing.unshift(thing) && later(thing), [client]), setup, each, times);
    for (const thing of closing) await thing.close();
  }
  return `${each * CLIENTS.length} kills: ${summary(times)}`;
}

async function killUnder({ witness, gaps, ready }, setup, kills, times) {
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
}

async function hung(later) {
  const network = later(await Network.create(3));
  // Firefox sends only from the address of the machine's default route.
  for (const id of network.ids) await network.inside(id, "ip", "route", "add", "default", "via", network.host(254));
  const env = { STOA_DRAIN_S: "60", STOA_BEHIND_PROXY: "true", STOA_TRUSTED_PROXIES: network.host(254) };
  const setup = await start(later, { place: (id) => ({ env, host: network.host(id), under: network.under(id) }) });
  const { witness, gaps, ready } = await call(setup, later, ["chromium"]);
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
  const rooms = Math.ceil(participants / ROOM_SIZE);
  const [real, simulated] = [SDK_CLIENTS, ROOM_SIZE - SDK_CLIENTS].map((each) => each * rooms);
  front.prefer(node);
  const flags = `--rooms ${rooms} --subscribers ${simulated / rooms} --video off --audio --reconnect`;
  const load = await startLoad(later, other, [{ http: front.http, data: other.data }], flags);
  const crowd = later(new Puppet("listeners.py"));
  for (let index = 0; index < real; index += 1) {
    await crowd.ask("join", { url: front.ws, token: await joinToken(`${load.room}-${(index % rooms) + 1}`, `sdk-${index}`) });
  }
  front.prefer();
  const began = performance.now();
  await node.end("SIGTERM");
  const took = performance.now() - began;
  for (const { http } of cluster.all.slice(1)) console.log(...(await (await fetch(`${http}/metrics`)).text()).match(/^stoa_migrations.*/gm));
  const all = await until("everybody to be back", async () => {
    const reports = await crowd.ask("report");
    return reports.every(({ back, disconnected }) => back || disconnected) && reports;
  });
  const gaps = all.flatMap(({ gap }) => gap ?? []);
  const { people } = await load.figures();
  const lost = all.filter(({ disconnected }) => disconnected).length + people.expected - people.here;
  return `${real + simulated} in ${seconds(took)} s; audio gap of ${gaps.length} SDK clients ${spread(gaps)}; ${lost} disconnected`;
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
