// Live streams without a room: encoders push, players play, and the URLs are checked at every endpoint.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";

import { OPEN_STREAMS, StoaNode } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { decode, faults, newFfmpeg, play, playByGstreamer, probe, push } from "./kit/stream.mjs";
import { until } from "../../harness/wait.mjs";

const PUSH_KEY = "a-key-for-encoders";
const PLAY_KEY = "a-key-for-viewers";
const config = `[live.push]\nkeys = ["${PUSH_KEY}"]\n[live.play]\nkeys = ["${PLAY_KEY}"]\n`;
const shared = stage({ node: { config } });

/** A query that is good for a stream for an hour. */
function signed(stream, { key = PLAY_KEY, ahead = 3600 } = {}) {
  const time = Math.floor(Date.now() / 1000 + ahead).toString(16).toUpperCase();
  const secret = createHash("md5").update(key + stream + time).digest("hex");
  return `txSecret=${secret}&txTime=${time}`;
}

const rtmp = (stream, query = signed(stream)) => `rtmp://127.0.0.1:${shared.node.base + 11}/live/${stream}?${query}`;
const pushUrl = (stream) => rtmp(stream, signed(stream, { key: PUSH_KEY }));
const http = (stream, ending, query = signed(stream)) => `${shared.node.http}/live/${stream}.${ending}?${query}`;

/** Waits until a stream can be played. */
async function live(stream) {
  await until(`${stream} to be live`, async () => {
    const answer = await fetch(http(stream, "flv"));
    await answer.body.cancel();
    return answer.ok;
  });
}

scenario("what an encoder pushes is played by RTMP, HTTP-FLV and HLS without a fault in time", shared, async ({ room, later }) => {
  later(push(pushUrl(room)));
  await live(room);
  for (const url of [rtmp(room), http(room, "flv"), http(room, "m3u8")]) {
    const seen = await probe(url, 6);
    assert.deepEqual(seen.streams.map((stream) => stream.codec_name).sort(), ["aac", "h264"], url);
    assert.equal(seen.streams.find((stream) => stream.codec_type === "video").width, 640, url);
    assert.ok(seen.video.length > 100, `${url}: ${seen.video.length} pictures`);
    assert.ok(seen.video[0].flags.startsWith("K"), `${url} begins with a key frame`);
    assert.deepEqual(faults(seen.video, 0.06), [], url);
    assert.deepEqual(faults(seen.audio, 0.05), [], url);
    assert.deepEqual(seen.log, [], url);
  }
});

extended("mpv plays a stream by every protocol and has nothing to complain of", shared, async ({ room, later }) => {
  later(push(pushUrl(room)));
  await live(room);
  const urls = [rtmp(room), http(room, "flv"), http(room, "m3u8")];
  for (const [way, seen] of (await Promise.all(urls.map((url) => play(url, 5)))).entries()) {
    assert.ok(seen.seconds > 4, `${urls[way]}: ${seen.seconds} s`);
    assert.deepEqual([seen.code, seen.log], [0, []], urls[way]);
  }
});

extended("GStreamer reads a stream by HTTP-FLV and HLS", shared, async ({ room, later }) => {
  later(push(pushUrl(room)));
  await live(room);
  for (const url of [http(room, "flv"), http(room, "m3u8")]) {
    const { times, complaints } = await playByGstreamer(url, 75);
    assert.deepEqual([Object.keys(times).sort(), complaints], [["audio/mpeg", "video/x-h264"], []], url);
    for (const [kind, seen] of Object.entries(times)) assert.ok(seen.every((time, n) => n === 0 || time >= seen[n - 1]), `${kind} goes back: ${url}`);
  }
});

/** How encoders make what only Enhanced RTMP has a name for. */
const ENHANCED = {
  hevc: ["-c:v", "libx265", "-preset", "ultrafast", "-tune", "zerolatency", "-x265-params", "log-level=error"],
  av1: ["-c:v", "libaom-av1", "-usage", "realtime", "-cpu-used", "8"],
};

for (const [codec, coder] of Object.entries(ENHANCED)) {
  (codec === "hevc" ? scenario : extended)(`${codec} that an encoder not made by us sends by Enhanced RTMP is played by RTMP and HTTP-FLV`, shared, async ({ room, later }) => {
    const program = newFfmpeg();
    later(push(pushUrl(room), { program, coder, size: "160x90", fps: 15 }));
    await live(room);
    for (const url of [rtmp(room), http(room, "flv")]) {
      const seen = await decode(program, url, 3);
      assert.deepEqual([seen.codec, seen.pictures > 30], [codec, true], `${url}\n${seen.log}`);
    }
  });
}

scenario("a URL without a good signature is refused at every endpoint", shared, async ({ room, later }) => {
  later(push(pushUrl(room)));
  await live(room);
  const bad = { unsigned: "", forged: signed(room, { key: "guess" }), expired: signed(room, { ahead: -10 }), stolen: signed("other") };
  for (const [why, query] of Object.entries(bad)) {
    for (const ending of ["flv", "m3u8"]) {
      const answer = await fetch(http(room, ending, query));
      assert.equal(answer.status, 403, `${why} ${ending}`);
      assert.equal(answer.headers.get("cache-control"), "no-store");
      const problem = await answer.json();
      assert.equal(problem.name, "StreamDenied");
      assert.match(problem.request_id, /^rq_/);
    }
    assert.notEqual((await probe(rtmp(room, query), 1)).code, 0, `${why} play by RTMP`);
    const intruder = later(push(rtmp(`${room}-${why}`, query), { seconds: 5 }));
    assert.notEqual(await intruder.ended, 0, `${why} push`);
  }
});

/** What a program that sends one picture offers. */
const OFFER = [
  ...["v=0", "o=- 1 1 IN IP4 127.0.0.1", "s=-", "t=0 0", "m=video 9 UDP/TLS/RTP/SAVPF 96", "c=IN IP4 0.0.0.0", "a=ice-ufrag:abcd"],
  ...["a=ice-pwd:0123456789012345678901", "a=fingerprint:sha-256 AA", "a=setup:actpass", "a=mid:0", "a=sendonly", "a=rtpmap:96 VP8/90000", ""],
].join("\r\n");

scenario("an address behind a proxy that is denied is refused at every HTTP endpoint, and caches keep nothing for it", shared, async ({ room, later }) => {
  const denied = `addresses_denied = ["192.0.2.0/24", "2001:db8::/32"]\n`;
  const config = `behind_proxy = true\n[live.push]\n${denied}[live.play]\n${denied}`;
  const node = later(await StoaNode.start({ config, env: OPEN_STREAMS }));
  node.close = () => node.stop();
  later(push(`rtmp://127.0.0.1:${node.base + 11}/live/${room}`));
  const ask = async (path, from, post) => {
    const headers = { "x-forwarded-for": `203.0.113.1, ${from}`, ...post?.headers };
    const answer = await fetch(`${node.http}${path}`, { ...post, headers });
    await answer.body?.cancel();
    return answer;
  };
  const sdp = (body) => ({ method: "POST", headers: { "content-type": "application/sdp" }, body });
  const doors = {
    [`/live/${room}.flv`]: undefined,
    [`/live/${room}.m3u8`]: undefined,
    [`/live/${room}/index.m3u8`]: undefined,
    [`/live/${room}/recorded/index.m3u8`]: undefined,
    [`/whep/live/${room}`]: sdp(OFFER.replace("sendonly", "recvonly")),
    [`/whip/live/${room}-2`]: sdp(OFFER),
    [`/v1/streams/${room}/pass`]: { method: "POST", headers: { "content-type": "application/json" }, body: '{"name":"eve"}' },
  };
  await until("the stream to be there", async () => (await ask(`/live/${room}.m3u8`, "198.51.100.7")).ok);
  for (const [door, post] of Object.entries(doors)) {
    for (const from of ["192.0.2.7", "2001:db8::7"]) assert.equal((await ask(door, from, post)).status, 403, `${from} at ${door}`);
    assert.notEqual((await ask(door, "198.51.100.7", post)).status, 403, door);
  }
  const playlist = await ask(`/live/${room}.m3u8`, "198.51.100.7");
  assert.match(playlist.headers.get("cache-control"), /^private/);
});

scenario("a second encoder does not take a stream away from the first", shared, async ({ room, later }) => {
  const first = later(push(pushUrl(room)));
  await live(room);
  assert.notEqual(await later(push(pushUrl(room), { seconds: 5 })).ended, 0);
  assert.equal(first.child.exitCode, null);
  assert.equal((await probe(http(room, "flv"), 1)).code, 0);
});

scenario("viewers stay when an encoder dies and comes back", shared, async ({ room, later }) => {
  const encoder = () => later(push(pushUrl(room), { size: "160x90" }));
  const first = encoder();
  await live(room);
  const watching = probe(http(room, "flv"), 8);
  await first.close("SIGKILL");
  encoder();
  const seen = await watching;
  assert.equal(seen.code, 0);
  assert.deepEqual(faults(seen.video, 5), []);
  assert.ok(Number(seen.video.at(-1).dts_time) - Number(seen.video[0].dts_time) > 7);
});

scenario("who comes to a stream that has ended is told so", shared, async ({ room, later }) => {
  const encoder = later(push(pushUrl(room)));
  await live(room);
  await encoder.close("SIGINT");
  await until("the live to be over", async () => (await fetch(http(room, "flv"))).status === 410);
});
