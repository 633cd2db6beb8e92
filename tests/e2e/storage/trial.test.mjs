// The trial of a restore reaches nobody, by any of the ways that leave a node.

import { strict as assert } from "node:assert";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer } from "node:net";
import { join } from "node:path";

import { backendToken, chatToken, ok, rest } from "../../harness/chat.mjs";
import { rooms } from "../../harness/join.mjs";
import { KEY } from "../../harness/node.mjs";
import { extended, scenario } from "../../harness/scenario.mjs";
import { BUCKET, Seaweed } from "../../harness/seaweed.mjs";
import { SMS_SECRET, smsEnv } from "../../harness/sms.mjs";
import { until } from "../../harness/wait.mjs";
import { assertServed, fails, form, joinAt, machines, restoring, storeFile, succeeds } from "./kit.mjs";

/** Each way out, and the module that logs its failure. */
const WAYS = { webhook: "webhooks", sms: "carriers", sip: "phone", acme: "acme", pull: "pull" };

/** A port for each way, which notes that somebody has called and hangs up. */
async function outside(later) {
  const [reached, at] = [new Set(), {}];
  for (const way of Object.keys(WAYS)) {
    const server = way === "sip" ? createSocket("udp4") : createServer((socket) => socket.destroy());
    later({ close: async () => server.close() });
    server.on(way === "sip" ? "message" : "connection", () => reached.add(way));
    await once(way === "sip" ? server.bind(0, "127.0.0.1") : server.listen(0, "127.0.0.1"), "listening");
    at[way] = `127.0.0.1:${server.address().port}`;
  }

  const carrier = {
    name: "main",
    protocol: "smpp",
    url: `smpp://${at.sms}`,
    username: "a",
    password: "b",
    sender: "S",
  };
  const env = {
    STOA_LOG: "info,rooms_webhooks=debug",
    STOA_WEBHOOK__URLS: `["http://${at.webhook}/"]`,
    STOA_WEBHOOK__API_KEY: KEY,
    ...smsEnv({ secret: SMS_SECRET, countries: ["DE"], carriers: [carrier] }),
    STOA_SIP__SECRET: SMS_SECRET,
    STOA_SIP__PRIVATE_NETWORKS: "true",
    STOA_SIP__REGISTRATIONS: `[{ uri = "sip:1000@${at.sip}", password = "secret" }]`,
    STOA_TLS__DOMAINS: '["stoa.test"]',
    STOA_TLS__DIRECTORY: `https://${at.acme}/`,
    STOA_TLS__PORT: "0",
    STOA_TLS__REDIRECT_PORT: "0",
    STOA_LIVE__PULL_PRIVATE_NETWORKS: "true",
  };
  return { reached, env, source: `rtmp://${at.pull}/live/camera` };
}

scenario("no node of a trial reaches anybody, while the original reaches all", {}, async ({ later }) => {
  const { reached, env, source } = await outside(later);
  const cluster = later(await machines(3, env));
  const [original, trial, joiner] = cluster.all;
  const folder = join(cluster.dir, "backup");
  await form([original]);
  await rooms(original).createRoom({ name: "hall" });
  const token = chatToken({ sub: "operator", video: { roomRecord: true } });
  assert.equal((await rest(original, "POST", "/streams", { token, body: { stream: "camera", source } })).status, 201);
  await until("the original to use every way", () => reached.size === Object.keys(WAYS).length);
  await succeeds(["backup", "--url", original.http, "--to", folder]);
  await original.end();

  await succeeds(...restoring(folder, trial, "--trial"));
  reached.clear();
  // The original's order is pausing after its failure.
  for (const node of [trial, joiner]) node.env.STOA_TLS__DOMAINS = '["trial.test"]';
  await trial.spawn();
  for (const [way, module] of Object.entries(WAYS)) {
    const isRefusal = (line) => line.includes(module) && line.includes("runs on a trial restore");
    await until(`the refusal of ${way}`, () => trial.log.some(isRefusal));
  }

  await joinAt(trial, joiner);
  assert.match(await cluster.status(joiner), /^trial: .*reaches nobody/m);
  await fails(["backup", "--url", trial.http, "--to", folder], /trial restore, .* use a new location/);
  assert.deepEqual([...reached], []);
});

extended("a trial reads the original's bucket and changes nothing in it, and fills its own", {}, async ({ later }) => {
  const store = later(await Seaweed.start());
  const s3 = { ENDPOINT: store.url, BUCKET, ACCESS_KEY: "key", SECRET_KEY: "secret", REGION: "us-east-1" };
  const inFolder = (FOLDER) =>
    Object.fromEntries(Object.entries({ ...s3, FOLDER }).map(([key, value]) => [`STOA_FILES__STORE__${key}`, value]));
  const cluster = later(await machines(3, inFolder("chat")));
  const [original, sharing, apart] = cluster.all;
  const folder = join(cluster.dir, "backup");
  await form([original]);
  const [kept, erased] = [await storeFile(original), await storeFile(original)];
  await succeeds(["backup", "--url", original.http, "--to", folder]);
  await ok(original, "DELETE", `/files/${erased.file}`, { token: backendToken() });
  await until("the file to leave the bucket", async () => (await store.keys("chat/")).length === 1);
  const before = await store.keys("chat/");

  // As scripts for earlier releases ask for a trial.
  sharing.env.STOA_EGRESS__PUSH_TO_TARGETS = "false";
  assert.match(await succeeds(...restoring(folder, sharing)), /chat may be in use/);
  await sharing.spawn();
  await assertServed([sharing], [kept, await storeFile(sharing)]);
  assert.doesNotMatch(await cluster.status(sharing), /take-over/);
  await fails(["cluster", "take-over", "--url", sharing.http], /trial restore, and changes nothing in a bucket/);
  assert.deepEqual(await store.keys("chat/"), before);

  await store.put("used/.stoa-cluster", `${"7".repeat(32)}\n`);
  Object.assign(apart.env, inFolder("used"));
  const [args, env] = restoring(folder, apart, "--trial");
  await fails(args, /Configure an empty folder.*2 files cannot be restored/s, env);
  assert.deepEqual(await store.keys("used/"), []);

  Object.assign(apart.env, inFolder("trial"));
  await succeeds(...restoring(folder, apart, "--trial"));
  await apart.spawn();
  await assertServed([apart], [kept, erased]);
});
