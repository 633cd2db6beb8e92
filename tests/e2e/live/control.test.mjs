// docs/streaming/control.md and bans.md: a back end admits, disconnects and bans publishers and viewers on every node.

import { strict as assert } from "node:assert";
import { after, before } from "node:test";

import { Balancer } from "../../harness/balancer.mjs";
import { Browser } from "../../harness/browser.mjs";
import { Backend, section } from "../../harness/callbacks.mjs";
import { Cluster } from "../../harness/cluster.mjs";
import { daemon } from "../../harness/daemon.mjs";
import { codeBlocks, shell } from "../../harness/guide.mjs";
import { ROOT, StoaNode } from "../../harness/node.mjs";
import { freeBase } from "../../harness/ports.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { joinToken, token } from "../../harness/token.mjs";
import { grows, until, within } from "../../harness/wait.mjs";
import { isLive, probe, push } from "./kit/stream.mjs";
import { Viewer } from "./kit/viewer.mjs";

const env = { STOA_LIVE__PUSH__OPEN: "true", STOA_LIVE__PLAY__OPEN: "true" };
const SMALL = { size: "160x120", fps: 10 };

/** Answers as the client's query says. */
function decide({ query }) {
  const { refuse, fail, as: stream, user: viewer, lifetime } = Object.fromEntries(new URLSearchParams(query));
  if (fail) return 500;
  return refuse ? { allow: false, message: refuse } : { allow: true, stream, viewer, lifetime };
}

const shared = stage({ node: false });
before(async () => {
  shared.backend = await Backend.start(decide);
  const sections = section({ before: [{ url: shared.backend.url, kinds: ["publish", "play"], timeout_ms: 5000 }] });
  shared.cluster = await Cluster.start(3, () => ({ env, sections }));
});
after(() => Promise.all([shared.cluster?.close(), shared.backend?.close()]));

const rtmp = (node, key) => `rtmp://127.0.0.1:${node.base + 11}/live/${key}`;
const encoder = (node, key) => push(rtmp(node, key), SMALL);
const questions = (test) => shared.backend.calls.filter(test);

async function api(node, method, path, body) {
  const authorization = `Bearer ${await token({ roomRecord: true })}`;
  const headers = { authorization, "content-type": "application/json" };
  const answer = await fetch(`${node.http}/v1${path}`, { method, headers, body: JSON.stringify(body) });
  return { status: answer.status, body: answer.status === 204 ? undefined : await answer.json() };
}

/** The name of the error that a path is answered with, if any. */
async function errorAt(node, path) {
  const answer = await fetch(`${node.http}${path}`);
  if (!answer.ok) return (await answer.json()).name;
  await answer.body.cancel();
}

/** An encoder that every node knows of. */
async function goOnAir(node, stream, later, key = stream) {
  const started = later(encoder(node, key));
  for (const each of shared.cluster.all) await isLive(each, stream);
  return started;
}

async function assertTold(tool, text) {
  await within(`${tool.script} to be told ${text}`, tool.ended);
  assert.match(tool.log.join("\n"), text);
}

/** An HTTP-FLV viewer that counts what it gets. */
async function flvViewer(node, stream, query, later) {
  const abort = new AbortController();
  const answer = await fetch(`${node.http}/live/${stream}.flv?${query}`, { signal: abort.signal });
  assert.equal(answer.status, 200);

  const viewer = later({ bytes: 0, isOver: false, close: async () => abort.abort() });
  const read = async () => {
    for await (const chunk of answer.body) viewer.bytes += chunk.length;
    viewer.isOver = true;
  };
  read().catch(() => {});
  return viewer;
}

const leaves = (viewer) => until("the viewer to be disconnected", () => viewer.isOver);
const stays = (viewer) => grows("the viewer's bytes", () => viewer.bytes, 10_000);

/** Follows the first entry of each playlist down to a segment, and returns all responses. */
async function playHls(url) {
  const answer = await fetch(url);
  const text = await answer.text();
  assert.equal(answer.status, 200, `${url}: ${text.slice(0, 200)}`);
  if (!text.startsWith("#EXTM3U")) return [answer];

  const entry = text.split("\n").findLast((line) => line && !line.startsWith("#"));
  return [answer, ...(await playHls(new URL(entry, url)))];
}

scenario(
  "a back end refuses and renames publishers and viewers, and is asked once about HLS",
  shared,
  async ({ room, later }) => {
    const [origin, relay] = shared.cluster.all;
    const refused = later(encoder(origin, `${room}?refuse=unpaid`));
    await goOnAir(origin, room, later, `key-${room}?as=${room}`);
    await assertTold(refused, /unpaid/);

    const [{ id, createdAt, ...question }] = questions(({ stream }) => stream === `key-${room}`);
    const expected = {
      event: "before_publish",
      stream: `key-${room}`,
      protocol: "rtmp",
      address: "127.0.0.1",
      query: `as=${room}`,
    };
    assert.deepEqual(question, expected);

    for (const [index, node] of [origin, relay].entries()) {
      for (const file of [
        ".flv",
        ".m3u8",
        "/index.m3u8",
        "/360/index.m3u8",
        "/captions/index.m3u8",
        "/recorded/index.m3u8",
      ]) {
        assert.equal(await errorAt(node, `/live/${room}${file}?refuse=unpaid`), "CallbackRefused", file);
      }

      const alias = `alias-${index}-${room}`;
      await until("a playlist", async () => !(await errorAt(node, `/live/${room}.m3u8`)));
      const answers = await playHls(`${node.http}/live/${alias}.m3u8?as=${room}`);
      assert.equal(answers.length, 3);
      assert.ok(
        answers.every(({ url, headers }) => url.includes(alias) && headers.get("cache-control").startsWith("private")),
      );
      assert.equal(await errorAt(node, `/live/${alias}/captions/index.m3u8?as=${room}`), undefined);
      await (await fetch(`${node.http}/live/${alias}/recorded/index.m3u8?start=1&as=${room}`)).text();
      assert.deepEqual(
        questions(({ stream }) => stream === alias).map(({ protocol }) => protocol),
        ["hls"],
      );
    }
    assert.equal(await errorAt(relay, `/live/${room}.flv?fail=1`), "CallbackUnavailable");
  },
);

scenario("viewers and publishers are disconnected and banned through any node", shared, async ({ room, later }) => {
  const [first, second, third] = shared.cluster.all;
  const path = `/streams/${room}`;
  const publisher = await goOnAir(first, room, later);
  const [ada, bob, eve] = await Promise.all(
    ["ada", "bob", "eve"].map((user) => flvViewer(second, room, `user=${user}`, later)),
  );

  assert.equal((await api(third, "DELETE", `${path}/viewers?user=ada`)).status, 400, "a misspelt query selects nobody");
  assert.equal((await api(third, "DELETE", `${path}/viewers?viewer=ada`)).status, 204);
  assert.equal((await api(third, "PUT", `${path}/viewers/ban?viewer=eve`)).body.viewer, "eve");
  await Promise.all([leaves(ada), leaves(eve)]);
  await stays(bob);
  assert.equal(await errorAt(second, `/live/${room}.flv?user=ada`), undefined);
  assert.equal(await errorAt(second, `/live/${room}.m3u8?user=eve`), "StreamDenied");

  const ban = await api(second, "PUT", `${path}/ban`, { reason: "claim 17" });
  assert.equal(ban.status, 200);
  await assertTold(publisher, /the stream is banned/);
  await leaves(bob);
  assert.equal(await errorAt(second, `/live/${room}.m3u8?user=bob`), "StreamNotFound", "its last segments");
  for (const node of shared.cluster.all) assert.deepEqual((await api(node, "GET", `${path}/ban`)).body, ban.body);
  await Promise.all(shared.cluster.all.map((node) => assertTold(later(encoder(node, room)), /is banned/)));

  const page = (await api(first, "GET", `/stream-bans?stream=${room}&limit=1`)).body;
  const rest = (await api(first, "GET", `/stream-bans?stream=${room}&cursor=${page.next}`)).body;
  assert.deepEqual([page.bans, rest.bans.map(({ viewer }) => viewer), rest.next], [[ban.body], ["eve"], undefined]);

  assert.equal((await api(third, "DELETE", `${path}/ban`)).status, 200);
  assert.equal((await api(third, "DELETE", `${path}/ban`)).status, 404);
});

extended(
  "a disconnected encoder is told so and may return, and a lifetime ends publishers and viewers",
  shared,
  async ({ room, later }) => {
    const [first, second] = shared.cluster.all;
    const disconnect = () => api(second, "DELETE", `/streams/${room}/publisher`);
    assert.equal((await disconnect()).status, 404);

    const publisher = await goOnAir(first, room, later);
    await leaves(await flvViewer(second, room, "lifetime=1", later));
    assert.equal((await probe(rtmp(second, `${room}?lifetime=3`), 3600)).streams.length, 2);
    assert.match((await probe(rtmp(second, `${room}?refuse=unpaid`))).log.join("\n"), /unpaid/);

    const asked = () => questions(({ stream, query }) => stream === room && query === "user=hls&lifetime=1").length;
    await until("an HLS viewer to be asked about again", async () => {
      await errorAt(first, `/live/${room}.m3u8?user=hls&lifetime=1`);
      return asked() > 1;
    });

    assert.equal((await disconnect()).status, 204);
    await assertTold(publisher, /disconnected by the back end/);
    await assertTold(later(encoder(second, `${room}?lifetime=1`)), /the time that the back end allowed/);
  },
);

extended("an SRT encoder is asked about, and banned", shared, async ({ room, later }) => {
  const [first, second] = shared.cluster.all;
  const caller = (query) =>
    later(
      push(`srt://127.0.0.1:${first.base + 11}?streamid=#!::r=live/key-${room},${query}`, {
        ...SMALL,
        format: "mpegts",
      }),
    );
  assert.notEqual(await within("the refusal", caller("refuse=unpaid").ended), 0);

  const publisher = caller(`as=${room}`);
  await isLive(second, room);
  const asked = questions(({ stream }) => stream === `key-${room}`).map(
    ({ protocol, query }) => `${protocol} ${query}`,
  );
  assert.deepEqual(asked, ["srt refuse=unpaid", `srt as=${room}`]);

  await api(second, "PUT", `/streams/${room}/ban`);
  assert.notEqual(await within("the ban", publisher.ended), 0);
});

extended("bans survive a restart, end by themselves, and need a back end's token", shared, async ({ room, later }) => {
  const [first, second, third] = shared.cluster.all;
  const watched = `watched-${room}`;
  await goOnAir(first, watched, later);
  const viewer = await flvViewer(second, watched, "", later);

  const authorization = `Bearer ${await joinToken(room, "host", { roomRecord: true, roomAdmin: true })}`;
  assert.equal(
    (await fetch(`${first.http}/v1/streams/${room}/ban`, { method: "PUT", headers: { authorization } })).status,
    403,
  );
  assert.equal((await api(first, "PUT", `/streams/${room}/ban`, { until: Math.floor(Date.now() / 1000) })).status, 400);

  const byAddress = `/streams/${watched}/viewers/ban?address=127.0.0.1`;
  assert.equal((await api(first, "PUT", byAddress)).status, 200);
  assert.equal((await api(third, "PUT", `/streams/${room}/ban`)).status, 200);
  await leaves(viewer);

  await third.killAndStartAgain();
  await assertTold(later(encoder(third, room)), /is banned/);
  assert.equal(await errorAt(third, `/live/${watched}.m3u8`), "StreamDenied");

  await until(
    "the ban to be shortened",
    async () => (await api(first, "PUT", byAddress, { until: Date.now() + 2000 })).status === 200,
  );
  await isLive(third, watched);
  assert.equal((await api(third, "GET", byAddress)).status, 404);
});

extended(
  "a minute of hls.js asks once, and WHEP and WHIP are asked about and banned",
  shared,
  async ({ room, later }) => {
    const [first, second] = shared.cluster.all;
    const chromium = later(await Browser.lightChromium());
    const balancer = later(await Balancer.start(shared.cluster.all));
    balancer.prefer(second);
    await goOnAir(first, room, later);
    // Before that the node answers 503, and the balancer tries another, which would ask too.
    await until("a playlist", async () => (await fetch(`${second.http}/live/${room}.m3u8`)).ok);

    const page = await chromium.open(`${balancer.http}/healthz`);
    await page.addScriptTag({ path: `${ROOT}/tests/node_modules/hls.js/dist/hls.min.js` });
    await page.evaluate((url) => {
      const video = Object.assign(document.body.appendChild(document.createElement("video")), {
        autoplay: true,
        muted: true,
      });
      const hls = new window.Hls({ lowLatencyMode: true });
      hls.loadSource(url);
      hls.attachMedia(video);
    }, `/live/${room}.m3u8?user=hls`);

    const whep = (query) => Viewer.start(chromium, `${second.http}/whep/live/${room}?${query}`);
    assert.equal((await whep("refuse=unpaid")).answer.name, "CallbackRefused");
    const viewer = await whep("user=eve");
    await viewer.seesAndHears();
    await api(balancer, "PUT", `/streams/${room}/viewers/ban?viewer=eve`);
    await viewer.isOver();
    assert.equal((await whep("user=eve")).answer.name, "StreamDenied");

    const whip = (query) =>
      page.evaluate(async (url) => {
        const peer = new RTCPeerConnection();
        peer.addTransceiver("audio", { direction: "sendonly" });
        await peer.setLocalDescription();
        const headers = { "content-type": "application/sdp" };
        const answer = await fetch(url, { method: "POST", headers, body: peer.localDescription.sdp });
        return answer.ok ? answer.headers.get("location") : (await answer.json()).name;
      }, `/whip/live/whip-${room}?${query}`);
    assert.equal(await whip("refuse=unpaid"), "CallbackRefused");
    const resource = new URL(await whip("user=ada"), second.http);
    await api(balancer, "PUT", `/streams/whip-${room}/ban`);
    await until("the WHIP session to end", async () => (await fetch(resource)).status === 404, 20_000);
    assert.equal(await whip("user=ada"), "StreamDenied");

    const played = () =>
      page.$eval("video", ({ played }) => (played.length ? played.end(played.length - 1) - played.start(0) : 0));
    await until("a minute to be played", async () => (await played()) >= 60);
    assert.equal(questions(({ stream, query }) => stream === room && query === "user=hls").length, 1);
  },
);

extended("the examples of the manual admit, disconnect and ban", {}, async ({ later }) => {
  const port = `${await freeBase()}`;
  const blocks = (language) => codeBlocks("docs/streaming/control.md", language).join("").replace("3001", port);
  const node = await StoaNode.start({ config: blocks("toml") });
  later({ close: () => node.stop() });
  later(
    daemon([process.execPath, "--input-type=module", "--eval", blocks("js")], { stdio: ["ignore", "pipe", "pipe"] }),
  );
  await until("the back end to listen", () => fetch(`http://127.0.0.1:${port}/`, { method: "POST", body: "{}" }));

  const publisher = later(encoder(node, "k3y-of-ada"));
  await until("the stream to be live", async () => !(await errorAt(node, "/live/ada-live.flv?ticket=t1cket")));
  assert.equal(await errorAt(node, "/live/ada-live.flv"), "CallbackRefused");

  const printed = await shell(codeBlocks("docs/streaming/bans.md", "sh").join(""), node);
  assert.match(printed, /^\{"viewers":.*"reason":"copyright claim 17".*"address":"192\.0\.2\.7"/s);
  await assertTold(publisher, /disconnected by the back end/);
  await assertTold(later(encoder(node, "k3y-of-ada")), /is banned/);
});
