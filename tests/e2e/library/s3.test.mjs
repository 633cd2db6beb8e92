// The library against SeaweedFS, which checks signatures and is addressed by the bucket's host name.

import { strict as assert } from "node:assert";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { connect, createServer } from "node:net";
import { after } from "node:test";

import { EAGER, film } from "../../harness/library.mjs";
import { StoaNode } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { BUCKET, DOMAIN, Seaweed } from "../../harness/seaweed.mjs";
import { protocolTimer, until } from "../../harness/wait.mjs";
import { IngestClient, MB, padded, sha256Of } from "./kit/ingest.mjs";

const OWN_HOST = `http://${BUCKET}.${DOMAIN}`;

let store, clip;
const shared = stage({
  node: async () => {
    [store, clip] = await Promise.all([Seaweed.start(), film("clip.mp4", { seconds: 1, size: "160x90" })]);
    const source = (name, keys) => `[[library.sources.buckets]]\n${store.config({ name, ...keys })}`;
    const config = [
      `[library.storage.store]\n${store.config({ endpoint: OWN_HOST, folder: "library" })}`,
      source("by-host", { endpoint: `http://${DOMAIN}`, addressing: "host" }),
      source("by-path"),
      source("write-only", { access_key: "writer" }),
      source("wrong-secret", { secret_key: "wrong" }),
    ];
    return { env: { ...EAGER, ...store.env }, config: config.join("") };
  },
});
after(() => store?.close());

const probe = (api, location, path) => api.task({ input: { object: { location, path } }, steps: [{ kind: "probe" }] });

async function startNode(later, options) {
  const node = await StoaNode.start(options);
  later({ close: () => node.stop() });
  return node;
}

scenario("by the bucket's host name, assets are stored and deleted, and a folder with an odd key is watched", shared, async () => {
  const api = new IngestClient(shared.node);
  const bytes = await readFile(clip);
  await store.put("in/tab\there.txt", "notes");
  const trigger = { object: { location: "by-host", path: "/in/" }, extensions: ["mp4"] };
  await api.ask("POST", "/v1/orchestrations", { name: "Arrivals", steps: [{ kind: "probe" }], trigger });
  await until("the odd key in the log", () => shared.node.log.some((line) => /skipping an object.*here\.txt/.test(line)));

  const { id, state } = await api.upload(clip);
  assert.equal(state, "ready");
  assert.equal(await api.served(id), await sha256Of([bytes]));
  assert.notDeepEqual(await store.keys("library/"), []);
  await api.ask("DELETE", `/v1/assets/${id}`);

  const name = "in/100% ü+?#&<.mp4";
  await store.put(name, bytes);
  const task = await until("the film's task", async () => (await api.ask("GET", "/v1/tasks")).tasks.find(({ input }) => input.object));
  assert.deepEqual([task.input.object.path, (await api.ended(task.id)).state], [name, "done"]);
  await until("the asset's objects to go", async () => (await store.keys("library/")).length === 0);
});

extended("a file of several parts arrives whole, and a wrong secret is the bucket's refusal", shared, async () => {
  const api = new IngestClient(shared.node);
  const large = await padded(clip, 20 * MB);
  const { id } = await api.upload(large);
  assert.equal(await api.served(id), await sha256Of([await readFile(large)]));

  await store.put("plain/a b.mp4", await readFile(clip));
  assert.equal((await probe(api, "by-path", "plain/a b.mp4")).state, "done");
  assert.equal((await probe(api, "wrong-secret", "plain/a b.mp4")).steps[0].fault.kind, "SourceRefused");
});

scenario("an export with keys that may only write is refused before it replaces a file", shared, async () => {
  await store.put("blind/clip.mp4", await readFile(clip));
  await store.put("blind/tone.wav", "foreign");
  const input = { object: { location: "by-path", path: "blind/clip.mp4" } };
  const steps = [{ kind: "transcode", parameters: { container: "wav" }, names: { main: "tone" } }];
  const task = await new IngestClient(shared.node).task({ input, steps, output: { export: { location: "write-only", path: "blind/" } } });
  assert.match(task.steps[0].fault.message, /keys must write and read/);
  assert.equal(`${await store.get("blind/tone.wav")}`, "foreign");
});

extended("files that were stored by path at the bucket's own host are served and deleted by host", shared, async ({ later }) => {
  const config = `[library.storage.store]\n${store.config({ endpoint: OWN_HOST, folder: "nested" })}`;
  const node = await startNode(later, { config, env: { ...EAGER, ...store.env, STOA_LIBRARY__STORAGE__STORE__ADDRESSING: "path" } });
  const api = new IngestClient(node);
  const { id } = await api.upload(clip);
  assert.notDeepEqual(await store.keys(`${BUCKET}/nested/`), []);

  delete node.env.STOA_LIBRARY__STORAGE__STORE__ADDRESSING;
  await node.killAndStartAgain();
  await api.untilServing();

  assert.equal(await api.served(id), await sha256Of([await readFile(clip)]));
  await api.ask("DELETE", `/v1/assets/${id}`);
  await until("the asset's objects to go", async () => (await store.keys(`${BUCKET}/nested/`)).length === 0);
});

/** A line to the store that takes so many bytes a second on each connection. */
async function slowUplink(bytesPerSecond) {
  const server = createServer((near) => {
    const far = connect(new URL(store.url).port, "127.0.0.1");
    far.on("error", () => near.destroy()).pipe(near);
    near.on("error", () => {}).on("close", () => far.destroy());
    near.on("data", (bytes) => {
      far.write(bytes);
      near.pause();
      protocolTimer((bytes.length * 1000) / bytesPerSecond, () => near.resume());
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { url: `http://127.0.0.1:${server.address().port}`, close: async () => void server.close() };
}

extended("a file that takes 40 s on the line reaches the bucket", shared, async ({ later }) => {
  const uplink = later(await slowUplink(200_000));
  const node = await startNode(later, { env: EAGER, config: `[[library.sources.buckets]]\n${store.config({ name: "slow", endpoint: uplink.url })}` });
  await store.put("slow/tone.m4a", await readFile(await film("tone.m4a", { seconds: 90, video: null })));

  const input = { object: { location: "slow", path: "slow/tone.m4a" } };
  const steps = [{ kind: "transcode", parameters: { container: "wav" }, names: { main: "tone" } }];
  const task = await new IngestClient(node).task({ input, steps, output: { export: { location: "slow", path: "slow/" } } });

  assert.equal(task.state, "done", JSON.stringify(task.steps));
  assert.ok((await store.get("slow/tone.wav")).length > 7.9 * MB);
});
