// A backup encoder, a slate and reruns keep a stream on air.

import { strict as assert } from "node:assert";

import { RoomServiceClient } from "livekit-server-sdk";

import { EAGER, film, LibraryClient } from "../../harness/library.mjs";
import { KEY, OPEN_STREAMS, SECRET } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until, WITHIN_MS } from "../../harness/wait.mjs";
import { Webhooks } from "../../harness/webhook.mjs";
import { ask } from "./kit/platform.mjs";
import { isLive, newFfmpeg, probe } from "./kit/stream.mjs";
import { backEnd, Encoder, greenStill, Screen, videoOf } from "./kit/switching.mjs";

const env = {
  ...EAGER,
  ...OPEN_STREAMS,
  STOA_EGRESS__PRIVATE_NETWORKS: "true",
  STOA_LIVE__PULL_PRIVATE_NETWORKS: "true",
};
const shared = stage({
  node: async (shared) => {
    shared.webhooks = await Webhooks.listen();
    return { config: `[webhook]\nurls = ["${shared.webhooks.url}"]\napi_key = "${KEY}"`, env };
  },
});

const library = () => backEnd(shared.node);
const path = (stream) => `/v1/streams/${stream}/failover`;
const flv = (stream) => `${shared.node.http}/live/${stream}.flv`;
const greenSlate = async () => ({ asset: (await library().upload(await greenStill())).id });
const hls = (stream, name) => fetch(`${shared.node.http}/live/${stream}/${name}`);

/** The names of the whole segments in a stream's playlist. */
async function listed(stream) {
  const playlist = await (await hls(stream, "index.m3u8")).text();
  return playlist.match(/^[^#\n]+\.m4s/gm) ?? [];
}

/** Waits for so many more whole segments, and returns the names of all that are listed then. */
async function moreSegments(stream, count) {
  const before = await listed(stream);
  return until(`${count} more segments`, async () => {
    const names = await listed(stream);
    return names.filter((name) => !before.includes(name)).length >= count && names;
  });
}

/** Waits until segments are withdrawn. Those that merely leave the window are served for a while longer. */
async function assertWithdrawn(stream, aired) {
  await until("a playlist without the withdrawn segments", async () => {
    const names = await listed(stream);
    return names.length > 0 && !names.some((name) => aired.includes(name));
  });
  for (const name of aired) assert.equal((await hls(stream, name)).status, 404, name);
}

/** The path of a video that outlasts every wait. It is so small that a rerun reads all of it at once. */
const longStill = () =>
  film("long.mp4", { seconds: (3 * WITHIN_MS) / 1000, video: "color=gray:s=160x90:r=5", audio: null });

function statusIs(stream, expected) {
  return until(`the status to be ${JSON.stringify(expected)}`, async () => {
    const { status } = await library().ask("GET", path(stream));
    assert.deepEqual(status, { ...status, ...expected });
    return status;
  });
}

/** The events of a stream's sessions. One that is delivered twice has the same id. */
function events(stream) {
  const bodies = shared.webhooks.raw
    .map(({ body }) => JSON.parse(body))
    .filter(({ session }) => session?.stream === stream);
  return [...new Map(bodies.map((body) => [body.id, body])).values()];
}

scenario(
  "a failover that is set and deleted while the stream is live keeps its viewer through backup and slate",
  shared,
  async ({ room, later }) => {
    const { node } = shared;
    const primary = later(new Encoder(node, room, "red"));
    await library().ask("PUT", `/v1/streams/${room}/recording`);
    const slate = await greenSlate();
    await isLive(node, room);
    const viewer = later(new Screen(flv(room)));
    await viewer.shows("red");

    const set = await library().ask("PUT", path(room), { slate });
    assert.deepEqual(set, {
      ...set,
      stream: room,
      backup: true,
      slate,
      after: 1,
      maxDuration: 600,
      onStop: "end",
      switchBackAfter: 10,
    });
    const backup = later(new Encoder(node, `${room}?backup=1`, "blue"));
    await statusIs(room, { onAir: "primary", encoders: ["primary", "backup"] });
    assert.ok(primary.isRunning);
    assert.deepEqual(
      (await ask(node, "GET", "/v1/streams")).body.lives.map(({ stream }) => stream),
      [room],
    );
    assert.equal((await fetch(flv(`${room}~backup`))).ok, false);

    await primary.fail("SIGINT");
    await viewer.shows("blue");
    await backup.fail("SIGKILL");
    await viewer.shows("green");
    await statusIs(room, { onAir: "slate", encoders: [], faults: [] });
    primary.revive();
    await viewer.shows("red");

    await library().ask("DELETE", path(room));
    assert.equal((await library().send("GET", path(room))).status, 404);
    await viewer.goesOn(30);
    await primary.fail("SIGINT");
    await until("the viewer to be told the end", () => !viewer.isConnected);
    assert.deepEqual([viewer.colours, viewer.log], [["red", "blue", "green", "red"], []]);

    await until("the end to be announced", () => events(room).at(-1)?.event === "stream_ended");
    assert.equal(new Set(events(room).map(({ session }) => session.id)).size, 1);
    const switches = events(room).filter(({ event }) => event === "stream_switched");
    assert.deepEqual(switches.map(({ session }) => session.input).slice(-3), ["backup", "slate", "primary"]);

    await library().ask("DELETE", `/v1/streams/${room}/recording`);
    const { recordings } = (await ask(node, "GET", `/v1/recordings?prefix=${room}`)).body;
    assert.equal(recordings.length, 1, "the slate has not split the recording");
  },
);

scenario(
  "a rerun waits for its time, loops, skips a deleted asset and ends its stream",
  shared,
  async ({ room, later }) => {
    const rerun = `/v1/streams/${room}/rerun`;
    const upload = async (file) => (await library().upload(await file)).id;
    const [green, blue, still] = await Promise.all([videoOf("green"), videoOf("blue"), greenStill()].map(upload));
    for (const [body, status, cause] of [
      [{}, 400, /assets: /],
      [{ assets: [green, still] }, 400, /assets\[1\]: the asset has no video or audio that plays/],
      [{ assets: ["AS_missing"] }, 404, /assets\[0\]: /],
      [{ assets: [green], repeat: true }, 400, /repeat/],
    ]) {
      const answer = await library().send("PUT", rerun, body);
      assert.equal(answer.status, status, JSON.stringify(body));
      assert.match(answer.body.detail, cause);
    }
    assert.equal((await ask(shared.node, "PUT", rerun, { assets: [green] })).status, 403, "it needs the library");

    const settings = { stream: room, assets: [green, blue], loop: true };
    const scheduled = await library().ask("PUT", rerun, {
      ...settings,
      stream: undefined,
      startsAt: "2100-01-01T00:00:00Z",
    });
    assert.deepEqual(scheduled.status, { state: "scheduled" });
    const soon = await library().ask("PUT", rerun, { startsAt: new Date(Date.now() + 500).toISOString() });
    assert.deepEqual(soon, { ...soon, ...settings });

    await isLive(shared.node, room);
    const viewer = later(new Screen(flv(room)));
    await until("two rounds", () => viewer.colours.length >= 4);
    await library().ask("DELETE", `/v1/assets/${blue}`);
    const { status } = await until("the fault", async () => {
      const now = await library().ask("GET", rerun);
      return now.status.fault && now;
    });
    assert.deepEqual([status.state, status.asset, status.fault.includes(`skipped ${blue}`)], ["playing", green, true]);
    await viewer.shows("green");

    await library().ask("PUT", rerun, { assets: [green], loop: false });
    await until("the viewer to be told the end", () => !viewer.isConnected);
    await until("the rerun to finish", async () => (await library().ask("GET", rerun)).status.state === "finished");
    assert.deepEqual([[...new Set(viewer.colours)].sort(), viewer.log], [["blue", "green"], []]);
  },
);

scenario("a rerun leaves a deleted asset within seconds, however much it has read ahead", shared, async ({ room }) => {
  const rerun = `/v1/streams/${room}/rerun`;
  const upload = async (file) => (await library().upload(await file)).id;
  const [slides, green] = await Promise.all([longStill(), videoOf("green")].map(upload));
  const onAir = async () => (await library().ask("GET", rerun)).status.asset;
  await library().ask("PUT", rerun, { assets: [slides, green], loop: true });
  await until("the first asset", async () => (await onAir()) === slides);
  const aired = await moreSegments(room, 1);

  await library().ask("DELETE", `/v1/assets/${slides}`);
  await until("the next asset", async () => (await onAir()) === green);
  assert.match((await library().ask("GET", rerun)).status.fault, new RegExp(`skipped ${slides}`));
  await assertWithdrawn(room, aired);

  await library().ask("DELETE", `/v1/assets/${green}`);
  await until("players to be told the end", async () => {
    const { status } = await hls(room, "index.m3u8");
    if (status === 503) throw Object.assign(new Error("players are told to try again"), { fatal: true });
    return status === 410;
  });
});

extended("deleting an asset that a rerun plays unseen leaves the call's segments", shared, async ({ room, later }) => {
  const show = `${room}-show`;
  const rerun = `/v1/streams/${show}/rerun`;
  later(new Encoder(shared.node, show, "red"));
  const unseen = await library().upload(await longStill());
  await isLive(shared.node, show);
  await new RoomServiceClient(shared.node.http, KEY, SECRET).createRoom({ name: room });
  await library().ask("POST", `/v1/rooms/${room}/egress`, { stream: show });
  await until("the call", async () => (await library().ask("GET", `/v1/streams/${show}/health`)).onAir === "egress");
  await library().ask("PUT", rerun, { assets: [unseen.id] });
  await until("the rerun", async () => (await library().ask("GET", rerun)).status.asset === unseen.id);
  const ofCall = (await moreSegments(show, 2)).at(-1);

  await library().ask("DELETE", `/v1/assets/${unseen.id}`);
  await until("the rerun to fail", async () => (await library().ask("GET", rerun)).status.state === "failed");
  assert.ok((await moreSegments(show, 2)).includes(ofCall));
  await library().ask("DELETE", `/v1/rooms/${room}/egress`);
});

scenario("a deleted slate leaves HLS after the encoder's return, if it has aired", shared, async ({ room, later }) => {
  const unseen = await greenSlate();
  const slate = await greenSlate();
  await library().ask("PUT", path(room), { slate: unseen });
  const encoder = later(new Encoder(shared.node, room, "red"));
  await isLive(shared.node, room);
  const ofEncoder = (await moreSegments(room, 1)).at(-1);
  await library().ask("DELETE", `/v1/assets/${unseen.asset}`);
  assert.ok((await moreSegments(room, 2)).includes(ofEncoder));

  await library().ask("PUT", path(room), { slate });
  await statusIs(room, { faults: [] });
  await encoder.fail("SIGKILL");
  await statusIs(room, { onAir: "slate" });
  const aired = await moreSegments(room, 2);
  encoder.revive();
  await statusIs(room, { onAir: "primary" });

  await library().ask("DELETE", `/v1/assets/${slate.asset}`);
  await assertWithdrawn(room, aired);
});

scenario("neither a slate nor a rerun shows what the asset's own viewers do not get", shared, async ({ room }) => {
  const { id } = await library().upload(await film("draft.mp4", { seconds: 1, size: "160x90" }), { publish: "manual" });
  const assertRefused = async (cause) => {
    assert.match((await library().send("PUT", path(room), { slate: { asset: id } })).body.detail ?? "", cause);
    const rerun = await library().send("PUT", `/v1/streams/${room}/rerun`, { assets: [id] });
    assert.match(rerun.body.detail ?? "", cause);
  };
  await assertRefused(/the asset is not published/);

  await library().ask("PUT", `/v1/assets/${id}/publication`);
  const picture = { watermarks: [{ image: await greenSlate() }] };
  const task = await library().task({ input: { asset: id }, steps: [{ kind: "adaptive", parameters: { picture } }] });
  assert.equal(task.state, "done");
  await assertRefused(/only the asset's renditions have its marks/);
});

scenario("a failover that cannot work is refused with field and cause", shared, async ({ room }) => {
  const sound = await library().upload(await film("sound.m4a", { seconds: 1, more: ["-vn"] }));
  for (const [body, status, cause] of [
    [{ backup: false }, 400, /slate: /],
    [{ onStop: "slate" }, 400, /onStop: there is no slate/],
    [{ after: 31 }, 400, /after: /],
    [{ maxDuration: 0 }, 400, /maxDuration: /],
    [{ wait: 1 }, 400, /wait/],
    [{ slate: { asset: sound.id } }, 400, /slate: it is neither an image nor a video/],
    [{ slate: { asset: "AS_missing" } }, 404, /asset/],
  ]) {
    const answer = await library().send("PUT", path(room), body);
    assert.equal(answer.status, status, JSON.stringify(body));
    assert.match(answer.body.detail, cause);
  }

  assert.equal((await ask(shared.node, "PUT", path(room), {}, { roomRecord: true, room })).status, 403);
  assert.equal(
    (await ask(shared.node, "PUT", path(room), { slate: { asset: sound.id } })).status,
    403,
    "a slate needs the library",
  );
  assert.equal(
    (await new LibraryClient(shared.node).send("PUT", path(room), {})).status,
    403,
    "the library alone is not enough",
  );
  assert.equal((await ask(shared.node, "DELETE", path(room))).status, 404);
  assert.equal((await ask(shared.node, "PUT", path(room), {})).status, 200);
});

extended(
  "the slate covers a clean stop if it is asked to, and ends the stream after its longest time",
  shared,
  async ({ room, later }) => {
    await library().ask("PUT", path(room), {
      backup: false,
      slate: await greenSlate(),
      onStop: "slate",
      maxDuration: 3,
    });
    const encoder = later(new Encoder(shared.node, room, "red"));
    await isLive(shared.node, room);
    const viewer = later(new Screen(flv(room)));
    await viewer.shows("red");

    await encoder.fail("SIGINT");
    await until("the viewer to be told the end", () => !viewer.isConnected);
    assert.deepEqual(viewer.colours, ["red", "green"]);
  },
);

extended("a ban ends the backup and the slate too", shared, async ({ room, later }) => {
  await library().ask("PUT", path(room), { slate: await greenSlate(), onStop: "slate" });
  const encoders = [
    later(new Encoder(shared.node, room, "red")),
    later(new Encoder(shared.node, `${room}?backup=1`, "blue")),
  ];
  await statusIs(room, { encoders: ["primary", "backup"] });
  await isLive(shared.node, room);
  const viewer = later(new Screen(flv(room)));
  await viewer.goesOn(5);

  await ask(shared.node, "PUT", `/v1/streams/${room}/ban`, {});
  await until("all to be disconnected", () => !viewer.isConnected && encoders.every(({ isRunning }) => !isRunning));
  await until("nothing to be on air", async () => !(await library().ask("GET", path(room))).status.onAir);
  assert.ok(!viewer.colours.includes("green"));
});

for (const [codec, options] of [
  ["HEVC", "-c:v libx265 -preset ultrafast -tune zerolatency -x265-params log-level=error"],
  ["AV1", "-c:v libaom-av1 -usage realtime -cpu-used 8 -lag-in-frames 0"],
  ["VP9", "-c:v libvpx-vp9 -deadline realtime -cpu-used 8 -lag-in-frames 0"],
]) {
  extended(
    `a stream in ${codec} gets its slate in ${codec}, and no backup in H.264`,
    shared,
    async ({ room, later }) => {
      const program = newFfmpeg();
      await library().ask("PUT", path(room), { slate: await greenSlate() });
      const primary = later(new Encoder(shared.node, room, "red", { program, coder: options.split(" ") }));
      await isLive(shared.node, room);
      const viewer = later(new Screen(flv(room), { program }));
      await viewer.shows("red");

      later(new Encoder(shared.node, `${room}?backup=1`, "blue"));
      await statusIs(room, { faults: ["the backup encoder is not used: its codecs are not the stream's"] });
      await primary.fail("SIGKILL");
      await viewer.shows("green");
      assert.deepEqual(viewer.colours, ["red", "green"]);
    },
  );
}

extended("a pull counts as the primary encoder", shared, async ({ room, later }) => {
  const camera = later(new Encoder(shared.node, `${room}-camera`, "red"));
  await library().ask("PUT", path(room), { slate: await greenSlate() });
  await isLive(shared.node, `${room}-camera`);
  await library().ask("POST", "/v1/streams", { stream: room, source: flv(`${room}-camera`) });
  await isLive(shared.node, room);
  const viewer = later(new Screen(flv(room)));
  await viewer.shows("red");

  await camera.fail("SIGINT");
  await viewer.shows("green");
  camera.revive();
  await viewer.shows("red");
  await library().ask("DELETE", `/v1/streams/${room}`);
  await until("the viewer to be told the end", () => !viewer.isConnected);
});

extended("a slate leaves the air when its asset is withdrawn", shared, async ({ room, later }) => {
  const slate = await greenSlate();
  await library().ask("PUT", path(room), { slate });
  const encoder = later(new Encoder(shared.node, room, "red"));
  await isLive(shared.node, room);
  const viewer = later(new Screen(flv(room)));
  await viewer.shows("red");
  await encoder.fail("SIGKILL");
  await viewer.shows("green");

  await library().ask("DELETE", `/v1/assets/${slate.asset}`);
  await until("the viewer to be told the end", () => !viewer.isConnected);
});

extended("a slate whose asset is deleted is a fault of the stream", shared, async ({ room, later }) => {
  const slate = await greenSlate();
  await library().ask("PUT", path(room), { slate });
  await library().ask("DELETE", `/v1/assets/${slate.asset}`);
  later(new Encoder(shared.node, room, "red"));

  const fault = await until("a fault", async () => (await library().ask("GET", path(room))).status.faults[0]);
  assert.match(fault, /^the slate cannot be made: /);
  assert.equal((await probe(flv(room), 1)).code, 0);
});
