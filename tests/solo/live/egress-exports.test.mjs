// Recordings as LiveKit's server SDKs start them: files, segments and images at a path in a bucket.

import { strict as assert } from "node:assert";
import { execFile } from "node:child_process";
import { mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { after } from "node:test";
import { promisify } from "node:util";

import { AudioMixing, StartEgressRequest } from "@livekit/protocol";
import {
  AccessToken,
  AutoParticipantEgress,
  AutoTrackEgress,
  DirectFileOutput,
  EgressClient,
  EgressStatus,
  EncodedFileOutput,
  EncodingOptions,
  ImageOutput,
  IngressClient,
  IngressInput,
  RoomConfiguration,
  RoomEgress,
  RoomServiceClient,
  S3Upload,
  SegmentedFileOutput,
  WebhookConfig,
} from "livekit-server-sdk";

import { contrastAtEnd, inspect, tones } from "../../e2e/live/kit/media-file.mjs";
import { Store } from "../../e2e/live/kit/store.mjs";
import { passOn } from "../../e2e/live/kit/stream.mjs";
import { Cluster } from "../../harness/cluster.mjs";
import { LibraryClient } from "../../harness/library.mjs";
import { KEY, OPEN_STREAMS, ROOT, SDK_ENV, SECRET, StoaNode } from "../../harness/node.mjs";
import { PYTHON, PythonParticipant } from "../../harness/puppet.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { token } from "../../harness/token.mjs";
import { until } from "../../harness/wait.mjs";
import { Webhooks } from "../../harness/webhook.mjs";

const run = promisify(execFile);
const LOW = 440;
const HIGH = 1_000;
const SMALL = new EncodingOptions({ width: 320, height: 180, framerate: 10, videoBitrate: 300 });
const ENDED = [EgressStatus.EGRESS_COMPLETE, EgressStatus.EGRESS_FAILED, EgressStatus.EGRESS_ABORTED];

const store = await Store.plan();
const STORES = `${store.config}[egress]\nbuckets = ["archive", "drop-box", "unconditional", "never-made"]\n`;
const shared = stage({
  node: async () => {
    await store.start();
    await store.add("archive");
    await store.add("drop-box");
    await store.add("unconditional");
    store.ignoresCondition = (url) => url.startsWith("/unconditional/");
    const stores = STORES.replace(store.url, await store.denyReadsOf("drop-box", "unconditional"));
    return { config: `${stores}private_networks = true\n`, env: OPEN_STREAMS };
  },
});
after(() => store.close());

const egresses = (node) => new EgressClient(node.http, KEY, SECRET);
const rooms = (node) => new RoomServiceClient(node.http, KEY, SECRET);
const s3 = (bucket = "archive") => ({ case: "s3", value: new S3Upload({ bucket, accessKey: "id", secret: "unused" }) });
const file = (filepath, output = s3()) => new EncodedFileOutput({ filepath, output });
const heard = (path) => tones(path, [LOW, HIGH]);

/** Joins, and publishes a tone. `access` may change the token. */
async function speaker(node, room, identity, hertz, access = () => {}) {
  const unsigned = new AccessToken(KEY, SECRET, { identity });
  unsigned.addGrant({ roomJoin: true, room });
  access(unsigned);
  const person = await PythonParticipant.join(node, room, identity, { token: await unsigned.toJwt(), auto: false });
  person.microphone = (await person.ask("publish", { source: "microphone", hertz })).sid;
  await until(
    "the room to have the tone",
    async () => (await rooms(node).getParticipant(room, identity)).tracks.length,
  );
  return person;
}

/** Waits until a node writes a piece of an egress with so many fragments, of about a second each. */
function recorded(node, id, fragments) {
  const folder = join(node.data, "data/recordings");
  return until(`${id} to be recorded`, async () => {
    const piece = (await readdir(folder)).find((name) => name.startsWith(`${id}-`) && name.endsWith(".part"));
    return piece && (await readFile(join(folder, piece), "latin1")).split("moof").length > fragments;
  });
}

function writerAmong(nodes) {
  return until("a node to record", async () => {
    for (const node of nodes) {
      if ((await readdir(join(node.data, "data/recordings"))).some((name) => name.endsWith(".part"))) return node;
    }
    return false;
  });
}

function ended(node, egressId) {
  return until(`${egressId} to end`, async () => {
    return (await egresses(node).listEgress({ egressId })).find(({ status }) => ENDED.includes(status));
  });
}

async function completed(node, egressId) {
  const info = await ended(node, egressId);
  assert.deepEqual([info.status, info.error], [EgressStatus.EGRESS_COMPLETE, ""]);
  return info;
}

/** Downloads an object, and returns its path. */
async function download(location) {
  const answer = await store.get(location);
  assert.equal(answer.status, 200, location);
  const path = join(shared.node.data, "downloads", location.slice("s3://".length));
  await mkdir(dirname(path), { recursive: true });
  await writeFile(path, Buffer.from(await answer.arrayBuffer()));
  return path;
}

/** Waits until a playlist in a bucket lists so many segments. */
function listing(location, count) {
  return until(`${location} to list ${count} segments`, async () => {
    const text = await (await store.get(location)).text();
    const segments = text.match(/^.*\.m4s$/gm) ?? [];
    return segments.length >= count && { text, segments };
  });
}

/** Joins objects from the folder of a playlist into one file, and returns its path. */
async function joined(playlist, names) {
  const parts = [];
  for (const name of names) parts.push(await readFile(await download(playlist.replace(/[^/]*$/, name))));
  const path = join(shared.node.data, "joined.mp4");
  await writeFile(path, Buffer.concat(parts));
  return path;
}

/** The one file of an egress. It must be as large and as long as the result says. */
async function fileOf({ fileResults }) {
  assert.equal(fileResults.length, 1);
  const [{ location, size, duration }] = fileResults;
  const path = await download(location);
  const found = await inspect(path);
  assert.equal((await readFile(path)).length, Number(size));
  assert.ok(Math.abs(found.seconds - Number(duration) / 1e9) < 0.2, `${found.seconds} s of ${duration} ns`);
  return { ...found, path, location };
}

async function recordings(node, prefix) {
  const headers = { authorization: `Bearer ${await token({ roomRecord: true }, { identity: "backend" })}` };
  const answer = await fetch(`${node.http}/v1/recordings?prefix=${prefix}`, { headers });
  return (await answer.json()).recordings.map(({ name }) => name);
}

scenario(
  "a talk with an agent is one Ogg file in the named bucket when its room closes",
  shared,
  async ({ room, later }) => {
    const { node } = shared;
    const hooks = await Webhooks.listen();
    later({ close: async () => hooks.close() });
    const secret = "secret-of-the-request";
    later(await speaker(node, room, "ada", LOW));
    later(await speaker(node, room, "helper", HIGH, (access) => Object.assign(access, { kind: "agent" })));

    const script = join(ROOT, "tests/python/record_audio.py");
    const id = (
      await run(PYTHON, [script, node.http, room, "archive", secret, `${hooks.url}?${secret}`], { env: SDK_ENV })
    ).stdout.trim();
    await recorded(node, id, 3);
    await rooms(node).deleteRoom(room);

    const { egressInfo } = await until("the egress's own webhook", () => hooks.of("egress_ended")[0]);
    assert.deepEqual([egressInfo.egressId, egressInfo.status], [id, EgressStatus.EGRESS_COMPLETE]);
    assert.equal(egressInfo.fileResults[0].filename, `talks/${room}/call.ogg`);
    assert.deepEqual([hooks.events[0].event, hooks.events[1].event], ["egress_started", "egress_updated"]);
    const talk = await fileOf(egressInfo);
    assert.deepEqual(
      [talk.location, talk.container, talk.codecs],
      [`s3://archive/talks/${room}/call.ogg`, "ogg", ["opus"]],
    );
    assert.ok(talk.seconds >= 3);
    assert.deepEqual(await heard(talk.path), [[HIGH], [LOW]]);

    assert.deepEqual(await recordings(node, id), [], "the pieces are gone");
    assert.ok(!node.log.join("\n").includes(secret));
    await assert.rejects(run("grep", ["-rqsF", secret, join(node.data, "data")]));
  },
);

extended("an operator can have an exported recording leave no asset", shared, async ({ room, later }) => {
  const node = await StoaNode.start({ config: `${STORES}[library.recordings]\nexported = false\n` });
  later({ close: () => node.stop() });
  later(await speaker(node, room, "ada", LOW));

  const ids = [];
  for (const output of [file(`${room}.ogg`), new EncodedFileOutput({ filepath: `kept-${room}.mp4` })]) {
    const { egressId } = await egresses(node).startRoomCompositeEgress(room, { file: output }, { audioOnly: true });
    // Only the pieces of an export are named after their egress.
    await recorded(node, output.output.case === "s3" ? egressId : "kept", 2);
    await egresses(node).stopEgress(egressId);
    await completed(node, egressId);
    ids.push(egressId);
  }

  const [exported, kept] = ids;
  const assets = async () => (await new LibraryClient(node).ask("GET", "/v1/assets")).assets;
  await until("the asset of the later recording", async () => (await assets()).some(({ context }) => context === kept));
  const waiting = join(node.data, "data/recorded");
  await until("no file to wait for the library", async () => (await readdir(waiting)).length === 0);
  assert.equal((await assets()).length, 1);
  assert.deepEqual(await recordings(node, exported), []);
});

extended("a participant and tracks are recorded alone, until they leave", shared, async ({ room, later }) => {
  const { node } = shared;
  const ada = later(await speaker(node, room, "ada", LOW));
  const bob = later(await speaker(node, room, "bob", HIGH));
  const camera = (await ada.ask("publish", { source: "camera", simulcast: false })).sid;
  const client = egresses(node);
  const direct = new DirectFileOutput({ filepath: `${room}/{track_type}-of-{publisher_identity}`, output: s3() });
  const segments = new SegmentedFileOutput({
    filenamePrefix: `${room}/hls/part`,
    playlistName: "index.m3u8",
    livePlaylistName: "live.m3u8",
    segmentDuration: 2,
    output: s3(),
  });
  const images = new ImageOutput({ filenamePrefix: `${room}/still`, captureInterval: 1, output: s3() });

  const started = await Promise.all([
    client.startParticipantEgress(
      room,
      "ada",
      { file: file(`${room}/{publisher_identity}.mp4`), segments, images },
      { encodingOptions: SMALL },
    ),
    client.startTrackCompositeEgress(
      room,
      { file: file(`${room}/dubbed.mp4`, s3("lives")) },
      { audioTrackId: bob.microphone, videoTrackId: camera, encodingOptions: SMALL },
    ),
    client.startTrackEgress(room, direct, bob.microphone),
    client.startTrackEgress(room, direct, camera),
  ]);
  assert.equal(started[0].fileResults[0].filename, `${room}/ada.mp4`);
  for (const { egressId } of started) await recorded(node, egressId, 5);
  const { livePlaylistLocation } = started[0].segmentResults[0];
  const live = await listing(livePlaylistLocation, 2);
  assert.doesNotMatch(live.text, /ENDLIST/);
  const played = await joined(livePlaylistLocation, ["part_init_0.mp4", ...live.segments]);
  await Promise.all([ada.ask("leave"), bob.ask("leave")]);
  const results = await Promise.all(started.map(({ egressId }) => completed(node, egressId)));
  const [person, dubbed, audio, video] = await Promise.all(results.map(fileOf));

  assert.deepEqual(
    results.map(({ request }) => request.case),
    ["participant", "trackComposite", "track", "track"],
  );
  assert.deepEqual(
    [person.codecs, person.size, await heard(person.path)],
    [["h264", "aac"], "320x180", [[LOW], [LOW]]],
  );
  assert.deepEqual(
    [dubbed.location, await heard(dubbed.path)],
    [`s3://lives/calls/${room}/dubbed.mp4`, [[HIGH], [HIGH]]],
  );
  assert.ok((await contrastAtEnd(dubbed.path)) > 50, "the camera is shown, and not the speaker");
  assert.deepEqual(
    await recordings(node, "dubbed"),
    [],
    "a file in a folder is not listed under a name that does not find it",
  );
  assert.deepEqual(
    [audio.location, await heard(audio.path)],
    [`s3://archive/${room}/audio-of-bob.ogg`, [[HIGH], [HIGH]]],
  );
  assert.deepEqual(
    [video.location, video.container, video.codecs],
    [`s3://archive/${room}/video-of-ada.webm`, "matroska", ["vp8"]],
  );

  const [{ playlistLocation, segmentCount }] = results[0].segmentResults;
  const keys = (await store.names("archive")).filter((key) => key.startsWith(`${room}/`));
  for (const key of keys) await download(`s3://archive/${key}`);
  const hls = await inspect(await download(playlistLocation));
  assert.equal(playlistLocation, `s3://archive/${room}/hls/index.m3u8`);
  assert.ok(Math.abs(hls.seconds - person.seconds) < 0.2);
  assert.ok(segmentCount >= 3);
  assert.deepEqual((await inspect(played)).codecs, ["h264", "aac"]);
  assert.match((await listing(livePlaylistLocation, 3)).text, /ENDLIST/);
  assert.equal(keys.filter((key) => /hls\/part_\d{5}\.m4s$/.test(key)).length, Number(segmentCount));

  assert.equal(keys.filter((key) => key.endsWith(".jpeg")).length, Number(results[0].imageResults[0].imageCount));
  assert.equal((await inspect(await download(`s3://archive/${room}/still_00001.jpeg`))).size, "320x180");
});

extended(
  "a track is recorded and muted at the moment that its client knows its sid",
  shared,
  async ({ room, later }) => {
    const { node } = shared;
    const ada = later(await speaker(node, room, "ada", LOW));
    const { sid } = await ada.ask("publish", { source: "camera", simulcast: false });
    const [started, track] = await Promise.all([
      egresses(node).startTrackEgress(room, new DirectFileOutput({ filepath: room, output: s3() }), sid),
      rooms(node).mutePublishedTrack(room, "ada", sid, true),
    ]);
    assert.deepEqual([started.request.value.trackId, track.sid, track.muted], [sid, sid, true]);
  },
);

scenario("StartEgress records a room, a participant and a track, also as MP3", shared, async ({ room, later }) => {
  const { node } = shared;
  const ada = later(await speaker(node, room, "ada", LOW));
  later(await speaker(node, room, "bob", HIGH));
  const requests = {
    "room.mp3": [{ template: { audioOnly: true } }, "mp3", [LOW, HIGH]],
    "bob.mp4": [{ media: { audio: { routes: [{ participantIdentity: "bob" }] } } }, "aac", [HIGH]],
    "track.ogg": [
      { media: { audio: { routes: [{ trackId: ada.microphone }] } }, preset: "PASSTHROUGH" },
      "opus",
      [LOW],
    ],
  };

  await Promise.all(
    Object.entries(requests).map(async ([name, [source, codec, hertz]]) => {
      // Another program's file is in the way. Only a path without variables asks to replace it.
      await fetch(`${store.url}/archive/${room}/${name}`, { method: "PUT", body: "foreign" });
      const spares = name === "bob.mp4";
      const outputs = [{ file: { filepath: `${spares ? "{room_name}" : room}/${name}` } }];
      const request = StartEgressRequest.fromJson({
        roomName: room,
        outputs,
        storage: { s3: { bucket: "archive" } },
        ...source,
      });
      const { egressId } = await egresses(node).startEgress(request);
      await recorded(node, egressId, 3);
      await egresses(node).stopEgress(egressId);
      const info = await completed(node, egressId);
      assert.equal(info.details, spares ? "" : `the egress replaces the file ${room}/${name}`);
      const { location, codecs, path } = await fileOf(info);
      assert.deepEqual(
        [location, codecs, await heard(path)],
        [`s3://archive/${room}/${spares ? `bob-${egressId}.mp4` : name}`, [codec], [hertz, hertz]],
      );
    }),
  );
  assert.equal(await (await store.get(`s3://archive/${room}/bob.mp4`)).text(), "foreign");
});

extended("of two egresses to one fixed path, the later one's file stays", shared, async ({ room, later }) => {
  const { node } = shared;
  const ada = later(await speaker(node, room, "ada", LOW));
  const bob = later(await speaker(node, room, "bob", HIGH));
  const output = new DirectFileOutput({ filepath: `${room}/last.ogg`, output: s3() });
  const record = async (person, fragments) => {
    const { egressId } = await egresses(node).startTrackEgress(room, output, person.microphone);
    await recorded(node, egressId, fragments);
    await egresses(node).stopEgress(egressId);
    return egressId;
  };

  await record(ada, 5);
  const info = await completed(node, await record(bob, 2));
  assert.equal(info.details, `the egress replaces the file ${room}/last.ogg`);
  assert.deepEqual(await heard((await fileOf(info)).path), [[HIGH], [HIGH]]);
});

async function sparesForeignFiles(bucket, { room, later }) {
  const { node } = shared;
  later(await speaker(node, room, "ada", LOW));
  const foreign = [`${room}/index.m3u8`, `${room}/still_00000.jpeg`, `${room}/call.mp4`];
  for (const key of foreign) await fetch(`${store.url}/${bucket}/${key}`, { method: "PUT", body: "foreign" });

  const output = s3(bucket);
  const segments = new SegmentedFileOutput({
    filenamePrefix: "{room_name}/part",
    playlistName: "index.m3u8",
    segmentDuration: 2,
    output,
  });
  const images = new ImageOutput({ filenamePrefix: "{room_name}/still", captureInterval: 1, output });
  const outputs = { segments, images, file: file("{room_name}/call.mp4", output) };
  const client = egresses(node);
  const { egressId } = await client.startRoomCompositeEgress(room, outputs, { encodingOptions: SMALL });
  await recorded(node, egressId, 3);
  await client.stopEgress(egressId);

  const { segmentResults, imageResults, fileResults } = await completed(node, egressId);
  for (const key of foreign) assert.ok((await (await store.get(`s3://${bucket}/${key}`)).text()) === "foreign", key);
  assert.match(segmentResults[0].playlistName, /\/index-\d{17}\.m3u8$/);
  const playlist = await listing(segmentResults[0].playlistLocation, 1);
  assert.match(playlist.text, /ENDLIST/);
  const [, header] = /#EXT-X-MAP:URI="([^"]+)"/.exec(playlist.text);
  await inspect(await joined(segmentResults[0].playlistLocation, [header, ...playlist.segments]));
  await download(`s3://${bucket}/${imageResults[0].filenamePrefix}_00000.jpeg`);
  assert.equal((await fileOf({ fileResults })).location, `s3://${bucket}/${room}/call-${egressId}.mp4`);
}

scenario("an egress spares another program's files, though its keys may only write", shared, (context) =>
  sparesForeignFiles("drop-box", context),
);
scenario("an egress whose keys may only write spares files in a store that ignores conditions", shared, (context) =>
  sparesForeignFiles("unconditional", context),
);
extended("an egress spares another program's files", shared, (context) => sparesForeignFiles("archive", context));

extended("an egress keeps its paths if the look at them is repeated", shared, async ({ room, later }) => {
  const { node } = shared;
  later(await speaker(node, room, "ada", LOW));
  let writes = 0;
  store.failsWrite = (url) => url.includes(room) && ++writes === 2;

  const names = { filenamePrefix: "{room_name}/part", playlistName: "index.m3u8" };
  const segments = new SegmentedFileOutput({ ...names, segmentDuration: 2, output: s3("drop-box") });
  const client = egresses(node);
  const { egressId } = await client.startRoomCompositeEgress(room, { segments }, { encodingOptions: SMALL });
  await until("the look to be repeated", () => writes > 2);
  await recorded(node, egressId, 3);
  await client.stopEgress(egressId);

  const [{ playlistName, playlistLocation }] = (await completed(node, egressId)).segmentResults;
  assert.equal(playlistName, `${room}/index.m3u8`);
  assert.match((await listing(playlistLocation, 1)).segments[0], /^part_\d+\./);
});

scenario(
  "the token of a WHIP client starts an egress, and those that cannot start are counted",
  shared,
  async ({ room }) => {
    const { node } = shared;
    const offer = [
      "v=0",
      "o=- 1 1 IN IP4 127.0.0.1",
      "s=-",
      "t=0 0",
      "a=group:BUNDLE 0",
      "m=audio 9 UDP/TLS/RTP/SAVPF 96",
      "c=IN IP4 0.0.0.0",
      "a=mid:0",
      "a=sendonly",
      "a=rtcp-mux",
      "a=ice-ufrag:abcd",
      "a=ice-pwd:0123456789012345678901",
      "a=setup:actpass",
      `a=fingerprint:sha-256 ${Array(32).fill("AA").join(":")}`,
      "a=rtpmap:96 opus/48000/2",
      "",
    ].join("\r\n");
    const publish = async (name, tracks) => {
      const access = new AccessToken(KEY, SECRET, { identity: "encoder" });
      access.addGrant({ roomJoin: true, room: name });
      access.roomConfig = new RoomConfiguration({ egress: new RoomEgress({ tracks }) });
      const headers = { "content-type": "application/sdp", authorization: `Bearer ${await access.toJwt()}` };
      assert.equal((await fetch(`${node.http}/whip/${name}`, { method: "POST", headers, body: offer })).status, 201);
    };
    const refused = async () =>
      Number(/^stoa_egress_automatic_refused_total (\d+)/m.exec(await (await fetch(`${node.http}/metrics`)).text())[1]);
    const before = await refused();

    await publish(room, { filepath: "{room_name}/track" });
    const { request } = await until("an egress", async () => (await egresses(node).listEgress({ roomName: room }))[0]);
    assert.equal(request.case, "track");
    await rooms(node).deleteRoom(room);

    // The first cannot be read, and the path of the second is too long once its variables are filled in.
    await publish(`${room}-a`, { filepath: "../track" });
    await publish(`${room}-b`, { filepath: "{room_name}".repeat(200) });
    await until("two refusals", async () => (await refused()) === before + 2);
  },
);

extended("live playlists go on where the dead node has left them", shared, async ({ room, later }) => {
  const cluster = later(await Cluster.start(3, () => ({ sections: STORES })));
  await cluster.linked();
  const [first] = cluster.all;
  await rooms(first).createRoom({ name: room });
  const start = (livePlaylistName) => {
    const segments = new SegmentedFileOutput({
      playlistName: `${room}/all.m3u8`,
      livePlaylistName,
      segmentDuration: 1,
      output: s3(),
    });
    return egresses(first).startRoomCompositeEgress(room, { segments }, { audioOnly: true });
  };
  await assert.rejects(start("elsewhere/live.m3u8"), /live_playlist_name/);
  const {
    egressId,
    segmentResults: [{ playlistLocation, livePlaylistLocation }],
  } = await start("live.m3u8");

  await listing(playlistLocation, 3);
  const writer = await writerAmong(cluster.all);
  await writer.end("SIGKILL");
  const before = await listing(playlistLocation, 3);
  await until("the window to have left the first node's segments", async () => {
    return /DISCONTINUITY-SEQUENCE:1/.test((await listing(livePlaylistLocation, 5)).text);
  });
  const { text, segments } = await listing(playlistLocation, before.segments.length + 5);
  assert.ok(text.includes(before.text.slice(before.text.indexOf("#EXT-X-MAP"), before.text.lastIndexOf(".m4s"))), text);
  assert.match(segments[before.segments.length], /^all_\d{17}_00000\.m4s$/);
  const heirs = segments.slice(before.segments.length);
  const played = await readFile(await joined(playlistLocation, heirs));

  const heir = cluster.all.find((node) => node !== writer);
  await egresses(heir).stopEgress(egressId);
  assert.equal((await ended(heir, egressId)).status, EgressStatus.EGRESS_COMPLETE);
  const last = await listing(playlistLocation, 1);
  assert.match(last.text, /ENDLIST/);
  assert.deepEqual(
    heirs.filter((name) => !last.segments.includes(name)),
    [],
  );
  assert.ok(played.equals(await readFile(await joined(playlistLocation, heirs))), "a key keeps its media");
});

extended("a track that never comes is not found", shared, async ({ room, later }) => {
  const { node } = shared;
  later(await speaker(node, room, "ada", LOW));
  const direct = new DirectFileOutput({ filepath: room, output: s3() });
  await assert.rejects(egresses(node).startTrackEgress(room, direct, "TR_none"), { code: "not_found" });
});

extended(
  "a room records itself, its participants and its tracks, if CreateRoom or a token says so",
  shared,
  async ({ room, later }) => {
    const { node } = shared;
    const composite = {
      audioOnly: true,
      audioMixing: AudioMixing.DUAL_CHANNEL_ALTERNATE,
      fileOutputs: [file("{room_name}/all.ogg")],
    };
    const tracks = new AutoTrackEgress({ filepath: "{room_name}/track", output: s3() });
    await rooms(node).createRoom({ name: room, egress: new RoomEgress({ room: composite, tracks }) });
    const ada = later(await speaker(node, room, "ada", LOW));
    // The first track that the mixer hears is on the left.
    const [{ egressId: all }] = (await egresses(node).listEgress({ roomName: room })).filter(
      ({ request }) => request.case === "roomComposite",
    );
    await recorded(node, all, 1);
    const bob = later(await speaker(node, room, "bob", HIGH));

    const other = `${room}-by-token`;
    const participant = new AutoParticipantEgress({
      fileOutputs: [file("{room_name}/{publisher_identity}", {})],
      options: { case: "advanced", value: SMALL },
    });
    const roomConfig = new RoomConfiguration({ egress: new RoomEgress({ participant }) });
    later(await speaker(node, other, "eve", HIGH, (access) => Object.assign(access, { roomConfig })));

    const running = await until("four egresses", async () => {
      const all = (await egresses(node).listEgress({ active: true })).filter(({ roomName }) =>
        roomName.startsWith(room),
      );
      return all.length === 4 && all;
    });
    for (const { egressId } of running) await recorded(node, egressId, 2);
    for (const name of [room, other]) await rooms(node).deleteRoom(name);
    const found = {};
    for (const { egressId } of running) {
      const { location, path } = await fileOf(await completed(node, egressId));
      found[location] = await heard(path);
    }
    assert.deepEqual(found, {
      [`s3://archive/${room}/all.ogg`]: [[LOW], [HIGH]],
      [`s3://archive/${room}/track-${ada.microphone}.ogg`]: [[LOW], [LOW]],
      [`s3://archive/${room}/track-${bob.microphone}.ogg`]: [[HIGH], [HIGH]],
      [`s3://lives/calls/${other}/eve.mp4`]: [[HIGH], [HIGH]],
    });
  },
);

extended("a track of H.264 that changes its resolution is one file", shared, async ({ room, later }) => {
  const { node } = shared;
  const sizes = ["160x90", "320x180"];
  const coding = ["-c:v", "libx264", "-preset", "ultrafast", "-pix_fmt", "yuv420p", "-g", "10"];
  for (const size of sizes) {
    await run(
      "ffmpeg",
      ["-v", "error", "-f", "lavfi", "-i", `testsrc2=size=${size}:rate=10:duration=2`, ...coding, `${size}.ts`],
      { cwd: node.data },
    );
  }
  await writeFile(
    join(node.data, "turns.txt"),
    sizes
      .map((size) => `file ${size}.ts\n`)
      .join("")
      .repeat(30),
  );
  await run("ffmpeg", ["-v", "error", "-f", "concat", "-i", "turns.txt", "-c", "copy", "turns.ts"], { cwd: node.data });
  const ingress = await new IngressClient(node.http, KEY, SECRET).createIngress(IngressInput.RTMP_INPUT, {
    roomName: room,
    participantIdentity: "show",
  });
  later(passOn(join(node.data, "turns.ts"), `${ingress.url}/${ingress.streamKey}`));
  const { sid } = await until("the track", async () => (await rooms(node).listParticipants(room))[0]?.tracks[0]);

  const { egressId } = await egresses(node).startTrackEgress(
    room,
    new DirectFileOutput({ filepath: room, output: s3() }),
    sid,
  );
  await until("three pieces", async () => (await recordings(node, egressId)).length >= 3);
  await egresses(node).stopEgress(egressId);
  const { path } = await fileOf(await completed(node, egressId));
  const { stdout } = await run("ffprobe", ["-v", "error", "-show_entries", "frame=width", "-of", "json", path]);
  assert.deepEqual(new Set(JSON.parse(stdout).frames.map(({ width }) => width)), new Set([160, 320]));
});

extended("a participant who comes back does not replace their earlier file", shared, async ({ room, later }) => {
  const { node } = shared;
  const participant = new AutoParticipantEgress({
    fileOutputs: [file("{room_name}/{publisher_identity}")],
    options: { case: "advanced", value: SMALL },
  });
  await rooms(node).createRoom({ name: room, egress: new RoomEgress({ participant }) });
  const names = [];
  for (const hertz of [LOW, HIGH]) {
    const ada = later(await speaker(node, room, "ada", hertz));
    const { egressId } = await until(
      "an egress",
      async () => (await egresses(node).listEgress({ roomName: room, active: true }))[0],
    );
    await recorded(node, egressId, 1);
    await ada.ask("leave");
    names.push((await completed(node, egressId)).fileResults[0].filename);
  }
  assert.equal(names[0], `${room}/ada.mp4`);
  assert.match(names[1], /\/ada-\d{17}\.mp4$/);
});

scenario("an egress fails if its bucket refuses the file, and its recording is kept", shared, async ({ room }) => {
  const { node } = shared;
  await rooms(node).createRoom({ name: room });
  const start = (bucket) =>
    egresses(node).startRoomCompositeEgress(room, { file: file("a.ogg", s3(bucket)) }, { audioOnly: true });
  await assert.rejects(start("elsewhere"), /s3\.bucket is neither/);

  const { egressId } = await start("never-made");
  await recorded(node, egressId, 1);
  await egresses(node).stopEgress(egressId);
  const { status, error } = await ended(node, egressId);
  assert.equal(status, EgressStatus.EGRESS_FAILED);
  assert.match(error, /bucket does not exist/);
  const kept = await until("the piece to be an ordinary recording", async () => {
    const info = await ended(node, egressId);
    return info.fileResults[0].location.startsWith("s3://lives/") && info;
  });
  assert.deepEqual((await fileOf(kept)).codecs, ["opus"]);
});

extended(
  "without a bucket the files are among the recordings, and private webhooks are refused",
  shared,
  async ({ room, later }) => {
    const limited = "the secret of a key that may not record anything";
    const config = '[key_grants]\nmeetings = ["roomCreate"]\n';
    const node = await StoaNode.start({ config, env: { STOA_KEYS: `${KEY}: ${SECRET}\nmeetings: ${limited}` } });
    later({ close: () => node.stop() });
    const automatic = { name: room, egress: new RoomEgress({ tracks: {} }) };
    await assert.rejects(new RoomServiceClient(node.http, "meetings", limited).createRoom(automatic), /roomRecord/);
    const odd = {
      name: room,
      egress: new RoomEgress({ room: { options: { case: "advanced", value: { width: 333 } } } }),
    };
    await assert.rejects(rooms(node).createRoom(odd), /width and height/);
    const hooks = await Webhooks.listen();
    later({ close: async () => hooks.close() });
    const ada = later(await speaker(node, room, "ada", LOW));
    const camera = (await ada.ask("publish", { source: "camera", simulcast: false, codec: "H264" })).sid;
    const client = egresses(node);
    const start = (path, options) => client.startRoomCompositeEgress(room, { file: file(path, {}) }, options);
    await assert.rejects(
      start("a.ogg", { audioOnly: true, webhooks: [new WebhookConfig({ url: hooks.url })] }),
      /webhooks\[0\]\.url leads/,
    );

    const started = {
      "talks_a.ogg": [await start("talks/a.ogg", { audioOnly: true }), "opus"],
      "mute.mp4": [await start("mute.mp4", { videoOnly: true, encodingOptions: SMALL }), "h264"],
      "camera.mp4": [await client.startTrackEgress(room, new DirectFileOutput({ filepath: "camera" }), camera), "h264"],
    };
    const headers = { authorization: `Bearer ${await token({ roomRecord: true }, { identity: "backend" })}` };
    for (const [name, [{ egressId }, codec]] of Object.entries(started)) {
      await recorded(node, egressId, 2);
      await client.stopEgress(egressId);
      const [{ filename, location }] = (await completed(node, egressId)).fileResults;
      assert.equal(filename, name);
      const answer = await fetch(new URL(location, node.http), { headers });
      await writeFile(join(node.data, name), Buffer.from(await answer.arrayBuffer()));
      assert.deepEqual((await inspect(join(node.data, name))).codecs, [codec]);
    }
    assert.deepEqual(await recordings(node, ""), Object.keys(started).sort());
  },
);

scenario(
  "the file is one also if the recording node dies, and the result names the gap",
  shared,
  async ({ room, later }) => {
    const hooks = await Webhooks.listen();
    later({ close: async () => hooks.close() });
    const cluster = later(await Cluster.start(3, () => ({ sections: `${STORES}private_networks = true\n` })));
    await cluster.linked();
    const [first] = cluster.all;
    await rooms(first).createRoom({ name: room });
    const options = { audioOnly: true, webhooks: [new WebhookConfig({ url: hooks.url })] };
    const { egressId } = await egresses(first).startRoomCompositeEgress(room, { file: file(`${room}.ogg`) }, options);

    const writer = await writerAmong(cluster.all);
    await recorded(writer, egressId, 5);
    await writer.end("SIGKILL");
    const heir = await writerAmong(cluster.all.filter((node) => node !== writer));
    await recorded(heir, egressId, 3);
    await egresses(heir).stopEgress(egressId);

    const { egressInfo } = await until("the egress's own webhook", () => hooks.of("egress_ended")[0]);
    assert.deepEqual(
      [egressInfo.status, egressInfo.error],
      [EgressStatus.EGRESS_COMPLETE, "a part of the recording is missing"],
    );
    assert.match(egressInfo.details, /stopped while recording/);
    assert.ok((await fileOf(egressInfo)).seconds >= 6);
  },
);
