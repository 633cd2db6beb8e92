// A stream that an account owns, with media: its replay, and the link of its recording.
// node/tests/it/rights/meeting/handouts.rs has all that ends their keys and links.

import { strict as assert } from "node:assert";

import { Browser } from "../../harness/browser.mjs";
import { backendToken, enroll, ok, rest } from "../../harness/chat.mjs";
import { EDGE_KEY, startEdge } from "../../harness/edge.mjs";
import { EAGER, LibraryClient } from "../../harness/library.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { token } from "../../harness/token.mjs";
import { until } from "../../harness/wait.mjs";
import { push } from "./kit/stream.mjs";

const CONFIG = `[live]\nedge_keys = ["${EDGE_KEY}"]\n`;
const shared = stage({ node: { env: EAGER, config: CONFIG } });
const SMALL = { size: "160x90", fps: 10 };

/** A new account with a stream that is recorded, and a function that sends requests in its name. */
async function ownedStream(owner) {
  const { node } = shared;
  await enroll(node, [owner]);
  await ok(node, "PUT", `/room-owners/${owner}`, { token: backendToken() });
  const ask = async (method, path, body) => {
    const answer = await rest(node, method, `${path}?as=${owner}`, { token: backendToken(), body });
    assert.ok(answer.status < 300, `${method} ${path}: ${JSON.stringify(answer.body)}`);
    return answer.body;
  };
  const stream = await ask("POST", "/owned-streams", { title: "Winter concert", record: true });
  return { ask, stream, path: `/owned-streams/${stream.stream}` };
}

/** Switches recording off, which spares the 30 s for which the recorder waits for the encoder. */
async function finishRecording({ ask, path }) {
  await ask("PATCH", path, { record: false });
  const ready = async () => (await ask("GET", "/owned-recordings")).recordings.find(({ state }) => state === "ready");
  return until("the recording", ready, 60_000);
}

const open = (kind, { code }) => ok(shared.node, "POST", `/${kind}-links/open`, { body: { code } });
const statusOf = async (path) => (await fetch(shared.node.http + path, { method: "HEAD" })).status;
const playlistOf = (player) => player.replace("/embed/", "/library/").replace("?", "/index.m3u8?");

scenario("the URLs of a replay and of a shared recording end with their links", shared, async ({ later }) => {
  const owned = await ownedStream("ada");
  const { ask, stream, path } = owned;
  assert.equal(await later(push(`${stream.server}/${stream.streamKey}`, { ...SMALL, seconds: 3 })).ended, 0);
  const recording = await finishRecording(owned);
  const recordedAtS = Math.floor(Date.now() / 1000);
  const linkPath = `/owned-recordings/${recording.id}/link`;

  const link = await ask("PUT", linkPath, { download: true });
  const [downloadable] = (await open("recording", link)).parts;
  const saved = await fetch(shared.node.http + downloadable.file, { method: "HEAD" });
  assert.match(decodeURIComponent(saved.headers.get("content-disposition")), /Winter concert \d{4}-\d\d-\d\d .*\.mp4$/);

  // Without downloads, the link's signature opens the playlist and not the file.
  await ask("PUT", linkPath, { download: false });
  const [streamed] = (await open("recording", link)).parts;
  const fileBySignatureOf = ({ player }) => `${downloadable.file.split("?")[0]}?${player.split("?")[1]}`;
  assert.equal(streamed.file, undefined);
  assert.deepEqual(
    await Promise.all([playlistOf(streamed.player), fileBySignatureOf(streamed), downloadable.file].map(statusOf)),
    [200, 403, 403],
  );
  await ask("DELETE", linkPath);
  assert.equal(await statusOf(playlistOf(streamed.player)), 403);

  const [replay] = (await open("stream", stream)).replays;
  assert.deepEqual(await Promise.all([playlistOf(replay.player), fileBySignatureOf(replay)].map(statusOf)), [200, 403]);

  const library = new LibraryClient(shared.node);
  const publication = `/v1/assets/${/AS_\w+/.exec(replay.player)[0]}/publication`;
  await library.ask("DELETE", publication);
  assert.deepEqual([(await open("stream", stream)).replays, await statusOf(playlistOf(replay.player))], [[], 409]);
  await library.ask("PUT", publication);

  // A link is dated in whole seconds, and opens a broadcast that ended within its second.
  await until("a later second than the broadcast's last", () => Math.floor(Date.now() / 1000) > recordedAtS);
  const relinked = await ask("POST", `${path}/link`);
  assert.equal(await statusOf(playlistOf(replay.player)), 403);

  // The link's signature rewinds only a running broadcast, and a deleted recording leaves no file.
  const timeShift = `/live/${stream.stream}/recorded/index.m3u8?${(await open("stream", relinked)).signature}`;
  assert.equal(await statusOf(timeShift), 404);
  const backEnd = new LibraryClient(shared.node, await token({ roomRecord: true }, { identity: "recorder" }));
  const files = async () => (await backEnd.ask("GET", `/v1/recordings?prefix=${stream.stream}_`)).recordings.length;
  assert.equal(await files(), 1);
  await ask("DELETE", `/owned-recordings/${recording.id}`);
  assert.equal(await files(), 0);
  assert.deepEqual((await open("stream", relinked)).replays, []);
});

extended("an open page drops a shared recording once its link is revoked", shared, async ({ later }) => {
  const owned = await ownedStream("bea");
  const { ask, stream } = owned;
  assert.equal(await later(push(`${stream.server}/${stream.streamKey}`, { ...SMALL, seconds: 3 })).ended, 0);
  const linkPath = `/owned-recordings/${(await finishRecording(owned)).id}/link`;
  const { code } = await ask("PUT", linkPath, {});

  const page = await later(await Browser.lightChromium()).open(`${shared.node.http}/r/${code}`);
  const frame = await (await page.waitForSelector("iframe.recording-player")).contentFrame();
  await frame.waitForFunction(() => document.querySelector("stoa-player")?.duration > 0);
  await ask("DELETE", linkPath);
  await page.waitForSelector(".shared-notice");
  assert.equal(await page.$("iframe"), null);
});

scenario("a stream's link plays at edges, until it ends", shared, async ({ later }) => {
  const { ask, stream, path } = await ownedStream("cleo");
  const upper = later(await startEdge([shared.node], { name: "upper" }));
  const lower = later(await startEdge([upper], { name: "lower" }));
  const answers = (status, signature) =>
    until(`the edge to answer ${status}`, async () => {
      const answer = await fetch(`${lower.http}/live/${stream.stream}.m3u8?${signature}`);
      await answer.body?.cancel();
      return answer.status === status;
    });

  later(push(`${stream.server}/${stream.streamKey}`, SMALL));
  const first = (await open("stream", stream)).signature;
  await answers(200, first);

  const second = (await open("stream", await ask("POST", `${path}/link`))).signature;
  await answers(403, first);
  await answers(200, second);
  await ask("DELETE", path);
  await answers(403, second);
});
