// Tasks in a cluster whose nodes die, stop, or cannot run them.

import { strict as assert } from "node:assert";

import { Cluster } from "../../harness/cluster.mjs";
import { EAGER, LibraryClient, THOROUGH, ffprobe, film, scratch } from "../../harness/library.mjs";
import { StoaNode } from "../../harness/node.mjs";
import { extended, scenario } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { Store } from "../live/kit/store.mjs";
import { Gate } from "./kit/gate.mjs";

const TASKS = THOROUGH ? 10 : 4;
const SECONDS = THOROUGH ? 60 : 2;
const TRANSCODE = { kind: "transcode", parameters: { video: { height: 90, speed: "fastest" } } };
const source = film("source.mp4", { seconds: SECONDS, size: "160x120" });

/** Starts three nodes, and so many tasks on them, which do not end before the gate opens. */
async function clusterWithTasks(later, count, envOf) {
  const gate = await Gate.make();
  const cluster = later(await Cluster.start(3, (id) => ({ env: { ...EAGER, ...gate.env, STOA_MEDIA__TASKS__SLOTS: "1", ...envOf(id) } })));
  const client = new LibraryClient(cluster.all[0]);
  await until("the library to be available", async () => (await client.send("GET", "/v1/tasks")).status === 200);
  const [{ id: asset }, ids] = [await client.upload(await source), []];
  await gate.shut();
  while (ids.length < count) ids.push((await client.ask("POST", "/v1/tasks", { input: { asset }, steps: [TRANSCODE] })).id);
  return { cluster, client, gate, asset, ids };
}

/** Waits until a client is told that a node is well into a step, and returns that step's task. */
function amidStep(client, node) {
  const isAmid = ({ steps: [step] }) => step.state === "running" && step.node === node && step.progress > 0.5;
  return until(`node ${node} to be amid a step`, async () => (await client.ask("GET", "/v1/tasks?state=running")).tasks.find(isAmid));
}

/** Checks each result when it is first listed, until all tasks have ended. */
async function finish(client, asset, ids) {
  const checked = new Set();
  const look = async () => {
    const { tasks } = await client.ask("GET", `/v1/tasks?asset=${asset}&limit=100`);
    const { files } = await client.ask("GET", `/v1/assets/${asset}/files`);
    const urls = (await client.play(asset)).files;
    for (const { id } of files.filter((file) => file.role === "transcode" && !checked.has(file.id))) {
      const found = await ffprobe(client.url(urls[id]), "-count_packets").catch((error) => ({ video: { nb_read_packets: error.message } }));
      if (Number(found.video.nb_read_packets) !== SECONDS * 25) throw Object.assign(new Error(`${id} is not whole: ${found.video.nb_read_packets}`), { fatal: true });
      checked.add(id);
    }
    return tasks.every((task) => task.finishedAt) && tasks;
  };
  const tasks = await until("all tasks to end", look, 200_000);
  assert.deepEqual(tasks.map(({ id, state }) => [id, state]).reverse(), ids.map((id) => [id, "done"]), JSON.stringify(tasks));
  assert.deepEqual([...checked].sort(), tasks.map(({ steps }) => steps[0].files[0].file).sort());
  return tasks;
}

async function killAmidTasks(later, env, victimOf) {
  const { cluster, gate, asset, ids } = await clusterWithTasks(later, TASKS, () => env);
  const victim = victimOf(await cluster.leader());
  const client = new LibraryClient(cluster.nodes.get((victim % 3) + 1));
  const { id } = await amidStep(client, victim);
  await cluster.nodes.get(victim).end("SIGKILL");
  gate.open();
  const { attempts, node } = (await finish(client, asset, ids)).find((task) => task.id === id).steps[0];
  assert.ok(attempts > 1 && node !== victim, `attempt ${attempts} on node ${node}`);
}

scenario("on disks, other nodes finish the tasks of a killed leader, and whatever is listed is whole", {}, async ({ later }) => {
  await killAmidTasks(later, {}, (leader) => leader);
});

scenario("on S3, other nodes finish the tasks of a killed follower, and whatever is listed is whole", {}, async ({ later }) => {
  const store = later(await Store.plan());
  await store.start();
  const settings = { ENDPOINT: store.url, BUCKET: "lives", REGION: "us-east-1", ACCESS_KEY: "key", SECRET_KEY: "secret" };
  const env = Object.fromEntries(Object.entries(settings).map(([key, value]) => [`STOA_LIBRARY__STORAGE__STORE__${key}`, value]));
  await killAmidTasks(later, env, (leader) => (leader % 3) + 1);
  assert.ok((await store.names()).length > TASKS);
});

extended("only a node with ffmpeg takes a step; when it stops it gives the step back, which then says why it waits", {}, async ({ later }) => {
  const { cluster, client, gate, asset, ids } = await clusterWithTasks(later, 1, (id) => (id === 3 ? {} : { PATH: scratch }));
  await amidStep(client, 3);
  await cluster.nodes.get(3).end("SIGTERM");
  const waiting = await until("the step to say why it waits", async () => {
    const [step] = (await client.ask("GET", `/v1/tasks/${ids[0]}`)).steps;
    return step.fault?.kind === "NotInstalled" && step;
  });
  assert.equal(waiting.state, "waiting");
  assert.match(waiting.fault.message, /node 1: ffmpeg is not installed.*node 2: ffmpeg is not installed/);
  gate.open();
  await cluster.nodes.get(3).spawn();
  assert.equal((await finish(client, asset, ids))[0].steps[0].node, 3);
});

scenario("a node without ffmpeg that is alone refuses tasks, and a new asset fails with the reason", {}, async ({ later }) => {
  const node = await StoaNode.start({ env: { PATH: scratch, STOA_MEDIA__TASKS__WAIT_FOR_NODE_S: "0" } });
  later({ close: () => node.stop() });
  const client = new LibraryClient(node);
  const { id, state, fault } = await client.upload(await source);
  assert.deepEqual([state, fault.kind], ["failed", "NotInstalled"]);
  const { body } = await client.send("POST", "/v1/tasks", { input: { asset: id }, steps: [TRANSCODE] });
  assert.equal(body.code, 8107);
});
