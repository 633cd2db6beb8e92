// Quirks of encoders: missing headers, tracks that never come, clocks that disagree.

import { strict as assert } from "node:assert";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { KEY, OPEN_STREAMS } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { token } from "../../harness/token.mjs";
import { until } from "../../harness/wait.mjs";
import { Webhooks } from "../../harness/webhook.mjs";
import { faults, passOn, probe, push } from "./kit/stream.mjs";

const shared = stage({
  node: async (shared) => {
    shared.webhooks = await Webhooks.listen();
    return { config: `[webhook]\nurls = ["${shared.webhooks.url}"]\napi_key = "${KEY}"`, env: OPEN_STREAMS };
  },
});

async function ask(method, path, body) {
  const headers = { authorization: `Bearer ${await token({ roomRecord: true })}` };
  // Without a type, as `curl -d` sends it.
  return fetch(`${shared.node.http}/v1${path}`, { method, headers, body: body && new Blob([JSON.stringify(body)]) });
}

const rtmp = (room) => `rtmp://127.0.0.1:${shared.node.base + 11}/live/${room}`;

async function recorded(room) {
  const { recordings } = await (await ask("GET", `/recordings?prefix=${room}`)).json();
  return recordings.map(({ name }) => name);
}

/** A file of a stream in a format, and an encoder that passes it on as it is. */
async function copied(later, format, url, more) {
  const folder = await mkdtemp(join(tmpdir(), "stoa-copied-"));
  later({ close: () => rm(folder, { recursive: true, force: true }) });
  const file = join(folder, `film.${format}`);
  await push(file, { format: format === "ts" ? "mpegts" : format, seconds: 8, pace: [], more }).text();
  return later(passOn(file, url));
}

extended("a transport stream whose audio is described with its first frame is recorded whole", shared, async ({ room, later }) => {
  assert.equal((await ask("PUT", `/streams/${room}/recording`, {})).status, 201);
  const encoder = await copied(later, "ts", rtmp(room));
  assert.equal(await encoder.ended, 0, encoder.log.join("\n"));
  assert.equal((await ask("DELETE", `/streams/${room}/recording`)).status, 204);
  const names = await recorded(room);
  assert.equal(names.length, 1, `${names}`);
  const authorization = `Authorization: Bearer ${await token({ roomRecord: true })}\r\n`;
  const seen = await probe(`${shared.node.http}/v1/recordings/${names[0]}`, 60, ["-headers", authorization]);
  assert.deepEqual(seen.streams.map((one) => one.codec_name), ["h264", "aac"]);
  assert.deepEqual([faults(seen.video, 0.1), faults(seen.audio, 0.05)], [[], []]);
  assert.ok(seen.video.length >= 199, `${seen.video.length} of 200 frames`);
});

scenario("a recording that is asked for again with another body goes on like that", shared, async ({ room, later }) => {
  assert.equal((await ask("PUT", `/streams/${room}/recording`, {})).status, 201);
  later(push(rtmp(room)));
  await until("the stream to be there", async () => (await fetch(`${shared.node.http}/live/${room}.m3u8`)).ok);
  assert.equal((await ask("PUT", `/streams/${room}/recording`, { audioOnly: true })).status, 200);
  await until("the first file to be finished", async () => (await recorded(room)).length === 1);
  assert.equal((await ask("PUT", `/streams/${room}/recording`)).status, 200);
  assert.equal((await ask("DELETE", `/streams/${room}/recording`)).status, 204);
  assert.deepEqual((await recorded(room)).map((name) => name.split(".").at(-1)).sort(), ["m4a", "mp4"]);
});

scenario("video goes on without unplayable audio, and the listing and one webhook say why", shared, async ({ room, later }) => {
  await copied(later, "flv", rtmp(room), ["-c:a", "adpcm_swf", "-ar", "44100"]);
  await until("the stream to be there", async () => (await fetch(`${shared.node.http}/live/${room}.m3u8`)).ok);
  const seen = await probe(`${shared.node.http}/live/${room}.flv`, 2);
  assert.deepEqual(seen.streams.map((one) => one.codec_name), ["h264"]);
  const { lives } = await (await ask("GET", "/streams")).json();
  assert.match(lives.find(({ stream }) => stream === room).faults.join(), /audio codec 0x1 is not supported/);
  await until("the public receiver to accept the webhook", () => shared.webhooks.of("stream_fault").length > 0);
  const reported = shared.webhooks.raw.flatMap(({ body }) => JSON.parse(body).fault ?? []);
  assert.deepEqual(reported.map(({ stream, stage }) => [stream, stage]), [[room, "input"]]);
  assert.match(reported[0].reason, /audio codec 0x1 is not supported/);
  await until("it to be counted", async () => (await shared.node.counted("stoa_webhooks_total", "result", "sent")) === shared.webhooks.raw.length);
});
