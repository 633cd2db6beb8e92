// Pulls, recordings and joins in a cluster: asked of any node, and taken over when their node is killed.

import { strict as assert } from "node:assert";
import { readFile, readdir, stat } from "node:fs/promises";
import { join } from "node:path";

import { Cluster } from "../../harness/cluster.mjs";
import { OPEN_STREAMS } from "../../harness/node.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { token } from "../../harness/token.mjs";
import { until } from "../../harness/wait.mjs";
import { faults, probe, push } from "./kit/stream.mjs";

// The shared node is the other server, which the cluster pulls from.
const shared = stage({ node: { env: OPEN_STREAMS } });
const env = { STOA_LIVE__PUSH__OPEN: "true", STOA_LIVE__PLAY__OPEN: "true", STOA_LIVE__PULL_PRIVATE_NETWORKS: "true" };
const SMALL = { size: "320x180" };
const STREAM_KEY = "key-of-the-camera";

const rtmp = (node, stream) => `rtmp://127.0.0.1:${node.base + 11}/live/${stream}`;
const folder = (node) => join(node.data, "data/recordings");

const bearer = async () => `Bearer ${await token({ roomRecord: true }, { identity: "backend" })}`;

async function ask(node, method, path, body) {
  const headers = { authorization: await bearer() };
  const answer = await fetch(`${node.http}/v1${path}`, { method, headers, body: body && JSON.stringify(body) });
  const text = await answer.text();
  return { status: answer.status, body: text && JSON.parse(text) };
}

/** The id of the node that pulls a stream, once `asked` lists it as live on another node than `not`. */
const puller = (asked, stream, not) =>
  until(`${stream} to be pulled`, async () => {
    const { live, node, pull } = (await ask(asked, "GET", "/streams")).body.lives.find((one) => one.stream === stream);
    return live && pull.state === "live" && node !== not && node;
  });

/** The one of `nodes` that has written media of a stream to its disk. */
const recorder = (nodes, stream) =>
  until(`${stream} to be recorded`, async () => {
    for (const node of nodes) {
      const names = (await readdir(folder(node))).filter((name) => name.includes(stream) && name.endsWith(".part"));
      for (const name of names) if ((await stat(join(folder(node), name))).size > 4_000) return node;
    }
    return false;
  });

const finished = (node, stream) =>
  until(`a finished file of ${stream}`, async () => (await ask(node, "GET", `/recordings?prefix=${stream}`)).body.recordings[0]);

/** Whether a text is in any file of a node's data directory. */
async function isOnDisk(node, text) {
  const entries = await readdir(join(node.data, "data"), { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath ?? entry.path, entry.name));
  for (const file of files) if ((await readFile(file).catch(() => "")).includes(text)) return true;
  return false;
}

/** Kills a node that pulls one stream, receives another, and records both. Returns a file of a survivor. */
async function takeOver(cluster, id, role, later) {
  const victim = cluster.nodes.get(id);
  const others = cluster.all.filter((node) => node !== victim);
  const [pulled, pushed] = [`pulled-${role}`, `pushed-${role}`];
  for (const stream of [pulled, pushed]) assert.equal((await ask(others[0], "PUT", `/streams/${stream}/recording`)).status, 201);
  later(push(rtmp(victim, pushed), SMALL));
  for (const node of cluster.all) {
    await until("each node to list both recordings", async () => `${(await ask(node, "GET", "/recordings/running")).body.streams}` === `${pulled},${pushed}`);
    // A node that has no link to the victim yet would not leave the pull to it.
    await until("each node to hear the victim", async () => (await ask(node, "GET", "/streams")).body.lives.some(({ stream }) => stream === pushed));
  }
  const pull = { stream: pulled, source: rtmp(shared.node, STREAM_KEY) };
  assert.equal((await ask(victim, "POST", "/streams", pull)).status, 201);
  assert.equal((await ask(others[1], "POST", "/streams", pull)).status, 200);
  assert.equal(await puller(others[0], pulled), id);
  for (const stream of [pulled, pushed]) await recorder([victim], stream);

  const killedAt = performance.now();
  await victim.end("SIGKILL");
  const encoder = later(push(rtmp(others[1], pushed), SMALL));
  const timed = async (what, waiting) => {
    const found = await waiting;
    console.log(`kill -9 of the ${role}: ${what} after ${Math.round(performance.now() - killedAt)} ms`);
    return found;
  };
  const [heir, ...recorders] = await Promise.all([
    timed("pulled again", puller(others[0], pulled, id)),
    timed("the pulled stream on disk again", recorder(others, pulled)),
    timed("the reconnected encoder on disk again", recorder(others, pushed)),
  ]);
  const node = cluster.nodes.get(heir);
  assert.deepEqual(recorders.map(({ http }) => http), [node.http, others[1].http]);

  await victim.spawn();
  assert.equal(await puller(victim, pulled, id), heir, "the pull stays where it is");
  await finished(victim, pulled);
  for (const path of [`${pulled}/recording`, `${pushed}/recording`, pulled]) assert.equal((await ask(victim, "DELETE", `/streams/${path}`)).status, 204);
  await encoder.close();
  return { node, file: await finished(node, pulled) };
}

scenario("pulls and recordings go on after kill -9 of a follower and of the leader, and any node has their files joined", shared, async ({ later }) => {
  later(push(rtmp(shared.node, STREAM_KEY), SMALL));
  const cluster = later(await Cluster.start(3, () => ({ env })));
  await takeOver(cluster, ((await cluster.leader()) % 3) + 1, "follower", later);
  const { node, file } = await takeOver(cluster, await cluster.leader(), "leader", later);

  const other = cluster.all.find((one) => one !== node);
  const joinAt = (recordings) => ask(other, "POST", "/recordings/join", { recordings, name: "twice.mp4" });
  const joined = await joinAt([file.name, file.name]);
  assert.deepEqual([joined.status, Object.keys(joined.body)], [201, ["name", "bytes", "began_s", "lasts_ms"]]);
  const authorization = await bearer();
  const [once, twice] = await Promise.all([file.name, "twice.mp4"].map((name) => probe(`${node.http}/v1/recordings/${name}`, 600, ["-headers", `Authorization: ${authorization}\r\n`])));
  assert.ok(once.video.length > 10);
  assert.deepEqual([faults(once.video, 0.06), twice.video.length], [[], 2 * once.video.length]);
  assert.equal((await joinAt(["nowhere.mp4"])).status, 404);
  assert.deepEqual((await ask(other, "GET", "/recordings/join")).body, { joins: [] });
  assert.deepEqual([await isOnDisk(other, "pulled-leader"), await isOnDisk(other, STREAM_KEY)], [true, false], "the job is stored, and its URL sealed");
});
