// The installed packages for arm64 under QEMU's emulation of user space, with this machine's browsers and FFmpeg as
// clients. That emulation has neither seccomp nor Landlock; what needs them is in kernel.test.mjs.

import { strict as assert } from "node:assert";

import { goLive } from "../e2e/live/kit/egress.mjs";
import { decode, isLive, push } from "../e2e/live/kit/stream.mjs";
import { Chatter, enroll, privately } from "../harness/chat.mjs";
import { run } from "../harness/library.mjs";
import { OPEN_STREAMS } from "../harness/node.mjs";
import { output } from "../harness/package.mjs";
import { scenario, stage } from "../harness/scenario.mjs";
import { emulated, installedServer } from "./server.mjs";

/** The node is told of the largest pages that arm64 has, and its memory is mapped by them. */
const LARGE_PAGES = { QEMU_PAGESIZE: "65536" };

const shared = stage({
  chromium: true,
  node: async (shared) => {
    shared.root = await installedServer();
    const env = { ...OPEN_STREAMS, ...LARGE_PAGES, MIXER_SANDBOX: "optional" };
    return { program: await emulated(shared.root, "stoa"), env };
  },
});

scenario("with pages of 64 KiB, a message reaches its recipient and outlives a crash", shared, async ({ later }) => {
  const { node, root } = shared;
  const env = { ...process.env, ...node.env };
  assert.equal(await output(await emulated(root, "getconf"), ["PAGESIZE"], { env }), "65536");

  await enroll(node, ["ana", "ben"]);
  const conversation = privately("ana", "ben");
  const ana = later(await Chatter.connect(node, "ana"));
  const ben = later(await Chatter.connect(node, "ben", { encoding: "pb" }));
  await ana.send("ben", "Grüße, 你好");
  await ben.has(conversation, 1);
  assert.deepEqual(ben.said(conversation), ["Grüße, 你好"]);

  await node.killAndStartAgain();
  const returned = later(await Chatter.connect(node, "ben"));
  await returned.pull(conversation);
  assert.deepEqual(returned.said(conversation), ["Grüße, 你好"]);
});

scenario("two browsers see and hear each other", shared, async ({ room, later }) => {
  const publish = ["camera", "microphone"];
  const ana = later(await shared.chromium.join(shared.node, room, "ana", { publish }));
  const ben = later(await shared.chromium.join(shared.node, room, "ben", { publish }));

  await ana.sees("ben");
  await ana.hears("ben");
  await ben.sees("ana");
  await ben.hears("ana");
});

scenario("a stream that comes by RTMP plays as FLV and as HLS", shared, async ({ room, later }) => {
  const { node } = shared;
  later(push(`rtmp://127.0.0.1:${node.base + 11}/live/${room}`, { size: "320x180" }));
  await isLive(node, room);

  // The two seconds count from the first picture, because the sound may begin before it.
  const twoSeconds = ["-an", "-vf", "setpts=PTS-STARTPTS", "-t", "2", "-f", "null", "-"];
  for (const ending of ["flv", "m3u8"]) {
    const { stderr } = await run("ffmpeg", ["-i", `${node.http}/live/${room}.${ending}`, ...twoSeconds]);
    assert.match(stderr, /Video: h264/);
    assert.match(stderr, /frame= +50 .* Lsize=/);
  }
});

scenario("the mixer makes a stream of a room", shared, async ({ room, later }) => {
  later(await shared.chromium.join(shared.node, room, "ana", { publish: ["microphone"] }));
  const { playback } = await goLive(shared.node, room, { video: { width: 320, height: 180 } });

  const { codec, pictures, log } = await decode("ffmpeg", playback.flv, 2);
  assert.ok(codec === "h264" && pictures > 0, log);
});
