// A stream is the same at every node: it has one publisher, and one set of HLS files.

import { strict as assert } from "node:assert";
import { createHash } from "node:crypto";
import { after, before } from "node:test";

import { Balancer } from "../../harness/balancer.mjs";
import { Browser } from "../../harness/browser.mjs";
import { Cluster } from "../../harness/cluster.mjs";
import { DeployedBalancer } from "../../harness/deployed.mjs";
import { ROOT } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { token } from "../../harness/token.mjs";
import { until } from "../../harness/wait.mjs";
import { push } from "./kit/stream.mjs";

const PLAY_KEY = "a key for viewers, long enough to be one";
const env = { STOA_LIVE__PUSH__OPEN: "true", STOA_LIVE__PLAY__KEYS: JSON.stringify([PLAY_KEY]) };

const shared = stage({ node: false });
before(async () => (shared.cluster = await Cluster.start(3, () => ({ env }))));
after(() => shared.cluster?.close());

const encoder = (node, stream) => push(`rtmp://127.0.0.1:${node.base + 11}/live/${stream}`, { size: "160x90", fps: 25 });

/** The signed query of one viewer. */
function signature(stream, viewer = 0) {
  const time = (0x7fff_0000 + viewer).toString(16).toUpperCase();
  return `txSecret=${createHash("md5").update(PLAY_KEY + stream + time).digest("hex")}&txTime=${time}`;
}

async function listed(node, stream) {
  const authorization = `Bearer ${await token({ roomRecord: true }, { identity: "backend" })}`;
  const { lives = [] } = await (await fetch(`${node.http}/v1/streams`, { headers: { authorization } })).json();
  return lives.find((live) => live.stream === stream);
}

/** Waits until every node says that the node `id` has the stream. */
async function allName(cluster, stream, id) {
  for (const node of cluster.all) {
    await until(`node ${id} to have the stream`, async () => {
      const found = await listed(node, stream);
      return found?.live && found.node === id;
    });
  }
}

async function counter(node, name) {
  const text = await (await fetch(`${node.http}/metrics`)).text();
  return Number(new RegExp(`^${name} (\\S+)$`, "m").exec(text)?.[1] ?? 0);
}

/** The paths that a playlist names, in tags too. */
function named(playlist, path) {
  const names = [...playlist.matchAll(/URI="([^"]+)"|^([^#\n].*)$/gm)].map(([, inTag, alone]) => inTag ?? alone);
  return names.map((name) => new URL(name, `http://any${path}`)).map((url) => url.pathname + url.search);
}

scenario("a second encoder is refused at another node until the first is silent, which then is dropped", shared, async ({ room, later }) => {
  const { cluster } = shared;
  const [first, second] = cluster.all;
  const main = later(encoder(first, room));
  await allName(cluster, room, 1);

  const refused = later(encoder(second, room));
  assert.notEqual(await refused.ended, 0);
  assert.match(refused.log.join("\n"), /another publisher holds this stream/);

  main.child.kill("SIGSTOP");
  let spare = refused;
  await until("the spare encoder to be admitted", async () => {
    if (spare.child.exitCode !== null) spare = later(encoder(second, room));
    return (await listed(second, room)).node === 2;
  });
  await allName(cluster, room, 2);
  main.child.kill("SIGCONT");
  assert.notEqual(await main.ended, 0);
  assert.equal(spare.child.exitCode, null);
});

extended("HLS with parts, renditions and captions plays through nginx and HAProxy, and to its end", shared, async ({ room, later }) => {
  const { cluster } = shared;
  const [origin, edge] = cluster.all;
  const sending = later(push(`rtmp://127.0.0.1:${origin.base + 11}/live/${room}`, { size: "428x400", fps: 25 }));
  await allName(cluster, room, 1);

  for (const program of ["nginx", "haproxy"]) {
    const front = later(await DeployedBalancer.start(program, cluster.all.map((node) => node.base)));
    const load = async (path) => {
      const { status, body } = await front.ask(path);
      assert.equal(status, 200, `${program}: ${path}: ${body}`);
      return body;
    };
    const all = `/live/${room}/captions/all.m3u8?${signature(room)}`;
    const playlists = named(await load(all), all);
    assert.deepEqual(playlists.map((path) => path.split(/[/?]/)[3]), ["captions", "index.m3u8", "360"]);
    // Each round begins at another node.
    for (const path of playlists.flatMap((path) => [path, path])) {
      const files = named(await load(path), path);
      for (const file of [files[0], ...files.slice(-3)]) await load(file);
    }
  }

  const index = (node, viewer, more = "") => fetch(`${node.http}/live/${room}/index.m3u8?${signature(room, viewer)}${more}`);
  const [, next] = await until("a hinted part", async () => /-(\d+)\.\d+\.m4s[^\n]*\n$/.exec(await (await index(edge, 0)).text()));
  const viewers = Array.from({ length: 20 }, (_, viewer) => viewer);
  const asked = await counter(edge, "stoa_hls_relay_requests_total");
  const reloads = await Promise.all(viewers.map(async (viewer) => (await index(edge, viewer, `&_HLS_msn=${Number(next) + 1}`)).text()));
  for (const viewer of viewers) assert.ok(reloads[viewer].includes(`-${next}.m4s?${signature(room, viewer)}\n`), reloads[viewer]);
  const segment = new RegExp(`^\\w+-${next}\\.m4s`, "m").exec(reloads[0])[0];
  const bytes = (node, viewer) => fetch(`${node.http}/live/${room}/${segment}?${signature(room, viewer)}`).then((answer) => answer.bytes());
  const original = await bytes(origin, 0);
  for (const viewer of viewers) assert.deepEqual(await bytes(edge, viewer), original);
  assert.equal(await counter(edge, "stoa_hls_relay_requests_total"), asked + 2, "one playlist and one segment for all viewers");
  assert.equal((await fetch(`${edge.http}/live/${room}/${segment}?${signature("other")}`)).status, 403);
  assert.ok((await listed(edge, room)).viewers > 0);

  await sending.close("SIGINT");
  await until("the announcement to end", async () => !(await listed(edge, room))?.live);
  for (const node of cluster.all) await until("the end", async () => (await (await index(node, 0)).text()).endsWith("#EXT-X-ENDLIST\n"));
});

scenario("hls.js behind a balancer goes on when the origin dies and the encoder returns at another node", {}, async ({ room, later }) => {
  const cluster = later(await Cluster.start(3, () => ({ env })));
  const [first, , third] = cluster.all;
  later(encoder(first, room));
  await allName(cluster, room, 1);
  const front = later(await Balancer.start(cluster.all, { silenceMs: 30_000 }));

  const chromium = later(await Browser.lightChromium());
  const page = later(await chromium.open(`${front.http}/healthz`));
  await page.addScriptTag({ path: `${ROOT}/tests/node_modules/hls.js/dist/hls.min.js` });
  await page.evaluate((source) => {
    window.video = Object.assign(document.body.appendChild(document.createElement("video")), { muted: true, autoplay: true });
    window.hls = new Hls();
    window.faults = [];
    hls.on(Hls.Events.ERROR, (_, { fatal, details }) => fatal && faults.push(details));
    hls.loadSource(source);
    hls.attachMedia(video);
  }, `${front.http}/live/${room}.m3u8?${signature(room)}`);
  const seen = () => page.evaluate(() => ({ frames: video.getVideoPlaybackQuality().totalVideoFrames, faults }));
  const plays = async (frames) => {
    const goal = (await seen()).frames + frames;
    await until(`${frames} more frames`, async () => {
      const now = await seen();
      assert.deepEqual(now.faults, []);
      return now.frames >= goal;
    });
  };
  await plays(25);

  await first.end("SIGKILL");
  later(encoder(third, room));
  await plays(400);
});
