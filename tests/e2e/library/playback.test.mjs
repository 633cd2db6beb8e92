// Playback of assets, judged by FFmpeg and Shaka Packager: signatures, packaging, encryption and key servers.

import { strict as assert } from "node:assert";
import { createHash } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after } from "node:test";
import { pathToFileURL } from "node:url";

import { operatorToken } from "../../harness/call-history.mjs";
import { EAGER, ffmpeg, ffprobe, film, LibraryClient, libraryToken, scratch } from "../../harness/library.mjs";
import { StoaNode } from "../../harness/node.mjs";
import { bytesOf, checksums, decrypted, encryptedByShaka, keyIdOf, ladder, mediaDataOf, saved, startKeyServer, streamsOf, textOf } from "../../harness/playback.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";

const SIGNING_KEY = "a-key-for-the-library";
const BLOCK = "000102030405060708090a0b0c0d0e0f";
const VIDEO = "testsrc2=s=160x96:r=25,fade=in:0:40";
const EXPORTS = join(scratch, "exports");
const settings = (play = "") => `[library]
private_networks = true
[[library.sources.folders]]
name = "exports"
path = "${EXPORTS}"
[library.play]
keys = ["${SIGNING_KEY}"]
segment_s = 1
${play}`;
mkdirSync(EXPORTS);
const shared = stage({ node: { config: settings(), env: EAGER } });
const library = () => new LibraryClient(shared.node);

const once = (make, made) => () => (made ??= make());
/** With B-frames, weighted prediction and several slices, unlike `ultrafast`. */
const richFilm = once(() => film("rich.mp4", { seconds: 3, video: VIDEO, more: ["-preset", "medium", "-x264-params", "slices=3"] }));
const uploaded = async (path) => (await library().upload(path)).id;
const plain = once(async () => uploaded(await richFilm()));
/** The same frames in other layouts: their paths, and their assets. */
const remuxed = once(async () => {
  const layouts = [["turned.mov", "-metadata:s:v", "rotate=90"], ["fragmented.mp4", "-movflags", "frag_keyframe+delay_moov"]];
  await ffmpeg("-i", await richFilm(), ...layouts.flatMap(([name, ...more]) => ["-c", "copy", ...more, join(scratch, name)]));
  const paths = layouts.map(([name]) => join(scratch, name));
  return { paths, ids: await Promise.all(paths.map(uploaded)) };
});
const started = {};
const keyServerProcess = once(async () => (started.keyServer = await startKeyServer()));
after(() => started.keyServer?.close());
/** An asset with two renditions and audio, and the checksums of their frames. */
const adaptive = once(async () => {
  const id = (await remuxed()).ids[1];
  const task = await library().task({ input: { asset: id }, steps: [{ kind: "adaptive", parameters: ladder([96, 48]) }] });
  assert.equal(task.state, "done", JSON.stringify(task));
  return { id, clear: await checksums(await filesOf(id)) };
});

const hlsOf = async (id) => library().url((await library().play(id)).hls);
const filesOf = async (id) => Promise.all((await streamsOf(await hlsOf(id))).map(saved));
const encrypt = (id, encryption) => library().ask("PUT", `/v1/assets/${id}/encryption`, encryption);
const statusOf = async (url, headers) => (await fetch(library().url(url), { headers })).status;
const unsigned = (url) => url.split("?")[0];

function signature(id, aheadS) {
  const time = Math.floor(Date.now() / 1000 + aheadS).toString(16).toUpperCase();
  return `txSecret=${createHash("md5").update(SIGNING_KEY + id + time).digest("hex")}&txTime=${time}`;
}

scenario("an asset plays for the holder of its signature, and caches keep it for an hour at most", shared, async () => {
  const id = await plain();
  const urls = await library().play(id, "?seconds=90min");
  const [video] = await streamsOf(library().url(urls.hls));
  for (const url of [urls.hls, urls.dash, urls.mp4, urls.cover, video.url, video.init, video.segments[0]]) {
    const statuses = [signature(id, 600), "", signature(id, -600), signature("AS_other", 600)].map((query) => statusOf(`${unsigned(url)}?${query}`));
    assert.deepEqual(await Promise.all(statuses), [200, 403, 403, 403], url);
  }
  assert.deepEqual(JSON.parse(await textOf(library().url(`/library/${id}/play.json?${urls.token}`))), urls);
  const cacheControl = async (query) => (await fetch(`${unsigned(video.segments[0])}?${query}`)).headers.get("cache-control");
  assert.equal(await cacheControl(urls.token), "public, max-age=3600, must-revalidate");
  assert.ok(/max-age=(\d+)/.exec(await cacheControl(signature(id, 600)))[1] <= 601);
  assert.equal(await cacheControl(""), "no-store");
  const part = await fetch(library().url(urls.mp4), { headers: { range: "bytes=100-199" } });
  assert.deepEqual(Buffer.from(await part.arrayBuffer()), readFileSync(await richFilm()).subarray(100, 200));
  assert.equal((await library().send("GET", `/v1/assets/${id}/play?seconds=soon`)).status, 400);
});

scenario("a URL ends with the key that asked for it, and one that a back end has signed stays", shared, async () => {
  const operator = new LibraryClient(shared.node, operatorToken());
  const { key } = await operator.ask("POST", "/v1/applications", { name: "cafe" });
  const cafe = new LibraryClient(shared.node, libraryToken("admin", { key: key.name, secret: key.secret }));
  const { id } = await cafe.upload(await richFilm());
  const { hls } = await cafe.play(id);
  assert.equal(await statusOf(hls), 200);
  await operator.ask("DELETE", `/v1/keys/${key.name}`);
  assert.deepEqual([await statusOf(hls), await statusOf(`${unsigned(hls)}?${signature(id, 600)}`)], [403, 200]);
});

scenario("a revocation ends the URLs and keys of one viewer, and no later ones", shared, async () => {
  const [id, encrypted] = [await plain(), await uploaded(await richFilm())];
  await encrypt(encrypted, {});
  const urlsOf = async (viewer) => {
    const query = `?${new URLSearchParams({ viewer })}`;
    const [{ hls, mp4 }, { token }] = [await library().play(id, query), await library().play(encrypted, query)];
    const [video] = await streamsOf(library().url(hls));
    return [hls, mp4, video.segments[0], `/library/${encrypted}/key?${token}`];
  };
  const statuses = async (urls) => [...new Set(await Promise.all(urls.map((url) => statusOf(url))))];
  const revoke = (client) => client.send("DELETE", `/v1/library/viewers/${encodeURIComponent("ada/1@example.org")}/urls`);

  const [ada, bob] = [await urlsOf("ada/1@example.org"), await urlsOf("bob")];
  assert.equal((await revoke(new LibraryClient(shared.node, libraryToken("read")))).status, 403);
  assert.deepEqual(await statuses(ada), [200]);
  assert.match((await fetch(ada[2])).headers.get("cache-control"), /^private/);
  assert.equal((await revoke(library())).status, 204);
  const again = await urlsOf("ada/1@example.org");
  assert.deepEqual(await Promise.all([ada, bob, again].map(statuses)), [[403], [200], [200]]);

  // What names the viewer follows the MD5, and cannot be cut off or exchanged.
  const claim = /(?<=txSecret=\w{32})\w+/;
  assert.deepEqual(await statuses(["", claim.exec(bob[0])[0], claim.exec(again[0])[0]].map((other) => ada[0].replace(claim, other))), [403]);
  await revoke(library());
  assert.deepEqual(await statuses(again), [403]);
  assert.deepEqual(await Promise.all(["viewer=", "viewer=bob&seconds=2592001"].map(async (query) => (await library().send("GET", `/v1/assets/${id}/play?${query}`)).status)), [400, 400]);
});

scenario("a reload applies lists of referers and addresses", shared, async ({ later }) => {
  const hls = await hlsOf(await plain());
  const reload = (play, status) => {
    writeFileSync(join(shared.node.data, "stoa.toml"), settings(play));
    shared.node.child.kill("SIGHUP");
    return until(`the playlist to answer ${status}`, async () => (await statusOf(hls)) === status);
  };
  later({ close: () => reload("", 200) });
  await reload('referers = ["*.example.com"]', 403);
  const allowed = await fetch(hls, { headers: { referer: "https://www.example.com/talks" } });
  assert.deepEqual([allowed.status, allowed.headers.get("cache-control").split(",")[0]], [200, "private"]);
  await reload('addresses = ["127.0.0.0/8"]', 200);
  await reload('addresses_denied = ["127.0.0.1"]', 403);
});

scenario("HLS and DASH have the frames of the stored file, whatever its layout", shared, async () => {
  const [source, others] = [await richFilm(), await remuxed()];
  const ids = [await plain(), ...others.ids];
  const streamed = await Promise.all(ids.map(async (id) => (await filesOf(id))[0]));
  const { hls, dash } = await library().play(ids[0]);
  const played = await checksums([...streamed, library().url(hls), library().url(dash)], { stream: "v:0" });
  const [upright, turned] = await checksums([source, others.paths[0]], { stream: "v:0" });
  assert.deepEqual(played, [upright, turned, upright, upright, upright]);
});

scenario("statistics have the plays, seconds and bytes that viewers took, also after a restart and a deletion", shared, async () => {
  const { id } = await library().upload(await richFilm(), { name: "Counted" });
  const [urls, size] = [await library().play(id), statSync(await richFilm()).size];
  const statistics = (query) => library().ask("GET", `/v1/library/statistics?${query}`);
  const streamed = (await filesOf(id)).reduce((sum, path) => sum + statSync(path).size, 0);
  await bytesOf(library().url(urls.mp4));
  // A seek and a back end's download are no plays.
  await (await fetch(library().url(urls.mp4), { headers: { range: "bytes=10-19" } })).arrayBuffer();
  await library().ask("GET", `/v1/assets/${id}/files/${Object.keys(urls.files)[0]}/content`);
  await shared.node.end("SIGTERM");
  await shared.node.spawn();

  const { total, days, assets } = await until("the library to answer", () => statistics(`asset=${id}`));
  assert.deepEqual([total.plays, total.bytes, Math.round(total.duration)], [2, streamed + size + 10, 6]);
  assert.deepEqual([days.length, days.reduce((sum, { plays }) => sum + plays, 0), assets], [30, 2, [{ asset: id, name: "Counted", ...total }]]);
  await library().ask("DELETE", `/v1/assets/${id}`);
  const all = await statistics("limit=1000");
  assert.deepEqual(all.assets.find(({ asset }) => asset === id), { asset: id, ...total });
  assert.equal(all.total.bytes, all.assets.reduce((sum, { bytes }) => sum + bytes, 0));
  assert.deepEqual(all.assets.map(({ plays }) => plays), all.assets.map(({ plays }) => plays).toSorted((a, b) => b - a));
  assert.match((await library().send("GET", "/v1/library/statistics?from=soon")).body.detail, /: from: /);
});

scenario("subtitles and sprites are signed wherever they are named, and a deleted asset is gone", shared, async () => {
  const [id] = (await remuxed()).ids;
  await library().ask("PUT", `/v1/assets/${id}/subtitles/en`, Buffer.from("WEBVTT\n\n00:00.000 --> 00:02.000\nHello\n"));
  await library().task({ input: { asset: id }, steps: [{ kind: "sprites", parameters: { interval: 1 } }] });
  const urls = await library().play(id);
  const follow = async (url, pattern) => new URL(pattern.exec(await textOf(url))[1], url).href;
  const playlist = await follow(library().url(urls.hls), /TYPE=SUBTITLES.*LANGUAGE="en".*URI="(.*)"/);
  assert.match(await textOf(await follow(playlist, /^([^#].*)$/m)), /Hello/);
  const sheet = await fetch(await follow(library().url(urls.sprites), /^(.*)#xywh=/m));
  assert.deepEqual([sheet.status, sheet.headers.get("content-type")], [200, "image/jpeg"]);
  const [video] = await streamsOf(library().url(urls.hls));
  await bytesOf(video.segments[0]);
  await library().ask("DELETE", `/v1/assets/${id}`);
  assert.deepEqual(await Promise.all([urls.hls, urls.mp4, video.segments[0]].map((url) => statusOf(url))), [404, 404, 404]);
});

scenario("with AES-128 FFmpeg plays by the signed key, and nothing clear is given out", shared, async () => {
  const { id, clear } = await adaptive();
  await library().ask("DELETE", `/v1/assets/${id}/encryption`);
  const before = await library().play(id);
  const [clearStream] = await streamsOf(library().url(before.hls));
  assert.equal((await encrypt(id, {})).scheme, "aes128");
  const urls = await library().play(id);
  const streams = await streamsOf(library().url(urls.hls));
  assert.deepEqual(await checksums(streams.map(({ url }) => url)), clear);
  assert.equal(await statusOf(unsigned(streams[0].key)), 403);
  const { packets } = await ffprobe(await saved(streams[0]), "-show_packets").catch(() => ({}));
  assert.equal(packets?.length ?? 0, 0);
  assert.deepEqual([urls.mp4, urls.dash, Object.values(urls.files)], [undefined, undefined, [urls.cover]]);
  assert.deepEqual([await statusOf(before.mp4), await statusOf(clearStream.segments[0])], [403, 404]);
  const download = (right) => new LibraryClient(shared.node, libraryToken(right)).send("HEAD", `/v1/assets/${id}/files/${before.mp4.split("/")[3]}/content`);
  assert.deepEqual([(await download("read")).status, (await download("write")).status], [403, 200]);

  const key = await bytesOf(streams[0].key);
  await encrypt(id, { keyNumber: 1 });
  assert.notDeepEqual(await bytesOf((await streamsOf(library().url(urls.hls)))[0].key), key);
  assert.equal(await statusOf(streams[0].segments[0]), 404);
});

scenario("an encrypted asset keeps its key when the library's secret is changed", {}, async ({ later }) => {
  const withSecret = (which) => ({ ...EAGER, STOA_LIBRARY__SECRET: `the ${which} secret of the library, long enough` });
  const node = await StoaNode.start({ env: withSecret("earlier") });
  later({ log: node.log, close: () => node.stop() });
  const own = new LibraryClient(node);
  const { id } = await own.upload(await richFilm());
  await own.ask("PUT", `/v1/assets/${id}/encryption`, { scheme: "aes128" });
  const key = async () => bytesOf((await streamsOf(own.url((await own.play(id)).hls)))[0].key);
  const before = await key();

  node.env = withSecret("later");
  await node.killAndStartAgain();
  assert.deepEqual(await key(), before);
});

scenario("Shaka Packager decrypts every rendition in cenc and cbcs to the clear frames, and no copy is stored", shared, async () => {
  const { id, clear } = await adaptive();
  // The sums of blocks are written in the background, by way of the scratch folder.
  const isOfSums = (name) => /\/(sums|scratch)(\/|$)/.test(name);
  const stored = () => readdirSync(shared.node.data, { recursive: true }).filter((name) => !isOfSums(name)).map((name) => join(shared.node.data, name)).filter((path) => /\/(blobs|library)\//.test(path)).map((path) => [path, statSync(path, { throwIfNoEntry: false })?.size]);
  const before = new Map(stored());
  assert.ok(before.size > 0, "the library's folder was not found");
  for (const scheme of ["cenc", "cbcs"]) {
    await encrypt(id, { scheme });
    const files = await filesOf(id);
    const kids = [Buffer.from(keyIdOf(files[0]), "hex").toString("base64url")];
    const { keys } = await library().ask("POST", (await library().play(id)).licence, { kids });
    const key = { [keyIdOf(files[0])]: Buffer.from(keys[0].k, "base64url").toString("hex") };
    assert.deepEqual(await checksums(await Promise.all(files.map((file) => decrypted(file, key)))), clear, scheme);
    await bytesOf(library().url((await library().play(id)).dash));
  }
  await encrypt(id, { scheme: "aes128" });
  await filesOf(id);
  assert.deepEqual(stored().filter(([path, size]) => size > (before.get(path) ?? -1)), []);
});

extended("cbcs of H.264, HEVC and AAC is byte for byte that of Shaka Packager", shared, async () => {
  const hevc = ["-c:v", "libx265", "-x265-params", "log-level=none:ctu=16:slices=2:weightp=1:weightb=1:sao=1"];
  const hevcFilm = await film("hevc.mp4", { seconds: 1.2, video: VIDEO, audio: null, more: hevc });
  for (const id of [await plain(), await uploaded(hevcFilm)]) {
    const clear = await filesOf(id);
    assert.equal((await encrypt(id, { scheme: "cbcs", key: BLOCK, iv: BLOCK })).key, undefined);
    for (const [index, file] of (await filesOf(id)).entries()) {
      assert.ok(!mediaDataOf(file).equals(mediaDataOf(clear[index])), "nothing is encrypted");
      assert.ok(mediaDataOf(file).equals(mediaDataOf(await encryptedByShaka(clear[index], BLOCK))), `track ${index} of ${id}`);
    }
  }
});

scenario("keys come from a key server by SPEKE, one for each rendition if asked, and its systems are signalled", shared, async () => {
  const [{ id, clear }, server] = [await adaptive(), await keyServerProcess()];
  const keyServer = { url: server.url, resourceId: "talk-1" };
  // The scheme of an earlier scenario would stay.
  await library().ask("DELETE", `/v1/assets/${id}/encryption`);
  const refused = await library().send("PUT", `/v1/assets/${id}/encryption`, { systems: ["widevine"], keyServer: { ...keyServer, url: `${server.url}-not` } });
  assert.deepEqual([refused.body.code, /403/.test(refused.body.detail)], [8201, true]);

  await encrypt(id, { systems: ["widevine", "playready", "fairplay"], keyServer: { ...keyServer, keyPerRendition: true } });
  const { version, contentId, keys } = await until("the key request", () => server.requests[0]);
  assert.deepEqual([version, contentId], ["2.0", "talk-1"]);
  const files = await filesOf(id);
  assert.deepEqual(files.map(keyIdOf).sort(), Object.keys(keys).sort());
  const withOwnKey = (file) => decrypted(file, { [keyIdOf(file)]: keys[keyIdOf(file)] });
  assert.deepEqual(await checksums(await Promise.all(files.map(withOwnKey))), clear);
  await assert.rejects(decrypted(files[1], { [keyIdOf(files[0])]: keys[keyIdOf(files[0])] }));

  const urls = await library().play(id);
  const [[{ playlist }], mpd] = [await streamsOf(library().url(urls.hls)), await textOf(library().url(urls.dash))];
  const formats = [...playlist.matchAll(/METHOD=SAMPLE-AES,.*KEYFORMAT="([^"]+)"/g)].map(([, format]) => format);
  assert.deepEqual(formats, ["urn:uuid:edef8ba9-79d6-4ace-a3c8-27dcd51d21ed", "com.apple.streamingkeydelivery", "com.microsoft.playready"]);
  assert.deepEqual([mpd.match(/<cenc:pssh>/g).length, mpd.match(/<mspr:pro>/g).length], [6, 3]);
  assert.equal(await statusOf(`/library/${id}/key?${urls.token}`), 404);
  assert.equal(server.requests.length, 1);
  assert.doesNotMatch(JSON.stringify(await library().ask("GET", `/v1/assets/${id}/encryption`)) + shared.node.log.join(), /letmein/);

  await encrypt(id, { systems: ["widevine"], keyServer: { ...keyServer, version: 1 } });
  const first = await until("the key request of SPEKE 1", () => server.requests[1]);
  assert.deepEqual([first.version, first.contentId, Object.keys(first.keys).length], [null, "talk-1", 1]);
  assert.deepEqual(await checksums([await decrypted((await filesOf(id))[0], first.keys)]), [clear[0]]);
});

scenario("an export is packaged and encrypted under the caller's names", shared, async () => {
  const server = await keyServerProcess();
  const encryption = { systems: ["widevine"], keyServer: { url: server.url, resourceId: "exported" } };
  const step = (format) => ({ kind: "adaptive", parameters: { ...ladder([48]), format, segmentDuration: 1, encryption }, names: { main: `${format}/talk.{format}` } });
  const task = await library().task({ input: { asset: await plain() }, steps: [step("hls"), step("dash")], output: { export: { location: "exports", path: "/" } } });
  assert.equal(task.state, "done", JSON.stringify(task));
  const [video] = await streamsOf(pathToFileURL(join(EXPORTS, "hls/talk.m3u8")).href);
  assert.deepEqual([/METHOD=SAMPLE-AES-CTR/.test(video.playlist), video.segments.length], [true, 3]);
  const { keys } = await until("the key request", () => server.requests.find(({ contentId }) => contentId === "exported"));
  const mpd = pathToFileURL(join(EXPORTS, "dash/talk.mpd"));
  const videoSet = /contentType="video".*?<\/AdaptationSet>/s.exec(await textOf(mpd))[0];
  const [init, ...segments] = [...videoSet.matchAll(/(?:sourceURL|media)="([^"]+)"/g)].map(([, name]) => new URL(name, mpd).href);
  const files = await Promise.all([video, { init, segments }].map(saved));
  const frames = await checksums(await Promise.all(files.map((file) => decrypted(file, keys))));
  assert.deepEqual(frames.map(({ length }) => length), [75, 75]);
});
