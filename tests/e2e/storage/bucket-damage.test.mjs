// Damage in S3 that a download has met stays in the status until the object is sound again.

import { strict as assert } from "node:assert";

import { scenario } from "../../harness/scenario.mjs";
import { BUCKET, Seaweed } from "../../harness/seaweed.mjs";
import { assertServed, attempt, fetchFile, form, machines, storeFile } from "./kit.mjs";

const WARNING = /found 1 stored objects damaged in their S3 bucket/;

scenario("a damaged object in S3 is reported from its download until it is restored", {}, async ({ later }) => {
  const store = later(await Seaweed.start());
  const s3 = { ENDPOINT: store.url, BUCKET, ACCESS_KEY: "key", SECRET_KEY: "secret", REGION: "us-east-1" };
  const env = Object.entries({ ...s3, FOLDER: "chat" }).map(([key, value]) => [`STOA_FILES__STORE__${key}`, value]);
  const cluster = later(await machines(1, Object.fromEntries(env)));
  const [node] = cluster.all;
  await form([node]);
  const run = (command) => attempt(["cluster", command, "--url", node.http]);
  const flip = (bytes) => bytes.map((byte, index) => (index === 100 ? byte ^ 1 : byte));
  const cut = (bytes) => bytes.subarray(0, 100);

  for (const damage of [flip, cut]) {
    const stored = await storeFile(node);
    const key = `chat/${stored.file}`;
    const sound = await store.get(key);
    await store.put(key, damage(sound));
    assert.equal((await fetchFile(node, stored)).status, 503);
    assert.match((await run("status")).printed, WARNING);
    assert.notEqual((await run("scrub")).code, 0);
    assert.match((await run("status")).printed, WARNING);

    await store.put(key, sound);
    await run("scrub");
    assert.doesNotMatch((await run("status")).printed, /S3 bucket/);
    await assertServed([node], [stored]);
  }
});
