// The load generator's participants, as the node and browsers see them.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

import { backendToken, ok } from "../../harness/chat.mjs";
import { Cluster } from "../../harness/cluster.mjs";
import { metric } from "../../harness/edge.mjs";
import { KEY, SECRET, STOA } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { LOADGEN, Load } from "./loadgen.mjs";

/** A silent node is given up after 20 s at most. */
const REJOIN_MS = 90_000;

const shared = stage({ chromium: true });

scenario("a browser sees and hears the load generator's participants, and they see and hear it", shared, async ({ room, later }) => {
  const { node, chromium } = shared;
  const words = ["--publishers", "2", "--subscribers", "1", "--call", "--video", "360p", "--simulcast", "--audio", "--chat", "4"];
  const load = later(new Load(node, room, words));
  const ana = later(await chromium.join(node, `${room}-1`, "ana", { publish: ["camera", "microphone"] }));
  for (const other of ["publisher-1", "publisher-2"]) {
    await ana.sees(other);
    await ana.hears(other);
  }
  await until("a second to be measured", () => load.log.some((line) => line.includes("measuring")));
  const { people, joinMs, firstPictureMs, pictureMs, soundMs, messageMs, lostPercent, pictures } = await load.figures();
  assert.deepEqual(people, { expected: 3, here: 3, lost: 0, refused: {} });
  assert.equal(joinMs.count, 3);
  assert.equal(firstPictureMs.count, 3);
  for (const wait of [pictureMs, soundMs, messageMs]) assert.ok(wait.count > 0 && wait.p50 > 0, JSON.stringify(wait));
  assert.ok(pictures.ofOthers > 0, "they saw the browser's camera");
  assert.ok(lostPercent < 1, `${lostPercent} % lost`);
  const page = await readFile(load.html, "utf8");
  assert.match(page, /<polyline/);
  assert.doesNotMatch(page, /<script|https?:/, "the page needs nothing else");
});

scenario("who is not let in is counted with the node's own words, and a run without anybody fails", shared, async ({ room, later }) => {
  const load = later(new Load(shared.node, room, ["--api-secret", "of somebody else"]));
  await until("a second to be measured", () => load.log.some((line) => line.includes("measuring")));
  const { people, joinMs, trusted } = await load.figures(1);
  assert.equal(joinMs.count, 0);
  assert.equal(trusted, false);
  const [[why, count]] = Object.entries(people.refused);
  assert.match(why, /^401 /);
  assert.equal(count, 4);
});

for (const [signal, failure] of [["SIGKILL", "dies"], ["SIGSTOP", "falls silent"]]) {
  extended(`with --reconnect, a participant joins at another node when its own, the leader, ${failure}`, {}, async ({ room, later }) => {
    const cluster = later(await Cluster.start());
    await cluster.linked();
    const leader = cluster.nodes.get(await cluster.leader());
    const survivors = cluster.all.filter((node) => node !== leader);
    const urls = survivors.flatMap(({ http }) => ["--url", http]);
    const call = "--publishers 3 --subscribers 0 --call --video 180p --audio --reconnect".split(" ");
    const load = later(new Load(leader, room, [...urls, ...call]));
    await until("a second to be measured", () => load.log.some((line) => line.includes("measuring")));

    process.kill(leader.pid, signal);
    const sessions = async () => (await Promise.all(survivors.map((node) => metric(node, "stoa_gateway_sessions")))).reduce((a, b) => a + b);
    await until("the other nodes to serve all three", async () => (await sessions()) === 3, REJOIN_MS);
    const lines = load.log.length;
    await until("their media to connect", () => load.log.slice(lines + 1).some((line) => line.includes("3 of 3 there")));

    const { people, joinMs } = await load.figures();
    assert.deepEqual([people.here, people.refused], [3, {}]);
    assert.ok(joinMs.count > 3, `${joinMs.count} joins`);
  });
}

extended("the chat load writes under names of its own", shared, async () => {
  const { node } = shared;
  const load = ["chat", "--url", node.http, "--key", KEY, "--secret", SECRET, "--writers=2", "--rate=4", "--seconds=1", "--warm-up=0"];
  await promisify(execFile)(LOADGEN, load);
  const { accounts } = await ok(node, "GET", "/accounts", { token: await backendToken() });
  const users = accounts.map(({ user }) => user);
  assert.deepEqual(users, ["loadgen-writer-0", "loadgen-writer-1"]);
});

extended("the floor gives everybody in a call the others' audio and largest encoding", shared, async () => {
  const [data, json] = ["peers", "peers.json"].map((name) => join(shared.node.data, name));
  const bench = ["bench-peers", "--stoa", STOA, "--data", data, "--json", json, "--servers", "floor", "--loads", "calls", "--runs", "1"];
  await promisify(execFile)(LOADGEN, [...bench, "--", "--rooms=1", "--publishers=3", "--video=360p", "--ramp=0", "--duration=2"]);
  const [{ outcome }] = JSON.parse(await readFile(json, "utf8"));
  assert.deepEqual(outcome.people, { expected: 3, here: 3, lost: 0, refused: {} });
  assert.equal(outcome.pictures.views, 6);
  assert.ok(outcome.soundMs.count > 0);
  assert.deepEqual(outcome.pictures.seen.map(Boolean), [false, true, false]);
});
