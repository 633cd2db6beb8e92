// Benchmark of latency from a room to stream viewers, by a timestamp in the video: a browser publishes a clock, and
// viewers compare it with their own.
// Arguments: [frames that are looked at, default 300]

import { Browser } from "../harness/browser.mjs";
import { StoaNode } from "../harness/node.mjs";
import { joinToken } from "../harness/token.mjs";
import { grows, until } from "../harness/wait.mjs";
import { ages, Eye, publishClock, quantile } from "../e2e/live/kit/clock.mjs";
import { goLive } from "../e2e/live/kit/egress.mjs";
import { Viewer } from "../e2e/live/kit/viewer.mjs";

const ROOM = "bench";
const PICTURES = Number(process.argv[2] ?? 300);
/** Players begin with what is there already and catch up; that is over after so many seconds of stream. */
const CATCH_UP_S = 12;

const node = await StoaNode.start({ dev: true });
const chromium = await Browser.chromium();
try {
  await publishClock(await chromium.join(node, ROOM, "clock", { publish: ["microphone"] }));
  const { stream, playback } = await goLive(node, ROOM);
  console.log("| from the room to | p50 ms | p90 ms | goal ms |\n|---|---|---|---|");
  const token = await joinToken(ROOM, "viewer");
  await report("a WebRTC viewer of the room itself", 300, () => inBrowser(`${node.http}/whep/${ROOM}`, token));
  await report("a WebRTC viewer of the mix", 800, () => inBrowser(playback.whep));
  await report("an RTMP viewer that keeps no buffer (ffmpeg)", 1_500, () => byFfmpeg(playback.rtmp));
  await report("an HTTP-FLV viewer that keeps no buffer (ffmpeg)", 1_500, () => byFfmpeg(playback.flv));
  await report("the watch page by HTTP-FLV (mpegts.js)", 1_500, () => onPage(stream, "flv"));
  await report("the watch page by low-latency HLS (hls.js)", 4_000, () => onPage(stream, "hls"));
} finally {
  await chromium.close();
  await node.stop();
}

async function report(way, goal, look) {
  const seen = await look();
  console.log(`| ${way} | ${quantile(seen, 0.5)} | ${quantile(seen, 0.9)} | ${goal} |`);
}

async function inBrowser(url, token) {
  const viewer = await Viewer.start(chromium, url, token);
  await viewer.seesAndHears();
  await grows("frames by WHEP", async () => (await viewer.received()).frames, 90);
  const seen = await ages(viewer.page, PICTURES);
  await viewer.close();
  return seen;
}

async function byFfmpeg(url) {
  const eye = new Eye(url);
  await until("the player to have caught up", () => eye.seen.length > 25 * CATCH_UP_S);
  const before = eye.seen.length;
  await until("enough pictures", () => eye.seen.length >= before + PICTURES);
  await eye.close();
  return eye.seen.slice(before).map(({ age }) => age).sort((a, b) => a - b);
}

async function onPage(stream, way) {
  const page = await chromium.open(`${node.http}/watch/${stream}?way=${way}`);
  await grows(`the picture by ${way}`, () => page.evaluate(() => document.querySelector("video")?.currentTime ?? 0), CATCH_UP_S);
  const seen = await ages(page, PICTURES);
  await page.close();
  return seen;
}
