// Uploads at one real node: the protocol by hand, other clients, limits, and a full disk.

import { strict as assert } from "node:assert";
import { execFile } from "node:child_process";
import { createHash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtemp, rename, rm, stat, utimes, writeFile } from "node:fs/promises";
import { request } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { promisify } from "node:util";

import Uppy from "@uppy/core";
import Tus from "@uppy/tus";

import { backendToken, chatToken, Chatter, ok, rest } from "../../harness/chat.mjs";
import { stoa } from "../../harness/cluster.mjs";
import { CHUNK_TYPE, create, describe, download, folderOf, offsetOf, onDisk, patch, sha256, tus, upload } from "../../harness/files.mjs";
import { ROOT, StoaNode } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { Volume } from "../../harness/volume.mjs";
import { protocolTimer, until } from "../../harness/wait.mjs";
import { people } from "./kit/guarantees.mjs";

const MB = 1_000_000;
const shared = stage({ node: { config: `[files.limits]\nreserve_bytes = ${MB}\n` } });
const idOf = (path) => path.split("/").pop();
const outcome = async (answer) => [answer.status, (await answer.json()).name];

/** Changes `[files.limits]` of the running node. */
async function reload(node, limits) {
  await writeFile(join(node.data, "stoa.toml"), `[files.limits]\nreserve_bytes = ${MB}\n${limits}\n`);
  const { applied, restartRequired } = await ok(node, "POST", "/config/reload", { token: chatToken({ sub: "operator", nodeAdmin: true }) });
  assert.deepEqual([applied.length > 0, restartRequired], [true, []]);
}

/** A `PATCH` whose body stays open after `first`, once those bytes are on disk. */
async function openPatch(node, token, path, first) {
  const headers = { "tus-resumable": "1.0.0", authorization: `Bearer ${token}`, "upload-offset": 0, "content-type": CHUNK_TYPE };
  const sending = request(`${node.http}${path}`, { method: "PATCH", headers });
  const status = once(sending, "response").then(([answer]) => answer.resume().statusCode, () => undefined);
  sending.write(first);
  await until("the first bytes", async () => (await stat(join(folderOf(node), "uploads", idOf(path)))).size === first.length);
  return { sending, status };
}

scenario("OPTIONS describes tus without a token, also to a browser's preflight", shared, async () => {
  const preflight = { origin: "https://app.example.org", "access-control-request-method": "PATCH", "access-control-request-headers": "upload-offset" };
  for (const [path, headers] of [["/v1/uploads", {}], ["/v1/uploads/0123", preflight]]) {
    const answer = await fetch(`${shared.node.http}${path}`, { method: "OPTIONS", headers });
    const told = ["tus-version", "tus-max-size", "tus-checksum-algorithm"].map((name) => answer.headers.get(name));
    assert.deepEqual([answer.status, ...told], [204, "1.0.0", `${100 * 2 ** 20}`, "sha1,sha256"]);
    const extensions = answer.headers.get("tus-extension").split(",");
    for (const name of ["creation", "creation-with-upload", "expiration", "termination", "checksum"]) assert.ok(extensions.includes(name), name);
    if (headers.origin) assert.equal(answer.headers.get("access-control-allow-headers"), "upload-offset");
  }
  await assert.rejects(stat(folderOf(shared.node)), { code: "ENOENT" }, "a node without files has no folder for them");
});

scenario("every status of tus is answered where the protocol says", shared, async () => {
  const { node } = shared;
  const [{ token }, bob] = await people(node, "ada", "bob");
  const post = (headers, body) => tus(node, token, "POST", "/v1/uploads", headers, body);
  for (const version of [undefined, "0.2.2"]) {
    const answer = await post({ "tus-resumable": version, "upload-length": 1 });
    assert.deepEqual([answer.status, answer.headers.get("tus-version")], [412, "1.0.0"]);
  }
  assert.equal((await post({ "tus-resumable": undefined, authorization: undefined })).status, 401);
  assert.match((await (await post({ "upload-length": "ten" })).json()).detail, /Upload-Length/);
  assert.deepEqual(await outcome(await post({ "upload-length": 100 * 2 ** 20 + 1 })), [413, "FileTooLarge"]);

  const metadata = `filename ${Buffer.from("Grüße 1.txt").toString("base64")},private`;
  const created = await post({ "upload-length": 10, "upload-metadata": metadata, "content-type": CHUNK_TYPE }, "he");
  assert.deepEqual([created.status, created.headers.get("upload-offset")], [201, "2"]);
  assert.ok(Date.parse(created.headers.get("upload-expires")) > Date.now() + 23 * 3_600_000);
  const path = created.headers.get("location");
  const head = await tus(node, token, "HEAD", path);
  const told = ["upload-offset", "upload-length", "upload-metadata", "cache-control", "tus-resumable"].map((name) => head.headers.get(name));
  assert.deepEqual([head.status, ...told], [200, "2", "10", metadata, "no-store", "1.0.0"]);
  assert.equal((await tus(node, bob.token, "HEAD", path)).status, 404);
  assert.equal((await tus(node, chatToken({ sub: bob.name, exp: 1 }), "HEAD", path)).status, 401);

  const checksum = (algorithm, text) => ({ "upload-checksum": `${algorithm} ${createHash(algorithm).update(text).digest("base64")}` });
  assert.equal((await patch(node, token, path, 2, "llo", { "content-type": "text/plain" })).status, 415);
  assert.equal((await patch(node, token, path, 2, "llo", checksum("md5", "llo"))).status, 400);
  assert.equal((await patch(node, token, path, 2, "llo", checksum("sha1", "LLO"))).status, 460);
  const patched = await patch(node, token, path, 2, "llo", checksum("sha256", "llo"));
  assert.deepEqual([patched.status, patched.headers.get("upload-offset")], [204, "5"]);
  const overridden = { "x-http-method-override": "PATCH", "upload-offset": 5, "content-type": CHUNK_TYPE };
  assert.equal((await tus(node, token, "POST", path, overridden, "world")).status, 204);
  const info = await describe(node, token, idOf(path));
  assert.deepEqual([info.name, `${(await download(node, info.url)).bytes}`, await offsetOf(node, token, path)], ["Grüße 1.txt", "helloworld", 10]);

  const cancelled = await create(node, token, 10);
  await patch(node, token, cancelled, 0, "abc");
  assert.equal((await tus(node, token, "DELETE", cancelled)).status, 204);
  for (const gone of [cancelled, "/v1/uploads/nonsense"]) assert.equal((await tus(node, token, "HEAD", gone)).status, 404);
  await until("its bytes to go", async () => (await onDisk(node, idOf(cancelled))).length === 0);
  assert.equal(await node.counted("stoa_files_uploads_total", "outcome", "terminated"), 1);
});

scenario("wrong offsets, a length too small or too large, a deferred one and 0 bytes leave nothing wrong", shared, async () => {
  const { node } = shared;
  const [{ token }] = await people(node, "ada");
  const path = await create(node, token, 6);
  await patch(node, token, path, 0, "abc");
  for (const [offset, status] of [[0, 409], [4, 409], [-1, 400], [undefined, 400]]) assert.equal((await patch(node, token, path, offset, "d")).status, status);
  for (const body of ["defg", Readable.from([Buffer.from("def"), Buffer.from("g")]), randomBytes(8 * MB)]) {
    assert.deepEqual(await outcome(await patch(node, token, path, 3, body)), [413, "FileTooLarge"]);
  }
  assert.equal((await patch(node, token, path, 3, "d", { "upload-length": 4 })).status, 400);
  const short = await describe(node, token, idOf(path));
  assert.deepEqual([await offsetOf(node, token, path), short.complete, short.url], [3, undefined, undefined]);
  await patch(node, token, path, 3, "def");
  assert.deepEqual([(await patch(node, token, path, 6, "g")).status, (await patch(node, token, path, 3, "def")).status], [413, 409]);

  const deferred = await upload(node, token, "of unknown length", "a.txt", { uploadLengthDeferred: true, chunkSize: 5 });
  assert.equal(`${(await download(node, deferred.url)).bytes}`, "of unknown length");
  const empty = await download(node, (await describe(node, token, idOf(await create(node, token, 0)))).url);
  assert.deepEqual([empty.status, empty.bytes.length], [200, 0]);
  assert.equal((await ok(node, "GET", "/files/usage", { token })).bytes, `${6 + 17}`);
});

scenario("of two writers at once the second takes over, and the first gets 423", shared, async () => {
  const { node } = shared;
  const [{ token }] = await people(node, "ada");
  const path = await create(node, token, 6);
  const first = await openPatch(node, token, path, "abc");
  assert.equal((await patch(node, token, path, 3, "def")).status, 204);
  first.sending.end("XYZ");
  assert.equal(await first.status, 423);
  assert.equal((await describe(node, token, idOf(path))).sha256, sha256("abcdef"));
});

extended("Uppy and tuspy upload, in more chunks a second than a user may send requests", shared, async ({ later }) => {
  const { node } = shared;
  const [{ token }] = await people(node, "ada");
  const [bytes, endpoint, headers] = [randomBytes(600_000), `${node.http}/v1/uploads`, { authorization: `Bearer ${token}` }];
  const uppy = new Uppy().use(Tus, { endpoint, headers, chunkSize: 250_000 });
  uppy.addFile({ name: "by uppy.bin", type: "application/octet-stream", data: Object.assign(Buffer.from(bytes), { size: bytes.length }) });
  const { successful: [byUppy] } = await uppy.upload();

  const folder = await mkdtemp(join(tmpdir(), "stoa-tuspy-"));
  later({ close: () => rm(folder, { recursive: true }) });
  await writeFile(join(folder, "file"), bytes);
  const script = `import sys
from tusclient.client import TusClient
endpoint, token, path = sys.argv[1:]
client = TusClient(endpoint, headers={"Authorization": token})
uploader = client.uploader(path, chunk_size=15000, upload_checksum=True, metadata={"filename": "by tuspy.bin"})
uploader.upload()
print(uploader.url)`;
  const { stdout } = await promisify(execFile)(join(ROOT, "tests/.venv/bin/python"), ["-c", script, endpoint, headers.authorization, join(folder, "file")]);
  for (const [url, name] of [[byUppy.uploadURL, "by uppy.bin"], [stdout.trim(), "by tuspy.bin"]]) {
    const info = await describe(node, backendToken(), idOf(url));
    assert.deepEqual([info.name, info.sha256], [name, sha256(bytes)]);
  }
});

scenario("an expired upload is 410, a file that is never sent ends, and a reload switches uploads off", shared, async () => {
  const { node } = shared;
  const [{ token }] = await people(node, "ada");
  await reload(node, "unused_s = 3");
  const [file, path] = [await upload(node, token, "unused"), await create(node, token, 10)];
  await patch(node, token, path, 0, "abc");
  await until("the upload to expire", async () => (await tus(node, token, "HEAD", path)).status === 410);
  assert.equal((await rest(node, "GET", `/files/${file.id}`, { token })).body.name, "FileNotFound");
  await until("their bytes to go", async () => [...(await onDisk(node, file.id)), ...(await onDisk(node, idOf(path)))].length === 0);
  await reload(node, "file_bytes_max = 0");
  assert.match((await (await tus(node, token, "POST", "/v1/uploads", { "upload-length": 0 })).json()).detail, /switched off/);
  await reload(node, "");
});

extended("one request may be larger than the gateway's limit for bodies, and slower than its time limit", shared, async () => {
  const { node } = shared;
  const [{ token }] = await people(node, "ada");
  const bytes = randomBytes(12 * MB);
  const path = await create(node, token, bytes.length);
  const { sending, status } = await openPatch(node, token, path, bytes.subarray(0, 1));
  // Two pauses that together exceed 30 s.
  for (const next of [1, 2]) {
    if (process.env.THOROUGH) await new Promise((done) => protocolTimer(16_000, done));
    sending.write(bytes.subarray(next, next + 1));
  }
  sending.end(bytes.subarray(3));
  assert.deepEqual([await status, (await describe(node, token, idOf(path))).sha256], [204, sha256(bytes)]);
});

scenario("when the disk is full uploads get 507 and messages go on, and with room the upload goes on too", shared, async ({ later }) => {
  const volume = later(await Volume.create(400 * MB));
  const reserve = 100 * MB;
  const node = await StoaNode.start({ data: volume.path, env: { STOA_FILES__LIMITS__RESERVE_BYTES: `${reserve}` } });
  later({ log: node.log, close: () => node.end() });
  const [ada, bob] = await people(node, "ada", "bob");
  const bytes = randomBytes(12 * MB);
  const path = await create(node, ada.token, bytes.length);
  await promisify(execFile)("fallocate", ["-l", `${(await volume.free()) - reserve - 5 * MB}`, volume.ballast]);

  assert.deepEqual(await outcome(await patch(node, ada.token, path, 0, bytes)), [507, "StorageFull"]);
  assert.deepEqual(await outcome(await tus(node, ada.token, "POST", "/v1/uploads", { "upload-length": 6 * MB })), [507, "StorageFull"]);
  const chatter = later(await Chatter.connect(node, ada.name));
  assert.equal((await chatter.send(bob.name, "still here")).seq, "1");
  assert.equal(await node.counted("stoa_files_refused_total", "reason", "space"), 2);

  await volume.makeSpace();
  const offset = await offsetOf(node, ada.token, path);
  assert.ok(offset > 0 && offset <= 6 * MB, `${offset}`);
  assert.equal((await patch(node, ada.token, path, offset, bytes.subarray(offset))).status, 204);
  assert.equal((await describe(node, ada.token, idOf(path))).sha256, sha256(bytes));
});

scenario("a node refuses the folder of another, and one on the wrong log sets unknown files aside only after a take-over", shared, async ({ later }) => {
  const folder = await mkdtemp(join(tmpdir(), "stoa-files-"));
  later({ close: () => rm(folder, { recursive: true }) });
  const env = { STOA_FILES__FOLDER: folder, STOA_FILES__LIMITS__RESERVE_BYTES: `${MB}` };
  const node = await StoaNode.start({ env });
  later({ log: node.log, close: () => node.stop() });
  const token = backendToken();
  const [kept, old] = [await upload(node, token, "kept"), await upload(node, token, "old")];
  const exists = (...path) => stat(join(folder, ...path)).then(() => true, () => false);
  const [data, right, wrong] = ["data", "right", "wrong"].map((name) => join(node.data, name));
  await node.end();

  await rename(data, right);
  assert.match((await node.failsToStart()).printed, /shows that a cluster keeps its files there/);
  // Without the stamp, as earlier releases left the folder, only the unknown files tell.
  await rm(join(folder, "cluster"));
  await node.spawn();
  await upload(node, token, "on a fresh log");
  assert.match(await stoa("cluster", "storage", "--url", node.http), /deletes nothing in the folder of .*take-over/);
  assert.ok(await exists("stored", old.id.slice(0, 2), old.id));
  await stoa("cluster", "take-over", "--url", node.http);
  await until("the warning", () => node.log.some((line) => /does not know.*orphans=2/.test(line)));
  await node.end();
  await utimes(join(folder, "orphans", old.id), 0, 0);
  await node.spawn();
  await until("the old orphan to go", async () => !(await exists("orphans", old.id)));
  await node.end();
  await rename(data, wrong);
  await rename(right, data);
  await node.spawn();
  await stoa("cluster", "take-over", "--url", node.http);
  await until("the file to be back", async () => `${(await download(node, kept.url)).bytes}` === "kept");

  await node.end();
  node.env = { ...env, STOA_CLUSTER__NODE: "2" };
  await rm(data, { recursive: true });
  await rm(join(folder, "cluster"));
  assert.match((await node.failsToStart()).printed, /files\.folder belongs to node 1/);
});
