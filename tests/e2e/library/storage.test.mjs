// The library's bytes on three real nodes: on their disks, and in S3.

import { strict as assert } from "node:assert";
import { randomBytes } from "node:crypto";
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { after, before } from "node:test";

import { Cluster } from "../../harness/cluster.mjs";
import { sha256 } from "../../harness/files.mjs";
import { EAGER, film } from "../../harness/library.mjs";
import { scenario } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { allLinked, revive } from "../files/kit/guarantees.mjs";
import { Store } from "../live/kit/store.mjs";
import { filesIn, IngestClient, MB, origin, padded, sendFile } from "./kit/ingest.mjs";

const BYTES = 5 * MB + 1;
const content = film("short.mp4", { seconds: 1 }).then(async (path) => readFile(await padded(path, BYTES)));

/** Hands the cluster to `keep` before anything else can fail. */
async function startCluster(keep, env) {
  const cluster = keep(await Cluster.start(3, () => ({ env: { ...EAGER, STOA_LIBRARY__PRIVATE_NETWORKS: "true", ...env } })));
  const clients = cluster.all.map((node) => new IngestClient(node));
  for (const client of clients) await client.untilServing();
  await allLinked(cluster);
  return { cluster, clients };
}

/** The film's copies on a node, wherever in its library's folder. */
const copiesAt = async ({ node }) => (await filesIn(join(node.data, "data/library"))).filter(({ size }) => size === BYTES);

async function holders(clients) {
  const copies = await Promise.all(clients.map(copiesAt));
  return clients.filter((_, index) => copies[index].length > 0);
}

async function servesRanges(client, id, bytes) {
  const link = await client.link(id);
  for (const [from, last] of [[0, 99], [999_990, 4_300_000], [BYTES - 1, BYTES - 1]]) {
    const answer = await fetch(link, { headers: { range: `bytes=${from}-${last}` } });
    assert.deepEqual([answer.status, sha256(Buffer.from(await answer.arrayBuffer()))], [206, sha256(bytes.subarray(from, last + 1))]);
  }
  return true;
}

/** The scenarios on disks follow each other, with one film. */
const disks = {};
before(async () => {
  const keep = (cluster) => (disks.cluster = cluster);
  Object.assign(disks, await startCluster(keep, { STOA_LIBRARY__STORAGE__NODE_LOST_AFTER_S: "4" }), { bytes: await content });
});
after(() => disks.cluster?.close());

scenario("on disks an upload goes on at any node, has two copies when it is answered, and every node serves ranges of it", disks, async () => {
  const { clients, clients: [first, second, third], bytes } = disks;
  const id = (disks.id = await first.begin(BYTES));
  assert.equal(await second.patch(id, 0, bytes.subarray(0, 2 * MB)), 204);
  await until("its progress at another node", async () => (await third.asset(id)).progress?.toFixed(2) === "0.40");
  assert.equal(await third.patch(id, await third.offset(id), bytes.subarray(2 * MB)), 204);
  assert.equal((await holders(clients)).length, 2);
  assert.equal((await first.prepared(id)).state, "ready");
  for (const client of clients) await servesRanges(client, id, bytes);
  assert.equal((await holders(clients)).length, 2);
});

scenario("after kill -9 of a holder the film is still served and is copied again, and its uploads begin again elsewhere", disks, async () => {
  const { cluster, clients, clients: [first, second, third], bytes, id } = disks;
  const interrupted = await first.begin(2_000);
  assert.equal(await second.patch(interrupted, 0, randomBytes(1_000)), 204);
  await first.node.end("SIGKILL");
  for (const client of [second, third]) await until("the film to be served", () => servesRanges(client, id, bytes));
  await until("a second copy", async () => (await holders([second, third])).length === 2);
  await until("the upload to begin again", async () => (await second.offset(interrupted)) === 0);
  assert.equal(await third.patch(interrupted, 0, bytes.subarray(0, 2_000)), 204);
  assert.equal((await second.original(interrupted)).sha256, sha256(bytes.subarray(0, 2_000)));
  await revive(cluster, first.node);
  await until("the spare copy to go", async () => (await holders(clients)).length === 2);
  await until("the old upload to go", async () => (await filesIn(join(first.node.data, "data/library/uploads"))).length === 0);
});

scenario("a lost disk's copy is replaced, and a node that missed a deletion catches up", disks, async () => {
  const { cluster, clients, id } = disks;
  const [victim] = await holders(clients);
  await victim.node.end("SIGKILL");
  await rm(join(victim.node.data, "data/library"), { recursive: true });
  await revive(cluster, victim.node);
  // A second look could miss the new copy while it is moved into its folder.
  const [absent, present] = await until("the lost copy to be replaced", async () => {
    const found = await holders(clients);
    return found.length >= 2 && found;
  });

  await absent.node.end("SIGKILL");
  await until("the asset to be deleted", async () => [200, 404].includes((await present.send("DELETE", `/v1/assets/${id}`)).status));
  await revive(cluster, absent.node);
  await until("all copies to go", async () => (await holders(clients)).length === 0);
});

scenario("on S3 another node finishes the fetch of a killed one; every node serves the film and keeps none of it", {}, async ({ later }) => {
  await disks.cluster.close();
  const store = later(await Store.plan());
  await store.start();
  const s3 = { ENDPOINT: store.url, BUCKET: "lives", FOLDER: "library", ACCESS_KEY: "key", SECRET_KEY: "secret", REGION: "us-east-1" };
  const { cluster, clients } = await startCluster(later, Object.fromEntries(Object.entries(s3).map(([key, value]) => [`STOA_LIBRARY__STORAGE__STORE__${key}`, value])));
  const bytes = await content;
  let stopAt = 2 * MB;
  const server = later(await origin({ "/a.mp4": (request, response) => sendFile(request, response, bytes, { stopAt, onStop: () => {} }) }));
  const id = await clients[0].fetch({ url: `${server.url}/a.mp4` });
  for (const client of clients) await until("its progress", async () => (await client.asset(id)).progress?.toFixed(2) === "0.40");
  const scratches = await Promise.all(cluster.all.map((node) => filesIn(join(node.data, "data/library/scratch"))));
  const [killed] = clients.splice(scratches.findIndex((files) => files.length > 0), 1);
  await killed.node.end("SIGKILL");
  stopAt = undefined;

  assert.equal((await clients[0].prepared(id)).state, "ready");
  for (const client of clients) await servesRanges(client, id, bytes);
  assert.equal(await clients[1].served(id), sha256(bytes));
  assert.deepEqual(await holders(clients), []);
  assert.match(`${await store.names()}`, /^library\/BL_/);
  await clients[1].ask("DELETE", `/v1/assets/${id}`);
  await until("the bucket to be empty", async () => (await store.names()).length === 0);

  // After any other answer to HEAD than 423, tus-js-client sends the file again.
  const waiting = await clients[0].begin(BYTES);
  await store.close();
  assert.equal(await clients[0].patch(waiting, 0, bytes), 503);
  assert.equal((await clients[1].tus("HEAD", waiting)).status, 423);
  await store.start();
  await until("the upload to be stored", async () => (await clients[1].offset(waiting)) === BYTES);
  assert.equal((await clients[0].original(waiting)).sha256, sha256(bytes));
});
