// The places of backups: an unmounted volume, several jobs at once, and a private authority.

import { strict as assert } from "node:assert";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { cp, rename, rm } from "node:fs/promises";
import { createServer } from "node:https";
import { join } from "node:path";

import { scratch } from "../../harness/package.mjs";
import { certifyServer } from "../../harness/private-authority.mjs";
import { extended, scenario } from "../../harness/scenario.mjs";
import { BUCKET, Seaweed } from "../../harness/seaweed.mjs";
import { attempt, dataOf, fails, form, machines, succeeds } from "./kit.mjs";

const keysAt = (endpoint) => ({
  AWS_ENDPOINT_URL_S3: endpoint,
  AWS_REGION: "us-east-1",
  AWS_ACCESS_KEY_ID: "key",
  AWS_SECRET_ACCESS_KEY: "secret",
});

scenario("a location that has turned up empty is refused until that is said to be meant", {}, async ({ later }) => {
  const cluster = later(await machines(1));
  const [node] = cluster.all;
  const [mount, volume] = [join(cluster.dir, "mount"), join(cluster.dir, "volume")];
  const folder = join(mount, "stoa");
  const backup = (...flags) => ["backup", "--url", node.http, ...flags];
  await form([node]);

  // The temporary folder is in memory on some systems, and rightly gets a warning there.
  assert.doesNotMatch(await succeeds(backup("--to", folder)), /warning(?!.* is in memory)/);
  await succeeds(backup("--to", `${folder}/`));
  const listed = await succeeds(["backup", "--list", folder]);
  assert.equal(listed.match(/^\d{4}-\S+ +good +[0-9a-f]{32} +\d+ +\S+\.backup$/gm).length, 2, listed);
  const known = await succeeds(backup("--list"));
  assert.match(known, new RegExp(`^location.*\n${folder} .* current\n$`));

  await rename(mount, volume);
  await fails(backup("--to", folder), /Is its volume mounted\? .*--new-location/);
  assert.ok(!existsSync(mount));
  assert.equal(await succeeds(backup("--list")), known.replace("current", "failed"));
  await succeeds(backup("--to", folder, "--new-location"));

  assert.match(await succeeds(backup("--to", `${folder}a`)), /^warning: .*stoaa is a new location; the last backup/m);
  await succeeds(backup("--forget", `${folder}a`));
  assert.doesNotMatch(await succeeds(backup("--list")), /stoaa/);
  await fails(backup("--forget", `${folder}a`), /knows no such location/);

  // A job that has never worked. Nobody can make a folder in /proc.
  await fails(backup("--to", "/proc/none", "--keep", "14"), /\/proc\/none/);
  assert.match(await cluster.status(node), /^warning: The backup job for \/proc\/none fails/m);
  await succeeds(backup("--forget", "/proc/none"));
  assert.doesNotMatch(await cluster.status(node), /backup job/);
});

scenario(
  "a copy of a node is kept out of the location, and spares the original's last backup after a take-over",
  {},
  async ({ later }) => {
    const cluster = later(await machines(2));
    const [original, copy] = cluster.all;
    const folder = join(cluster.dir, "backup");
    const backup = (node) => ["backup", "--url", node.http, "--to", folder, "--keep", "2", "--keep-weekly", "1"];
    await form([original]);
    await succeeds(backup(original));
    await original.end("SIGTERM");
    await cp(dataOf(original), dataOf(copy), { recursive: true });
    await Promise.all([original.spawn(), copy.spawn()]);

    await fails(backup(copy), /may be a clone.*take-over/);
    assert.match(await cluster.status(copy), /^clone: /m);
    assert.doesNotMatch(await cluster.status(original), /clone/);
    const [, last] = /rows\/(\S+)\.backup/.exec(await succeeds(backup(original)));

    await Promise.all([original.end("SIGTERM"), copy.end("SIGTERM")]);
    await rm(dataOf(copy), { recursive: true });
    await cp(dataOf(original), dataOf(copy), { recursive: true });
    await Promise.all([original.spawn(), copy.spawn()]);
    await succeeds(["cluster", "take-over", "--url", copy.http]);
    await succeeds(backup(copy));
    await fails(backup(original), /use a new (location|folder)/);
    assert.match(await succeeds(backup(copy)), new RegExp(`^warning: the backup ${last} is spared`, "m"));
    assert.match(await succeeds(["backup", "--check", join(folder, "rows", `${last}.backup`)]), /is whole/);
  },
);

scenario("a store with a private authority is trusted by AWS_CA_BUNDLE or SSL_CERT_FILE", {}, async ({ later }) => {
  const { authority, own } = await certifyServer(scratch());
  const tls = { key: readFileSync(own.key), cert: readFileSync(own.pem) };
  const store = createServer(tls, (_, response) => response.end("<ListBucketResult></ListBucketResult>"));
  later({ close: async () => store.close() });
  await once(store.listen(0, "127.0.0.1"), "listening");
  const keys = keysAt(`127.0.0.1:${store.address().port}`);
  const list = ["backup", "--list", "s3://safe/stoa"];

  await fails(list, /^stoa: [^\n]*UnknownIssuer; [^\n]*AWS_CA_BUNDLE\n$/, keys);
  for (const variable of ["AWS_CA_BUNDLE", "SSL_CERT_FILE"]) {
    await fails(list, /has no backups/, { ...keys, [variable]: authority.pem });
  }
});

extended("of three jobs that start at once, one makes the backup", {}, async ({ later }) => {
  const store = later(await Seaweed.start());
  const [node] = later(await machines(1)).all;
  await form([node]);
  const job = () => attempt(["backup", "--url", node.http, "--to", `s3://${BUCKET}/stoa`], keysAt(store.url));

  for (let night = 0; night < 10; night++) {
    const losers = (await Promise.all([job(), job(), job()])).filter(({ code }) => code !== 0);
    assert.ok(losers.length < 3, `nobody won in night ${night}`);
    for (const { printed } of losers) assert.match(printed, /another backup is writing/);
  }
  assert.deepEqual(await store.keys("stoa/locks"), []);
});
