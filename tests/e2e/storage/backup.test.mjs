// Backups of rows and bytes: made while the cluster runs, checked, and restored.

import { strict as assert } from "node:assert";
import { randomBytes } from "node:crypto";
import { readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { EgressClient, EncodedFileOutput, S3Upload } from "livekit-server-sdk";

import { backendToken, ok } from "../../harness/chat.mjs";
import { download } from "../../harness/files.mjs";
import { loseDisk, meshAddress, rooms, unready } from "../../harness/join.mjs";
import { KEY, SECRET, StoaNode } from "../../harness/node.mjs";
import { stoa } from "../../harness/cluster.mjs";
import { extended, scenario } from "../../harness/scenario.mjs";
import { BUCKET, Seaweed } from "../../harness/seaweed.mjs";
import { until } from "../../harness/wait.mjs";
import { Store } from "../live/kit/store.mjs";
import { assertServed, attempt, copiesIn, damage, dataOf, fails, fetchFile, form, joinAt, machines, restoring, storeAsset, storeFile, succeeds, whole } from "./kit.mjs";

/** The key pair of age's own tests. */
const PUBLIC_KEY = "age1t7rxyev2z3rw82stdlrrepyc39nvn86l5078zqkf5uasdy86jp6svpy7pa";
const SECRET_KEY = "AGE-SECRET-KEY-1GQ9778VQXMMJVE8SK7J6VT8UJ4HDQAJUVSFCWCM02D8GEWQ72PVQ2Y5J33";

scenario("one command backs up the bytes of all nodes, a second copies only what is new, and one restores them", {}, async ({ later }) => {
  const cluster = later(await machines(5));
  const old = cluster.all.slice(0, 3);
  const [restored, joiner] = cluster.all.slice(3);
  const folder = join(cluster.dir, "backup");
  const backUp = (...flags) => succeeds(["backup", "--url", old[0].http, "--to", folder, ...flags]);
  await form(old);

  const deleted = await storeFile(old[1]);
  const stored = [await storeAsset(old[2])];
  for (const node of old) stored.push(await storeFile(node));
  // The backup must not take the asked node's copy on trust.
  await damage((await copiesIn(dataOf(old[0]), stored[1].file))[0]);
  assert.match(await backUp(), /and 4 files in chat, \d+ files? of the library and 0 recordings/);

  stored.push(await storeFile(old[2]));
  await ok(old[1], "DELETE", `/files/${deleted.file}`, { token: backendToken() });
  assert.match(await backUp(), /^1 file \(1 MB\) was new$/m);
  assert.equal((await copiesIn(folder, deleted.file)).length, 1);
  const [lastGood] = /up to entry \d+/.exec(await backUp("--keep", "1"));
  assert.equal((await readdir(join(folder, "rows"))).filter((name) => name.endsWith(".backup")).length, 1);
  assert.deepEqual(await copiesIn(folder, deleted.file), []);

  const [copy] = await copiesIn(folder, stored[2].file);
  await damage(copy);
  const check = ["backup", "--url", old[1].http, "--check", folder];
  await fails(check, new RegExp(`${stored[2].file}: it has a wrong checksum`));
  assert.match(await cluster.status(old[1]), /^warning: The last good backup .* a check has found damage/m);
  assert.match(await succeeds(["backup", "--list", folder]), /Z\s+damaged\s/);
  const [args, env] = restoring(folder, restored);
  await fails(args, /1 file cannot be restored/, env);
  await fails(["serve", "--data", dataOf(restored)], /restore into this folder has not finished/, env);
  // Without the check's note, pruning finds the damage, even with nothing to delete.
  for (const name of await readdir(join(folder, "rows"))) if (name.endsWith(".damaged")) await rm(join(folder, "rows", name));
  await fails(["backup", "--url", old[0].http, "--to", folder, "--keep", "14"], /no older one was deleted/);
  assert.match(await cluster.status(old[0]), new RegExp(`^last backup: .*${lastGood}$`, "m"));
  assert.match(await cluster.status(old[0]), /^warning: The last good backup .* a later one has failed/m);
  assert.match(await backUp(), /^1 file \(1 MB\) was new$/m);
  assert.doesNotMatch(await cluster.status(old[0]), /has failed/);
  assert.doesNotMatch(await succeeds(["backup", "--list", folder]), /damaged/);
  assert.match(await succeeds(["backup", "--check", folder]), /is whole/);

  for (const node of old) await loseDisk(node);
  // A node that starts on an empty disk must not push the backups out.
  await old[0].spawn();
  await fails(["backup", "--url", old[0].http, "--to", folder, "--keep", "1"], /Did the node start without its data/);

  const rotated = { ...env, STOA_KEYS: `${KEY}: ${randomBytes(32).toString("hex")}` };
  assert.match(await succeeds(["restore", folder, "--data", join(cluster.dir, "locked")], rotated), /^warning: .*master key/m);
  assert.doesNotMatch(await succeeds(args, env), /master key/);
  await restored.spawn();
  await assertServed([restored], stored);
  await joinAt(restored, joiner);
  await whole(joiner);
  assert.deepEqual((await copiesIn(dataOf(joiner))).length, (await copiesIn(folder)).length);
  await assertServed([joiner], stored);
  await succeeds(["backup", "--url", restored.http, "--to", folder]);
});

scenario("a removed node gives only a marked backup, and rows or lists that are not a backup's own are named", {}, async ({ later }) => {
  const cluster = later(await machines(3));
  const [first, removed, restored] = cluster.all;
  const folder = join(cluster.dir, "backup");
  const backup = (node, ...flags) => ["backup", "--url", node.http, "--to", folder, ...flags];
  const ownFiles = async () => (await readdir(join(folder, "rows"))).sort().map((name) => join(folder, "rows", name));
  await form([first, removed]);
  await succeeds(backup(removed));
  await succeeds(backup(removed));
  assert.match(await succeeds(["backup", "--check", folder]), /cluster [0-9a-f]{32}, up to entry \d+, sum [0-9a-f]{16}, confirmed/);
  assert.match(await cluster.status(first), /^last backup: \d+ h \d+ min ago/m);

  const files = await ownFiles();
  for (const [kind, file] of files.slice(3).entries()) {
    const sound = await readFile(file);
    const older = await readFile(files[kind]);
    for (const damaged of [sound.subarray(0, -1), older].filter((bytes) => !bytes.equals(sound))) {
      await writeFile(file, damaged);
      await fails(["backup", "--url", first.http, "--check", folder], new RegExp(`${file}: .*name an older one`));
      await fails(restoring(folder, restored)[0], new RegExp(`${file}: .*name an older one`));
    }
    await rm(file);
    await fails(["backup", "--url", first.http, "--check", folder], new RegExp(`${file}: it is missing`));
    await writeFile(file, sound);
  }

  await stoa("cluster", "remove", "--url", first.http, "--node", `${removed.id}`);
  await until("the node to be refused", async () => (await attempt(backup(removed))).printed.includes("--without-leader"));
  const before = await ownFiles();
  const unconfirmed = /^warning: no leader has confirmed this backup/m;
  assert.match(await succeeds(backup(removed, "--without-leader", "--keep", "1")), unconfirmed);
  assert.deepEqual((await ownFiles()).slice(0, -3), before);
  assert.match(await succeeds(["backup", "--check", folder]), unconfirmed);
  assert.match(await succeeds(...restoring(folder, restored)), unconfirmed);
});

scenario("an old node that comes back after a restore takes no writes, and the restored survivor reports it", {}, async ({ room, later }) => {
  const cluster = later(await machines(2));
  const [survivor, lost] = cluster.all;
  const folder = join(cluster.dir, "backup");
  await form(cluster.all);
  await succeeds(["backup", "--url", survivor.http, "--to", folder]);
  await Promise.all([lost.end(), loseDisk(survivor)]);
  await succeeds(...restoring(folder, survivor));
  await survivor.spawn();

  await lost.spawn(false);
  const reported = /^warning: Node 1: This cluster was restored, .*^health: critical/ms;
  await until("the finding", async () => reported.test((await attempt(["cluster", "status", "--url", survivor.http])).printed));
  assert.ok((await fetch(`${survivor.http}/readyz`)).ok);
  await rooms(survivor).createRoom({ name: room });

  await until("the fence", () => /ERROR.*has replaced this node's/.test(lost.log.join()));
  await Promise.all([survivor.end(), lost.end()]);
  await lost.spawn(false);
  await unready(lost, /has replaced this node's, so this node takes no writes/);
});

scenario("an encrypted backup goes to S3, is pruned and checked without its key, and restored with it", {}, async ({ later }) => {
  const store = later(await Seaweed.start());
  const aws = { AWS_ENDPOINT_URL_S3: store.url, AWS_REGION: "us-east-1", AWS_ACCESS_KEY_ID: "key", AWS_SECRET_ACCESS_KEY: "secret" };
  const cluster = later(await machines(2, aws));
  const [node, restored] = cluster.all;
  const [location, identity] = [`s3://${BUCKET}/of/stoa`, join(cluster.dir, "backup.key")];
  const backup = ["backup", "--url", node.http, "--to", location, "--keep", "1"];
  await writeFile(identity, `# public key: ${PUBLIC_KEY}\n${SECRET_KEY}\n`);
  await form([node]);

  const [deleted, kept] = [await storeFile(node), await storeFile(node)];
  await succeeds([...backup, "--encrypt-to", PUBLIC_KEY], aws);
  await ok(node, "DELETE", `/files/${deleted.file}`, { token: backendToken() });
  assert.match(await succeeds([...backup, "--encrypt-to", PUBLIC_KEY], aws), /^0 files .* new\n1 older backup and 1 file were deleted$/m);
  await fails(backup, /is encrypted: give --encrypt-to/, aws);
  const names = await store.keys("of/");
  assert.equal(names.length, 7, `${names}`);
  assert.match(`${await store.get("of/stoa/last-recorded")}`, /^[0-9a-f]+ \d+ [0-9a-f]+\n$/);
  for (const name of names.filter((name) => !/(\.manifest|\.files|\.sha256|last-recorded)$/.test(name))) {
    assert.match(`${await store.get(name)}`, /^age-encryption\.org\/v1\n/);
  }

  assert.match(await succeeds(["backup", "--check", location], aws), /is whole: its rows and 1 file are as they were written/);
  const rows = `s3://${BUCKET}/${names.find((name) => name.includes(".backup."))}`;
  assert.match(await succeeds(["backup", "--check", rows, "--identity", identity], aws), /is whole: its rows, and 1 file in chat/);
  const [args, env] = restoring(location, restored);
  await fails(args, /is encrypted: .* --identity/, env);
  await succeeds([...args, "--identity", identity], env);
  await restored.spawn();
  await assertServed([restored], [kept]);
});

scenario("a backup of the rows alone says what it leaves out, and so does the node that is restored from it", {}, async ({ later }) => {
  const cluster = later(await machines(2));
  const [node, restored] = cluster.all;
  const rows = join(cluster.dir, "rows.backup");
  await form([node]);
  const file = await storeFile(node);

  const leavesOut = /leaves out the bytes of 1 file in chat/;
  assert.match(await succeeds(["backup", "--url", node.http, rows]), leavesOut);
  await fails(["backup", "--check", rows], leavesOut);
  const [args, env] = restoring(rows, restored);
  const printed = await succeeds(args, { ...env, STOA_CLUSTER__PEERS: meshAddress(node) });
  assert.match(printed, leavesOut);
  assert.match(printed, /^warning: .*before you start it, remove cluster.peers/m);

  await restored.spawn();
  await until("the download to say so", async () => (await fetchFile(restored, file)).status === 410);
  assert.match(await cluster.status(restored), /^warning: Stored objects are lost: 1 in files\./m);
});

scenario("files in S3 are backed up too, and restored into an empty bucket", {}, async ({ later }) => {
  const store = later(await Store.plan());
  await store.start();
  const inFolder = (name) => {
    const s3 = { ENDPOINT: store.url, BUCKET: "lives", FOLDER: name, ACCESS_KEY: "key", SECRET_KEY: "secret", REGION: "us-east-1" };
    const sections = ["FILES__STORE", "LIBRARY__STORAGE__STORE", "LIVE__STORE"];
    return Object.fromEntries(sections.flatMap((section) => Object.entries(s3).map(([key, value]) => [`STOA_${section}__${key}`, value])));
  };
  const cluster = later(await machines(2));
  const [node, restored] = cluster.all;
  const folder = join(cluster.dir, "backup");
  Object.assign(node.env, inFolder("old"));
  await form([node]);
  const stored = [await storeFile(node), await storeAsset(node)];
  const recording = randomBytes(5_000);
  await writeFile(join(dataOf(node), "recordings/talk.mp4"), recording);
  await until("the recording to be uploaded", async () => (await store.names()).includes("old/talk.mp4"));
  const authorization = "AWS4-HMAC-SHA256 Credential=key/20260101/us-east-1/s3/aws4_request, SignedHeaders=host, Signature=0";
  const exported = (name, request) => fetch(`${store.url}/lives/${name}/talks/%C3%BC%231.mp3`, { headers: { authorization }, ...request });
  assert.ok((await exported("old", { method: "PUT", body: "of an egress" })).ok);
  assert.match(await succeeds(["backup", "--url", node.http, "--to", folder]), /, and 2 recordings of the bucket$/m);
  assert.match(await succeeds(["backup", "--url", node.http, "--to", folder, "--keep", "1"]), /^0 files \(0 MB\) were new$/m);
  assert.match(await succeeds(["backup", "--check", folder]), /is whole.*2 recordings of the bucket/);

  const [args, withoutBucket] = restoring(folder, restored);
  await fails(args, /were in S3: configure/, withoutBucket);
  assert.match(await succeeds(["restore", folder, "--data", join(cluster.dir, "spare"), "--force"], withoutBucket), /restored, but for/);
  Object.assign(restored.env, inFolder("new"));
  await succeeds(...restoring(folder, restored));
  await restored.spawn();
  await whole(restored);
  await assertServed([restored], stored);
  const token = (await succeeds(["token", "--identity", "me", "--grants", "record"])).trim();
  assert.deepEqual((await download(restored, "/v1/recordings/talk.mp4", { authorization: `Bearer ${token}` })).bytes, recording);
  assert.deepEqual(await copiesIn(dataOf(restored), "BL_"), []);
  assert.equal(await (await exported("new")).text(), "of an egress");

  assert.ok((await fetch(`${store.url}/lives/new/talk.mp4`, { method: "PUT", headers: { authorization }, body: "cut" })).ok);
  const again = ["restore", folder, "--data", join(cluster.dir, "again")];
  assert.match(await succeeds(again, restoring(folder, restored)[1]), /^warning: .*talk\.mp4 is shorter than in the backup/m);

  assert.ok((await fetch(`${store.url}/lives/old/talk.mp4`, { method: "DELETE", headers: { authorization } })).ok);
  assert.ok((await exported("old", { method: "DELETE" })).ok);
  assert.match(await succeeds(["backup", "--url", node.http, "--to", folder, "--keep", "14"]), /^warning: .*the new one has none/m);
});

scenario("a restore whose keys may only write replaces no newer file, and stops if the store ignores conditions", {}, async ({ later }) => {
  const store = later(await Store.plan());
  await store.start();
  const storeAt = (endpoint) => {
    const s3 = { ENDPOINT: endpoint, BUCKET: "lives", FOLDER: "calls", ACCESS_KEY: "key", SECRET_KEY: "secret", REGION: "us-east-1" };
    return Object.fromEntries(Object.entries(s3).map(([key, value]) => [`STOA_LIVE__STORE__${key}`, value]));
  };
  const cluster = later(await machines(1, storeAt(store.url)));
  const [node] = cluster.all;
  const folder = join(cluster.dir, "backup");
  await form([node]);
  await writeFile(join(dataOf(node), "recordings/talk.mp4"), "older");
  await until("the recording to be uploaded", async () => (await store.names()).includes("calls/talk.mp4"));
  assert.match(await succeeds(["backup", "--url", node.http, "--to", folder]), /, and 1 recording of the bucket$/m);
  await node.end("SIGTERM");

  const authorization = "AWS4-HMAC-SHA256 Credential=key/20260101/us-east-1/s3/aws4_request, SignedHeaders=host, Signature=0";
  assert.ok((await fetch(`${store.url}/lives/calls/talk.mp4`, { method: "PUT", headers: { authorization }, body: "newer" })).ok);
  const writeOnly = storeAt(await store.denyReadsOf("lives"));
  const restore = (name) => ["restore", folder, "--data", join(cluster.dir, name)];
  const stored = async () => (await store.get("s3://lives/calls/talk.mp4")).text();

  await succeeds(restore("conditional"), writeOnly);
  assert.equal(await stored(), "newer");

  store.ignoresCondition = () => true;
  await fails(restore("unconditional"), /the keys cannot see whether \S*talk\.mp4 exists/, writeOnly);
  assert.equal(await stored(), "newer");
});

scenario("without live.store.folder, a backup takes the folders of egresses, and fails if there are others", {}, async ({ room, later }) => {
  const store = later(await Store.plan());
  await store.start();
  const node = await StoaNode.start({ config: store.config.replace('folder = "calls"', "") });
  later({ log: node.log, close: () => node.stop() });
  const backup = ["backup", "--url", node.http, "--to", join(node.data, "backup")];

  await rooms(node).createRoom({ name: room });
  const output = { case: "s3", value: new S3Upload({ bucket: "lives" }) };
  const file = new EncodedFileOutput({ filepath: "lessons/{room_name}.ogg", output });
  await new EgressClient(node.http, KEY, SECRET).startRoomCompositeEgress(room, { file }, { audioOnly: true });
  for (const key of ["lessons/earlier.mp4", "scans/passport.jpeg"]) {
    assert.ok((await fetch(`${store.url}/lives/${key}`, { method: "PUT", body: key })).ok);
  }

  await fails(backup, /^this backup leaves out 1 media file.*--skip-other-folders\n.*the backup is not whole/ms);
  assert.doesNotMatch(await succeeds(["cluster", "status", "--url", node.http]), /^last backup: .*up to entry/m);
  assert.match(await succeeds([...backup, "--skip-other-folders"]), /, and 1 recording of the bucket$/m);
  const token = (await succeeds(["token", "--identity", "me", "--grants", "nodes"])).trim();
  const foreign = await download(node, "/v1/storage/uploaded/scans%2Fpassport.jpeg", { authorization: `Bearer ${token}` });
  assert.equal(foreign.status, 404);

  await node.end("SIGTERM");
  node.env = { STOA_LIVE__STORE__FOLDER: "/" };
  await node.spawn();
  assert.doesNotMatch(await succeeds(backup), /leaves out/);
});
