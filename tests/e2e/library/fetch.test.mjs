// Fetches into the library: from URLs, HLS playlists, DASH manifests and folders.

import { strict as assert } from "node:assert";
import { randomBytes } from "node:crypto";
import { appendFileSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { Readable } from "node:stream";

import { sha256 } from "../../harness/files.mjs";
import { EAGER, LOCAL_URLS, ffmpeg, ffprobe, film, libraryToken, scratch } from "../../harness/library.mjs";
import { StoaNode } from "../../harness/node.mjs";
import { packagedByShaka } from "../../harness/playback.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { filesIn, IngestClient, MB, origin, sendFile } from "./kit/ingest.mjs";

const BYTES_MAX = 5 * MB;
const INBOX = join(scratch, "inbox");
const CONFIG = `
[library.sources]
bytes_max = ${BYTES_MAX}
[[library.sources.folders]]
name = "inbox"
path = "${INBOX}"
[[library.sources.folders]]
name = "theirs"
path = "${INBOX}"
keys = ["other"]
`;

const shared = stage({ node: { env: { ...EAGER, ...LOCAL_URLS }, config: CONFIG } });
const client = () => new IngestClient(shared.node);
const short = film("short.mp4", { seconds: 3 });

/** The packets that ffprobe reads of the video and of the audio. */
async function packets(input, ...options) {
  const { video, audio } = await ffprobe(input, "-count_packets", ...options);
  return [video.nb_read_packets, audio?.nb_read_packets];
}

function endless(_, response) {
  const piece = Buffer.alloc(1 << 16, 1);
  new Readable({ read() { this.push(piece); } }).pipe(response);
}

scenario("a server that breaks off twice is resumed, and ffprobe reads the whole film", shared, async ({ later }) => {
  const [library, bytes] = [client(), readFileSync(await short)];
  const stops = [0.3, 0.6].map((share) => Math.round(share * bytes.length));
  const server = later(await origin({
    "/My%20talk.mp4": (_, response) => response.writeHead(302, { location: "/file" }).end(),
    "/file": (request, response, count) => sendFile(request, response, bytes, { stopAt: stops[count - 1] }),
  }));
  const asset = await library.prepared(await library.fetch({ url: `${server.url}/My talk.mp4?ticket=letmein` }));
  assert.deepEqual([asset.state, asset.source, asset.name], ["ready", "fetch", "My talk.mp4"]);
  const asked = server.requests.filter(({ url }) => url === "/file");
  assert.deepEqual(asked.map(({ range }) => range), [undefined, ...stops.map((stop) => `bytes=${stop}-`)]);
  assert.equal((await library.original(asset.id)).sha256, sha256(bytes));
  assert.deepEqual(await packets(await library.link(asset.id)), await packets(await short));
  assert.ok(!JSON.stringify([asked, shared.node.log]).includes("letmein"));
  for (const { path } of await filesIn(join(shared.node.data, "data"))) {
    assert.ok(!(await readFile(path).catch(() => "")).includes("letmein"), path);
  }
});

scenario("a file that changes during its fetch begins again", shared, async ({ later }) => {
  const [library, old, bytes] = [client(), randomBytes(9_000), randomBytes(5_000)];
  const send = (request, response, count) => (count === 1 ? sendFile(request, response, old, { tag: '"0"', stopAt: 2_000 }) : sendFile(request, response, bytes));
  const id = await library.fetch(`${later(await origin({ "/a": send })).url}/a`);
  assert.equal((await until("the original", () => library.original(id))).sha256, sha256(bytes));
});

scenario("a link that leads to a private address is refused with the reason", shared, async ({ later }) => {
  const node = await StoaNode.start();
  later({ close: () => node.stop() });
  const [library, server] = [new IngestClient(node, libraryToken("write")), later(await origin({}))];
  await library.untilServing();
  for (const host of ["127.0.0.1", "localhost", "2130706433", "[::ffff:127.0.0.1]"]) {
    const { status, body } = await library.send("POST", "/v1/assets", { source: { url: server.url.replace("127.0.0.1", host) } });
    assert.match(`${status} ${JSON.stringify(body)}`, /^422 .*private network; library.private_networks/, host);
  }
  assert.equal((await library.send("POST", "/v1/assets", { source: { url: `file://${await short}` } })).status, 422);
  assert.deepEqual([server.requests, (await library.ask("GET", "/v1/assets")).assets], [[], []]);
});

scenario("an endless stream, a huge file and a dead link each end with a named fault, and leave nothing", shared, async ({ later }) => {
  const faults = {
    Endless: endless,
    TooLarge: (_, response) => response.writeHead(200, { "content-length": BYTES_MAX + 1 }).write("x"),
    SourceGone: (_, response) => response.writeHead(404).end(),
    SourceRefused: (request, response) => response.writeHead(302, { location: request.url }).end(),
    Truncated: (_, response) => response.end("#EXTM3U\n#EXTINF:2,\nlive\n#EXT-X-ENDLIST\n"),
    Unsupported: (_, response) => response.end('<?xml version="1.0"?><MPD><Period/><Period/></MPD>'),
  };
  const server = later(await origin({
    ...Object.fromEntries(Object.entries(faults).map(([kind, handler]) => [`/${kind}`, handler])),
    "/live": (_, response) => response.end("#EXTM3U\n#EXTINF:2,\n0.ts\n"),
    "/local": async (_, response) => response.end(`#EXTM3U\n#EXTINF:2,\nfile://${await short}\n#EXT-X-ENDLIST\n`),
    "/local.mpd": async (_, response) => response.end(`<MPD><BaseURL>file://${await short}</BaseURL><Period><AdaptationSet contentType="video"><Representation/></AdaptationSet></Period></MPD>`),
  }));
  const ended = await Promise.all([...Object.keys(faults), "live", "local", "local.mpd"].map((path) => client().faultOf({ url: `${server.url}/${path}` })));
  assert.deepEqual(ended, [...Object.keys(faults), "Endless", "SourceRefused", "SourceRefused"]);
  await until("the scratch folder to be empty", async () => (await filesIn(join(shared.node.data, "data/library/scratch"))).length === 0);
});

scenario("a stream that trickles for ever ends at the time limit", shared, async ({ later }) => {
  const node = await StoaNode.start({ env: { ...LOCAL_URLS, STOA_LIBRARY__SOURCES__FETCH_S_MAX: "1" } });
  later({ close: () => node.stop() });
  const server = later(await origin({ "/radio": (_, response) => response.write("x") }));
  assert.equal(await new IngestClient(node).faultOf({ url: `${server.url}/radio` }), "Endless");
});

scenario("a fetch shows its progress, and ends when its asset is deleted", shared, async ({ later }) => {
  const library = client();
  let isClosed = false;
  const stall = (request, response) => sendFile(request, response, Buffer.alloc(4_000), { stopAt: 1_000, onStop: () => response.on("close", () => (isClosed = true)) });
  const id = await library.fetch({ url: `${later(await origin({ "/a": stall })).url}/a` });
  await until("a quarter", async () => (await library.asset(id)).progress === 0.25);
  await library.ask("DELETE", `/v1/assets/${id}`);
  await until("the connection to be closed", () => isClosed);
  await until("the fetch to end", () => shared.node.counted("stoa_library_ingests_total", "outcome", "abandoned"));
});

scenario("HLS becomes one film: encrypted MPEG-TS, and byte ranges of MP4 with separate audio", shared, async ({ later }) => {
  const [library, folder] = [client(), join(scratch, "hls")];
  mkdirSync(folder);
  writeFileSync(join(folder, "key"), randomBytes(16));
  writeFileSync(join(folder, "key-info"), `key\n${join(folder, "key")}\n`);
  const hls = ["-map", "0", "-c", "copy", "-f", "hls", "-hls_time", "1", "-hls_playlist_type", "vod"];
  const apart = ["-var_stream_map", "v:0,agroup:a a:0,agroup:a", "-master_pl_name", "apart.m3u8", "-hls_segment_type", "fmp4", "-hls_flags", "single_file"];
  await ffmpeg("-i", await short, ...hls, "-hls_key_info_file", join(folder, "key-info"), join(folder, "locked.m3u8"), ...hls, ...apart, join(folder, "part%v.m3u8"));
  const server = later(await origin({ "*": (request, response) => sendFile(request, response, readFileSync(join(folder, request.url))) }));
  const expected = await packets(await short);
  appendFileSync(join(folder, "apart.m3u8"), '#EXT-X-MEDIA:TYPE=SUBTITLES,GROUP-ID="text",NAME="English",URI="en.m3u8"\n');
  const warnings = { apart: ["0 of 1 text tracks are fetched from the source"] };
  for (const [playlist, name] of [["locked", "locked.ts"], ["apart", "apart.mp4"]]) {
    const { id, state, fault } = await library.prepared(await library.fetch({ url: `${server.url}/${playlist}.m3u8` }));
    assert.deepEqual([state, fault, (await library.original(id))?.name], ["ready", undefined, name]);
    const content = library.url(`/v1/assets/${id}/files/${(await library.original(id)).id}/content`);
    assert.deepEqual(await packets(content, "-headers", `Authorization: Bearer ${library.token}\r\n`), expected, playlist);
    assert.deepEqual((await library.ask("GET", `/v1/tasks?asset=${id}&prepare=true`)).tasks[0].steps[0].warnings, warnings[playlist]);
  }
});

extended("DASH becomes one film: by a timeline, by numbers, by a list of byte ranges, and by an index", shared, async ({ later }) => {
  const [library, folder] = [client(), join(scratch, "dash")];
  const forms = { timeline: ["-media_seg_name", "$RepresentationID$-$Time$.m4s", "-map", "0:v"], numbers: ["-use_timeline", "0", "-map", "0"], list: ["-single_file", "1", "-map", "0"] };
  for (const form of [...Object.keys(forms), "index"]) mkdirSync(join(folder, form), { recursive: true });
  await ffmpeg("-i", await short, ...Object.entries(forms).flatMap(([form, options]) => [...options, "-c", "copy", "-f", "dash", "-seg_duration", "1", join(folder, form, "a.mpd")]));
  // By this duration the audio has a fourth segment, and the video lacks one.
  const numbers = join(folder, "numbers/a.mpd");
  writeFileSync(numbers, readFileSync(numbers, "utf8").replace(/(mediaPresentationDuration=)"[^"]*"/, '$1"PT3.1S"'));
  await packagedByShaka(await short, join(folder, "index/a.mpd"));
  const server = later(await origin({
    "*": (request, response) => (existsSync(join(folder, request.url)) ? sendFile(request, response, readFileSync(join(folder, request.url))) : response.writeHead(404).end()),
  }));
  const [video, audio] = await packets(await short);
  for (const form of [...Object.keys(forms), "index"]) {
    const { id, state, fault } = await library.prepared(await library.fetch({ url: `${server.url}/${form}/a.mpd` }));
    assert.deepEqual([state, fault, (await library.original(id))?.name], ["ready", undefined, "a.mp4"], form);
    assert.deepEqual(await packets(await library.link(id)), [video, form === "timeline" ? undefined : audio], form);
  }
});

scenario("DASH without a timeline fails if its last segment is missing", shared, async ({ later }) => {
  const folder = join(scratch, "lacking");
  mkdirSync(folder);
  await ffmpeg("-i", await short, ..."-map 0:v -c copy -f dash -use_timeline 0 -seg_duration 1".split(" "), join(folder, "a.mpd"));
  const server = later(await origin({
    "/chunk-stream0-00003.m4s": (_, response) => response.writeHead(404).end(),
    "*": (request, response) => sendFile(request, response, readFileSync(join(folder, request.url))),
  }));
  assert.equal(await client().faultOf({ url: `${server.url}/a.mpd` }), "SourceGone");
});

scenario("a folder's file is fetched, and no path or link leads out of the folder", shared, async () => {
  const [library, bytes] = [client(), randomBytes(1_000)];
  mkdirSync(join(INBOX, "new"), { recursive: true });
  writeFileSync(join(INBOX, "new/a b.mp4"), bytes);
  symlinkSync(await short, join(INBOX, "link.mp4"));
  symlinkSync(scratch, join(INBOX, "door"));
  const object = (path, location = "inbox") => ({ object: { location, path } });
  const id = await library.fetch(object("/new/a b.mp4"));
  assert.equal((await until("the original", () => library.original(id))).sha256, sha256(bytes));
  const faults = await Promise.all(["link.mp4", "door/short.mp4", "new", "missing.mp4"].map((path) => library.faultOf(object(path))));
  assert.deepEqual(faults, ["SourceRefused", "SourceRefused", "SourceRefused", "SourceGone"]);
  for (const [source, field] of [[object("../short.mp4"), "path"], [object("new/a b.mp4", "theirs"), "location"]]) {
    const { status, body } = await library.send("POST", "/v1/assets", { source });
    assert.match(`${status} ${JSON.stringify(body)}`, new RegExp(`^400 .*source.object.${field}`));
  }
});
