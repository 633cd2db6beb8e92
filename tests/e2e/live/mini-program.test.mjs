// The pages of examples/mini-program against real nodes, with ffmpeg as `<live-pusher>` and `<live-player>`.

import { strict as assert } from "node:assert";
import { join } from "node:path";

import { RoomServiceClient } from "livekit-server-sdk";

import { Cluster } from "../../harness/cluster.mjs";
import { KEY, ROOT, SECRET } from "../../harness/node.mjs";
import { EXAMPLE, openPage, STREAM_KEYS, startBackEnd } from "../../harness/phones/mini-program.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { grows, rests, until, within } from "../../harness/wait.mjs";
import { LivePlayer } from "./kit/live-player.mjs";
import { push, Tool } from "./kit/stream.mjs";

const BOTH = ["camera", "microphone"];
const SMALL = { size: "320x180", fps: 15 };

const shared = stage({
  chromium: true,
  node: { config: `[live]\npush.keys = ["${STREAM_KEYS.PUSH_KEY}"]\nplay.keys = ["${STREAM_KEYS.PLAY_KEY}"]\n` },
});

const rooms = (node = shared.node) => new RoomServiceClient(node.http, KEY, SECRET);

/** Starts the example's back end, and returns a function that opens a page on a new phone. */
async function miniProgram(later, node = shared.node) {
  const { url } = later(await startBackEnd(node));
  return async (name, query, route) => later(await openPage(name, query, { folder: node.data, backEnd: url, route }));
}

const pushUrlOf = (page) =>
  until("the push address", () => page.data.pushUrls[0] ?? assert.fail(`the page shows ${JSON.stringify(page.data)}`));

/** The address of somebody's stream once it has all their tracks: each new track changes it. */
const playUrlOf = (page, test = () => true) =>
  until("a stream with video and audio", () => {
    const streams = page.call?.session?.participants.flatMap((other) => other.streams) ?? [];
    const whole = streams.find((stream) => stream.video !== "absent" && stream.audio !== "absent" && test(stream));
    return page.data.tiles.find((tile) => tile.url === whole?.url)?.url;
  });

async function assertRefused(tool) {
  await within("a refusal", tool.ended);
  assert.match(tool.log.join("\n"), /address has ended/);
}

scenario("a mini program and a browser see and hear each other, until a removal", shared, async ({ room, later }) => {
  const ana = later(await shared.chromium.join(shared.node, room, "ana", { publish: BOTH }));
  const open = await miniProgram(later);
  const mei = await open("call", { user: "mei", room });

  const pushUrl = await pushUrlOf(mei);
  const pusher = later(push(pushUrl, SMALL));
  await ana.sees("mei");
  await ana.hears("mei");
  await ana.event("activeSpeakersChanged", ({ identities }) => identities.includes("mei"));
  assert.equal(await ana.run(() => window.room.remoteParticipants.get("mei").kind), 0, "an ordinary participant");

  const playUrl = await playUrlOf(mei);
  const player = later(new LivePlayer(playUrl));
  await player.seesAndHears();
  assert.deepEqual(player.codecs, ["aac", "h264"], "the browser sends VP8 and Opus");

  await rooms().removeParticipant(room, "mei");
  await within("both connections to end", Promise.all([pusher.ended, player.ended]));
  await until("the page to say so", () => mei.data.notice === "A host has removed you.");
  assert.deepEqual([...mei.data.pushUrls, ...mei.data.tiles], []);
  await assertRefused(later(push(pushUrl, SMALL)));
  await assertRefused(later(new LivePlayer(playUrl)));
});

scenario("the live room's viewer plays its host's stream, and both chat", shared, async ({ room, later }) => {
  const open = await miniProgram(later);
  const host = await open("live", { user: "mei", room, role: "host" });
  const viewer = await open("live", { user: "li", room, role: "viewer" });
  await until("both to be in the chat", () => {
    for (const { data } of [host, viewer]) assert.deepEqual([data.audience, data.notice], [2, ""]);
    return true;
  });

  later(push(host.data.mediaUrl, SMALL));
  await until("the stream", async () => (await fetch(viewer.data.mediaUrl, { method: "HEAD" })).ok);
  await later(new LivePlayer(viewer.data.mediaUrl)).seesAndHears();

  viewer.setData({ draft: " 你好 " });
  await viewer.send();
  const { sender, text } = await until("the line", () => host.data.lines[0]);
  assert.deepEqual([sender, text, viewer.data.draft], ["li", "你好", ""]);

  host.onPusherState({ detail: { code: -1307 } });
  viewer.onPlayerState({ detail: { code: -2301 }, currentTarget: { id: "player" } });
  assert.deepEqual(
    [...host.calls, ...viewer.calls],
    ["stop the pusher", "start the pusher", "stop player", "play player"],
  );
});

// `npm run check` in web/ checks the same files in every run, beside the chat client.
extended("the example's own configuration checks it against WeChat's typings", shared, async () => {
  const packages = join(ROOT, "web/node_modules");
  const tsc = new Tool(process.execPath, [
    join(packages, "@typescript/native/bin/tsc"),
    "-p",
    EXAMPLE,
    "--typeRoots",
    packages,
  ]);
  assert.deepEqual([await tsc.text(), await tsc.ended], ["", 0]);
});

extended(
  "a host's mute stops a pusher that goes on, and a new pusher is the same track",
  shared,
  async ({ room, later }) => {
    const ana = later(await shared.chromium.join(shared.node, room, "ana"));
    const mei = await (await miniProgram(later))("call", { user: "mei", room });
    const pusher = later(push(await pushUrlOf(mei), SMALL));
    await ana.sees("mei");
    await ana.hears("mei");
    const { camera, microphone } = (await ana.received()).mei;

    for (const { sid } of [camera, microphone]) await rooms().mutePublishedTrack(room, "mei", sid, true);
    await until("the page to show both mutes", () => mei.data.microphone.muted && mei.data.camera.muted);
    await rests("what the browser gets", async () => {
      const { camera, microphone } = (await ana.received()).mei;
      return camera.decoded + microphone.packets;
    });
    await mei.toggleMicrophone();
    await mei.toggleCamera();
    await ana.sees("mei");
    await ana.hears("mei");

    // As when a phone changes its network: the old connection stays open, and says nothing.
    pusher.child.kill("SIGSTOP");
    later(push(await pushUrlOf(mei), { size: "180x320", fps: 15 }));
    await until("the new pusher's picture", async () => (await ana.received()).mei.camera.height === 320);
    await ana.sees("mei");
    await ana.hears("mei");
    assert.equal((await ana.received()).mei.camera.sid, camera.sid);
    assert.deepEqual(await ana.events("participantDisconnected"), []);
  },
);

extended(
  "a player that began without video gets a new address when the camera is on",
  shared,
  async ({ room, later }) => {
    const ana = later(await shared.chromium.join(shared.node, room, "ana", { publish: BOTH }));
    const mei = await (await miniProgram(later))("call", { user: "mei", room });
    const first = await playUrlOf(mei);
    await ana.run(() => window.room.localParticipant.setCameraEnabled(false).then(() => {}));
    await until("the label", () => mei.data.tiles[0].label !== "ana");
    const probe = later(
      new Tool("ffmpeg", ["-analyzeduration", "1", "-i", first, "-frames:a", "3", "-f", "null", "-"]),
    );
    assert.equal(await probe.ended, 0);

    await ana.publish("camera");
    await until("another address", () => mei.data.tiles[0].url !== first);
    await later(new LivePlayer(await playUrlOf(mei))).seesAndHears();
  },
);

extended(
  "a player gets silence from a muted browser, and a new address for its screen",
  shared,
  async ({ room, later }) => {
    const ana = later(await shared.chromium.join(shared.node, room, "ana", { publish: BOTH }));
    const mei = await (await miniProgram(later))("call", { user: "mei", room });
    const player = later(new LivePlayer(await playUrlOf(mei)));
    await player.seesAndHears();

    await ana.run(() => window.room.localParticipant.setMicrophoneEnabled(false).then(() => {}));
    await until("the label", () => mei.data.tiles[0].label === "ana · muted");
    await grows("the silence", () => player.sounds.filter(({ isLoud }) => !isLoud).length, 50);
    await ana.publish("microphone");
    await player.seesAndHears();

    await ana.run(async () => {
      const [track] = (await navigator.mediaDevices.getUserMedia({ video: true })).getTracks();
      await window.room.localParticipant.publishTrack(track, { source: "screen_share", videoCodec: "vp9" });
    });
    const screen = await until("a second tile", () => mei.data.tiles[1]);
    const probe = later(
      new Tool("ffmpeg", ["-analyzeduration", "500000", "-i", screen.url, "-frames:v", "3", "-f", "null", "-"]),
    );
    assert.equal(await probe.ended, 0);
    assert.match(probe.log.join("\n"), /Video: h264/);

    await ana.run(() => window.room.localParticipant.setTrackSubscriptionPermissions(false, []));
    await within("the player of a browser that allows no subscribers to end", player.ended);
  },
);

extended("two mini programs talk through any nodes, and go on when one is killed", shared, async ({ room, later }) => {
  const cluster = later(await Cluster.start(3));
  await cluster.linked();
  const [first, second, third] = cluster.all;
  const at = (node, url) => url.replace(/:\d+\//, `:${node.base + 11}/`);
  const open = await miniProgram(later, first);

  // A balancer sends mei's first join to the third node, and all else to the second.
  const joins = [third];
  const balance = (url) => url.replace(first.http, ((url.endsWith("/rtmp-sessions") && joins.pop()) || second).http);
  const mei = await open("call", { user: "mei", room }, balance);
  const li = await open("call", { user: "li", room });
  later(push(at(second, await pushUrlOf(li)), SMALL));

  const talk = async (formerUrl) => {
    later(push(at(first, await pushUrlOf(mei)), SMALL));
    await later(new LivePlayer(at(second, await playUrlOf(mei)))).seesAndHears();
    const url = await playUrlOf(li, (stream) => stream.url !== formerUrl);
    return [url, later(new LivePlayer(url))];
  };
  const [formerUrl, player] = await talk();
  await player.seesAndHears();
  const formerPushUrl = await pushUrlOf(mei);
  await mei.toggleMicrophone();

  await third.end("SIGKILL");
  await until("mei to join again", async () => (await pushUrlOf(mei)) !== formerPushUrl);
  assert.ok(mei.data.microphone.muted, "joining again opens no microphone");
  await mei.toggleMicrophone();
  await (await talk(formerUrl))[1].seesAndHears();
});
