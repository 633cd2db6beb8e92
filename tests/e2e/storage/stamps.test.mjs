// A cluster deletes only in the buckets and folders that have its stamp.

import { strict as assert } from "node:assert";
import { cp, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { backendToken, ok } from "../../harness/chat.mjs";
import { unready } from "../../harness/join.mjs";
import { extended, scenario } from "../../harness/scenario.mjs";
import { BUCKET, Seaweed } from "../../harness/seaweed.mjs";
import { until } from "../../harness/wait.mjs";
import { assertServed, copiesIn, dataOf, form, machines, storeFile, succeeds } from "./kit.mjs";

const storage = (node) => succeeds(["cluster", "storage", "--url", node.http]);
const deleteFile = (node, { file }) => ok(node, "DELETE", `/files/${file}`, { token: backendToken() });

/** Plans two machines that keep the files of chat and their recordings in the same folders of a store. */
function sharing(store) {
  const s3 = { ENDPOINT: store.url, BUCKET, ACCESS_KEY: "key", SECRET_KEY: "secret", REGION: "us-east-1" };
  const inFolder = (section, folder) =>
    Object.entries({ ...s3, FOLDER: folder }).map(([key, value]) => [`STOA_${section}__STORE__${key}`, value]);
  return machines(2, Object.fromEntries([...inFolder("FILES", "chat"), ...inFolder("LIVE", "calls")]));
}

/** Asks a node to delete `talk.mp4`, and returns the status. Unlike a file of chat, it is gone with the answer. */
async function deleteRecording(node) {
  const authorization = `Bearer ${(await succeeds(["token", "--identity", "me", "--grants", "record"])).trim()}`;
  return (await fetch(`${node.http}/v1/recordings/talk.mp4`, { method: "DELETE", headers: { authorization } })).status;
}

scenario(
  "a restored cluster deletes nothing in the bucket, and after its take-over the original does not",
  {},
  async ({ later }) => {
    const store = later(await Seaweed.start());
    const cluster = later(await sharing(store));
    const [original, restored] = cluster.all;
    const has = async (name) => (await store.keys(name)).includes(name);

    await form([original]);
    const [first, second] = [await storeFile(original), await storeFile(original)];
    await writeFile(join(dataOf(original), "recordings/talk.mp4"), "a recording");
    await until("the recording to be uploaded", () => has("calls/talk.mp4"));
    const backup = join(cluster.dir, "backup");
    await succeeds(["backup", "--url", original.http, "--to", backup]);
    await succeeds(["restore", backup, "--data", dataOf(restored)], {
      ...restored.env,
      STOA_PORT_BASE: `${restored.base}`,
    });
    await restored.spawn();

    await deleteFile(restored, first);
    assert.equal(await deleteRecording(restored), 409);
    assert.match(
      await cluster.status(restored),
      /^warning: The stamp s3:\/\/films\/chat\/\.stoa-cluster names the cluster \w{32}.*take-over/m,
    );
    await assertServed([original], [first]);

    assert.match(
      await succeeds(["cluster", "take-over", "--url", restored.http]),
      /^s3:\/\/films\/calls is this cluster's$/m,
    );
    assert.doesNotMatch(await storage(restored), /stamp/);
    await deleteFile(original, second);
    assert.equal(await deleteRecording(original), 409);

    await until("the restored cluster's deletion", async () => !(await has(`chat/${first.file}`)));
    await assertServed([restored], [second]);
    assert.equal(await deleteRecording(restored), 204);
    await until("the original to say so", async () => (await storage(original)).includes("take-over"));

    await original.end();
    await original.spawn(false);
    await unready(original, /has replaced this node's, so this node takes no writes/);
  },
);

scenario("a clone of a single node deletes nothing in the bucket until it takes over", {}, async ({ later }) => {
  const store = later(await Seaweed.start());
  const cluster = later(await sharing(store));
  const [original, clone] = cluster.all;
  const hasRecording = async () => (await store.keys("calls/")).includes("calls/talk.mp4");
  await form([original]);
  const stored = await storeFile(original);
  await writeFile(join(dataOf(original), "recordings/talk.mp4"), "a recording");
  await until("the recording to be uploaded", hasRecording);
  await original.end("SIGTERM");
  await cp(dataOf(original), dataOf(clone), { recursive: true });

  await clone.spawn();
  await deleteFile(clone, stored);
  assert.deepEqual(
    { status: await deleteRecording(clone), isKept: await hasRecording() },
    { status: 409, isKept: true },
  );
  await until("the clone to say so", async () => (await storage(clone)).includes("may be a clone"));
  await original.spawn();
  await assertServed([original], [stored]);
  assert.doesNotMatch(await storage(original), /clone/);

  await succeeds(["cluster", "take-over", "--url", clone.http]);
  await until("the clone's deletion", async () => (await store.keys("chat/")).length === 0);
  await until("the original to say so", async () => (await storage(original)).includes("holds the lease"));
});

extended(
  "a founder that has lost its log leaves the files of an earlier release, which have no stamp",
  {},
  async ({ later }) => {
    const [node] = later(await machines(1)).all;
    await form([node]);
    const old = [await storeFile(node), await storeFile(node)];
    await node.end("SIGTERM");
    for (const path of ["cluster", "files/cluster"]) await rm(join(dataOf(node), path), { recursive: true });

    await node.spawn();
    await storeFile(node);
    await until("its sweep", async () => !(await storage(node)).includes("has not yet checked"));
    assert.match(await storage(node), /deletes nothing in the folder of \S+\/files\/cluster/);
    for (const { file } of old) assert.equal((await copiesIn(dataOf(node), file)).length, 1);
  },
);
