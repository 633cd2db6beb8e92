// Uploads into the library of one node.

import { strict as assert } from "node:assert";
import { randomBytes } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";

import { sha256 } from "../../harness/files.mjs";
import { EAGER, film, libraryToken, LOCAL_URLS, THOROUGH } from "../../harness/library.mjs";
import { ROOT, StoaNode } from "../../harness/node.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { Volume } from "../../harness/volume.mjs";
import { until } from "../../harness/wait.mjs";
import { breakingLine } from "../files/kit/lines.mjs";
import { filesIn, IngestClient, MB, origin, padded, sha256Of, tusUpload } from "./kit/ingest.mjs";

const BYTES = THOROUGH ? 5_000 * MB : 40 * MB;

const shared = stage({ node: { env: { ...EAGER, STOA_LIBRARY__INGEST__BYTES_MAX: `${BYTES}`, ...LOCAL_URLS } }, chromium: true });
const client = (token) => new IngestClient(shared.node, token);
const short = film("short.mp4", { seconds: 2 });
const metadata = (fields) => ({ "upload-metadata": Object.entries(fields).map(([key, value]) => `${key} ${btoa(value)}`).join(",") });

async function playedByHlsJs(url) {
  const page = await shared.chromium.open(`${shared.chromium.pages.origin}/players.html`);
  await page.addScriptTag({ path: join(ROOT, "tests/node_modules/hls.js/dist/hls.min.js") });
  return page.evaluate(async (url) => (await import("./players.mjs")).play("hls.js", url, { rate: 4 }), url);
}

scenario("tus-js-client is cut off three times, once by kill -9; the checksum is the same and hls.js plays the film", shared, async ({ later }) => {
  const [library, path] = [client(), await padded(await short, BYTES)];
  const onCut = (cuts) => cuts === 2 && shared.node.killAndStartAgain();
  const line = later(await breakingLine(shared.node, { every: BYTES / 4.5, cuts: 3, onCut }));
  const fields = { filename: "C:\\films\\talk.avi", filetype: "text/html", tags: "work, 2027", context: "order 7" };
  const offsets = [];
  const onAfterResponse = (_, response) => void offsets.push(...[response.getHeader("Upload-Offset") ?? []].flat().map(Number));
  const id = await tusUpload(line.http, library.token, path, { chunkSize: BYTES / 10, metadata: fields, onAfterResponse });
  assert.equal(line.cuts, 3);
  assert.ok(offsets.length >= 10 && offsets.every((offset, index) => offset >= (offsets[index - 1] ?? 0)), `acknowledged bytes were lost: ${offsets}`);
  const { sha256: stored, bytes, mediaType, name } = await library.original(id);
  assert.deepEqual([stored, bytes, mediaType, name], [await sha256Of(path), BYTES, "video/mp4", "talk.avi"]);
  const asset = await library.prepared(id);
  assert.deepEqual([asset.state, asset.name, asset.tags, asset.context], ["ready", "talk.avi", ["work", "2027"], "order 7"]);
  assert.ok((await playedByHlsJs(library.url((await library.play(id)).hls))).frames > 0);
  assert.equal(await library.served(id), stored);
  await until("the upload's file to go", async () => (await filesIn(join(shared.node.data, "data/library/uploads"))).length === 0);
  assert.equal((await library.tus("DELETE", id)).status, 204);
  assert.deepEqual([await library.offset(id), (await library.asset(id)).state], [BYTES, "ready"]);
  await library.ask("DELETE", `/v1/assets/${id}`);
  await until("its bytes to go", async () => (await filesIn(join(shared.node.data, "data/library"))).every(({ size }) => size < BYTES));
});

scenario("a chunk that is refused leaves no trace in the checksum, and the length may come last", shared, async () => {
  const [library, bytes] = [client(), randomBytes(3_000)];
  const id = await library.begin(undefined, { "upload-defer-length": 1 });
  assert.equal(await library.patch(id, 0, bytes.subarray(0, 1_000)), 204);
  assert.equal(await library.patch(id, 1_000, "damaged", { "upload-checksum": "sha1 AAAA" }), 460);
  assert.equal(await library.patch(id, 5, "misplaced"), 409);
  assert.equal(await library.patch(id, 1_000, bytes.subarray(1_000), { "upload-length": BYTES + 1 }), 413);
  assert.equal(await library.patch(id, 1_000, bytes.subarray(1_000), { "upload-length": bytes.length }), 204);
  assert.equal((await library.original(id)).sha256, sha256(bytes));
});

scenario("mistakes are refused with their cause, and an original is put only once", shared, async () => {
  const [library, reader] = [client(), client(libraryToken("read"))];
  const refusal = async (answer) => `${answer.status} ${answer.text ? await answer.text() : JSON.stringify(answer.body)}`;
  assert.match(await refusal(await library.tus("POST", "", { "upload-length": 9, ...metadata({ titel: "x" }) })), /^400 .*titel/);
  assert.match(await refusal(await library.tus("POST", "", { "upload-length": BYTES + 1 })), /^413 .*may have/);
  assert.match(await refusal(await library.send("POST", "/v1/assets", { expiresAt: 3600 })), /^400 .*expiresAt/);
  assert.equal((await reader.tus("POST", "", { "upload-length": 9 })).status, 403);
  const create = () => library.ask("POST", "/v1/assets", { Name: "once" }, { "idempotency-key": "k" });
  const { id } = await create();
  assert.equal((await create()).id, id);
  const put = (bytes, headers, by = library) => by.send("PUT", `/v1/assets/${id}/original`, bytes, headers);
  assert.equal((await put(Buffer.from("x"), {}, reader)).status, 403);
  assert.match(await refusal(await put(Buffer.alloc(0))), /^400 .*empty/);
  assert.match(await refusal(await put(Buffer.from("x"), { "content-type": "multipart/form-data; boundary=x" })), /^4.*not a form/);
  const bytes = await readFile(await short);
  assert.equal((await put(bytes)).status, 200);
  assert.match(await refusal(await put(bytes)), /^409 .*already/);
  assert.equal((await library.original(id)).sha256, sha256(bytes));
});

scenario("a page of another origin uploads by a signed URL, by PUT and by tus, and only once", shared, async () => {
  const library = client();
  const sign = (terms) => library.ask("POST", "/v1/signed-uploads", { kind: "video", ...terms });
  const [whole, resumable, speech] = [await sign({ name: "Week 1" }), await sign({ tags: ["maths"] }), await sign({ kind: "audio" })];
  const page = await shared.chromium.open(`${shared.chromium.pages.origin}/players.html`);
  await page.addScriptTag({ path: join(ROOT, "tests/node_modules/tus-js-client/dist/tus.min.js") });

  // The uploader has cancelled another file before.
  const byTus = async (method, headers) => (await fetch(library.url(resumable.url), { method, headers: { "tus-resumable": "1.0.0", ...headers } })).status;
  assert.deepEqual([await byTus("POST", { "upload-length": "9" }), await byTus("DELETE"), await byTus("HEAD")], [201, 204, 404]);
  assert.equal((await library.ask("GET", `/v1/assets/${resumable.asset}`)).state, "uploading");

  const bytes = await readFile(await short);
  const statuses = await page.evaluate(async ([base64, whole, resumable, speech]) => {
    const file = new Blob([Uint8Array.from(atob(base64), (letter) => letter.charCodeAt(0))]);
    const put = async (url) => (await fetch(url, { method: "PUT", body: file })).status;
    await new Promise((onSuccess, onError) => {
      const chunkSize = Math.ceil(file.size / 2);
      new tus.Upload(file, { endpoint: resumable, metadata: { filename: "week-2.mp4" }, chunkSize, onSuccess, onError }).start();
    });
    return [await put(whole), await put(whole), await put(resumable), await put(speech)];
  }, [bytes.toString("base64"), ...[whole, resumable, speech].map(({ url }) => library.url(url))]);
  assert.deepEqual(statuses, [204, 409, 409, 415]);

  const assets = await Promise.all([whole, resumable].map(({ asset }) => library.prepared(asset)));
  assert.deepEqual(assets.map(({ state, name, tags }) => [state, name, tags]), [["ready", "Week 1", []], ["ready", "week-2.mp4", ["maths"]]]);
  assert.equal(await library.served(resumable.asset), sha256(bytes));
});

scenario("on a full disk uploads get 507 and a fetch fails as DiskFull; an upload reserves its length, and goes on once there is room", shared, async ({ later }) => {
  const volume = later(await Volume.create(12 * MB));
  const env = { STOA_LIBRARY__STORAGE__FOLDER: join(volume.path, "library"), STOA_LIBRARY__STORAGE__RESERVE_BYTES: `${2 * MB}` };
  const node = await StoaNode.start({ env: { ...EAGER, ...LOCAL_URLS, ...env } });
  later({ close: () => node.stop() });
  const [library, bytes] = [new IngestClient(node), randomBytes(6 * MB)];
  const server = later(await origin({ "/a.mp4": (_, response) => response.end(bytes) }));
  const first = await library.begin(bytes.length);
  assert.equal((await library.tus("POST", "", { "upload-length": bytes.length })).status, 507);
  await library.tus("DELETE", first);
  const id = await until("the room to be given back", () => library.begin(bytes.length));
  assert.equal(await library.patch(id, 0, bytes.subarray(0, MB)), 204);
  await volume.fill();
  assert.equal(await library.patch(id, MB, bytes.subarray(MB, MB + 1_000)), 507);
  const waiting = await library.ask("POST", "/v1/assets", {});
  assert.equal((await library.send("PUT", `/v1/assets/${waiting.id}/original`, Buffer.from("x"))).status, 507);
  assert.equal(await library.faultOf({ url: `${server.url}/a.mp4` }), "DiskFull");
  await volume.makeSpace();
  assert.equal(await library.patch(id, await library.offset(id), bytes.subarray(MB)), 204);
  assert.equal((await library.original(id)).sha256, sha256(bytes));
  assert.ok(await node.counted("stoa_library_refused_total", "reason", "space"));
});

scenario("an upload keeps its length when its original is converted and dropped", shared, async ({ later }) => {
  const node = await StoaNode.start({ env: { ...EAGER, STOA_LIBRARY__KEEP_ORIGINAL: "false" } });
  later({ close: () => node.stop() });
  const [library, bytes] = [new IngestClient(node), await readFile(await film("dropped.mkv", { seconds: 1 }))];
  const id = await library.begin(bytes.length);
  assert.equal(await library.patch(id, 0, bytes), 204);
  assert.notEqual(Number((await library.prepared(id)).bytes), bytes.length);
  assert.equal(await library.offset(id), bytes.length);
});

scenario("an upload that nobody continues is deleted with its asset", shared, async ({ later }) => {
  const node = await StoaNode.start({ env: { STOA_LIBRARY__INGEST__IDLE_S: "2" } });
  later({ close: () => node.stop() });
  const library = new IngestClient(node);
  const id = await library.begin(100);
  await library.patch(id, 0, "x");
  await until("the asset to go", async () => (await library.send("GET", `/v1/assets/${id}`)).status === 404);
  await until("its bytes to go", async () => (await filesIn(join(node.data, "data/library/uploads"))).length === 0);
  assert.equal((await library.tus("HEAD", id)).status, 404);
});

scenario("a key that is used again after a deletion creates an asset that the old signature does not open", shared, async () => {
  const library = client();
  const create = async () => (await library.ask("POST", "/v1/assets", { name: "weekly" }, { "idempotency-key": "weekly" })).id;
  const uploaded = async () => {
    const id = await create();
    assert.equal((await library.send("PUT", `/v1/assets/${id}/original`, await readFile(await short))).status, 200);
    await until("the asset to be ready", async () => (await library.ask("GET", `/v1/assets/${id}`)).state === "ready");
    return id;
  };
  const old = await uploaded();
  const { token } = await library.play(old);
  const status = async (id) => (await fetch(`${shared.node.http}/library/${id}/index.m3u8?${token}`)).status;
  assert.equal(await status(old), 200);

  await library.ask("DELETE", `/v1/assets/${old}`);
  const next = await uploaded();
  assert.equal(await status(old), 404);
  assert.notEqual(next, old);
  assert.equal(await create(), next, "a repetition still creates nothing");
});
