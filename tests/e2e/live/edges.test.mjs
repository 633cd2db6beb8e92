// docs/streaming/edges.md: edges in two tiers serve streams, apply the cluster's rules and change their upstreams.

import { strict as assert } from "node:assert";
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { copyFile, readdir, writeFile } from "node:fs/promises";
import { get } from "node:http";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { after } from "node:test";

import { Backend, configure, section } from "../../harness/callbacks.mjs";
import { Cluster } from "../../harness/cluster.mjs";
import { EDGE_KEY, metric, startEdge } from "../../harness/edge.mjs";
import { codeBlocks } from "../../harness/guide.mjs";
import { HttpsClient, selfSigned } from "../../harness/https.mjs";
import { STOA, StoaNode, WITH_KEY } from "../../harness/node.mjs";
import { freeBase } from "../../harness/ports.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { token } from "../../harness/token.mjs";
import { until, within } from "../../harness/wait.mjs";
import { Player, UNIQUE_FRAMES } from "./kit/player.mjs";
import { probe, push } from "./kit/stream.mjs";
import { Viewer } from "./kit/viewer.mjs";

const PLAY_KEY = "a-key-for-viewers";
const INVALID_CONFIGURATION = 78;

const liveSection = (edgeKeys = [EDGE_KEY], playKey = PLAY_KEY) =>
  `[live]\nedge_keys = ${JSON.stringify(edgeKeys)}\npush.open = true\nplay.keys = ["${playKey}"]\n` +
  'applications = [{ name = "*", stream = "{app}.{stream}" }]\n';

/** Answers as the viewer's query says. */
function decide({ query }) {
  const { refuse, fail, as: stream, user: viewer, lifetime } = Object.fromEntries(new URLSearchParams(query));
  if (fail) return Number(fail);
  return refuse ? { allow: false, message: refuse } : { allow: true, stream, viewer, lifetime };
}

const shared = stage({
  chromium: true,
  node: async (shared) => {
    shared.backend = await Backend.start(decide);
    return {
      config: liveSection() + section({ before: [{ url: shared.backend.url, kinds: ["play"], timeout_ms: 5000 }] }),
    };
  },
});
after(() => shared.backend?.close());

function signed(stream, { key = PLAY_KEY, expiry = "7FFFFFFF", ...more } = {}) {
  const txSecret = createHash("md5")
    .update(key + stream + expiry)
    .digest("hex");
  return new URLSearchParams({ txSecret, txTime: expiry, ...more });
}

const rtmp = (server, stream, query) => `rtmp://127.0.0.1:${server.base + 11}/live/${stream}?${signed(stream, query)}`;
const file = (server, stream, ending, query) => `${server.http}/live/${stream}${ending}?${signed(stream, query)}`;
const flv = (server, stream, query) => file(server, stream, ".flv", query);
const hls = (server, stream, query) => file(server, stream, ".m3u8", query);
const whep = (server, stream, query) => `${server.http}/whep/live/${stream}?${signed(stream, query)}`;
const unsigned = (url) => url.split("?")[0];

const edgeOf = (upstreams, name, options) => startEdge(upstreams, { name, ...options });
const metrics = (servers, name) => Promise.all(servers.map((server) => metric(server, name)));
const readiness = (...edges) => Promise.all(edges.map((edge) => statusOf(`${edge.http}/readyz`)));

async function ownNode(later, config = liveSection()) {
  const node = await StoaNode.start({ config });
  return later(Object.assign(node, { script: "node", close: () => node.stop() }));
}

async function twoTiers(node, later) {
  const upper = later(await edgeOf([node], "upper"));
  return { upper, lower: later(await edgeOf([upper], "lower")) };
}

async function goOnAir(node, stream, later, options) {
  const encoder = later(push(unsigned(rtmp(node, stream)), { ...UNIQUE_FRAMES, ...options }));
  await until("the stream to begin", async () => (await api(node, "GET", `/streams/${stream}`)).session);
  return encoder;
}

function becomes(what, look, expected) {
  return until(what, async () => {
    assert.deepEqual(await look(), expected);
    return true;
  });
}

async function statusOf(url, request) {
  const answer = await fetch(url, request);
  await answer.body?.cancel();
  return answer.status;
}

async function api(node, method, path) {
  const headers = { authorization: `Bearer ${await token({ roomRecord: true })}` };
  const answer = await fetch(`${node.http}/v1${path}`, { method, headers });
  const text = await answer.text();
  assert.ok(answer.ok, `${method} ${path}: ${answer.status} ${text}`);
  return text && JSON.parse(text);
}

/** The name of the error that a viewer is answered with, if any. */
async function errorAt(url, localAddress) {
  const [answer] = await once(get(url, { localAddress, agent: false }), "response");
  if (answer.statusCode !== 200) return (await json(answer)).name;
  answer.destroy();
}

/** Follows the last entry of each playlist down to the URL of a segment. */
async function newestSegment(url) {
  const answer = await fetch(url);
  const text = await answer.text();
  assert.equal(answer.status, 200, `${url}: ${text.slice(0, 200)}`);
  if (!text.startsWith("#EXTM3U")) return url;

  return newestSegment(
    new URL(
      text.split("\n").findLast((line) => line && !line.startsWith("#")),
      url,
    ),
  );
}

/** A lower edge with two upstreams and two viewers. `goOn` asserts that those still play what the node has. */
async function failoverStage(stream, later) {
  const [first, second] = await Promise.all(
    ["first", "second"].map(async (name) => later(await edgeOf([shared.node], name))),
  );
  const lower = later(await edgeOf([first, second], "lower"));
  await goOnAir(shared.node, stream, later);
  const reference = await later(new Player(flv(shared.node, stream))).plays(1);
  const players = await Promise.all([flv, rtmp].map((url) => later(new Player(url(lower, stream))).plays()));
  assert.deepEqual(await metrics([first, second], "stoa_edge_copies"), [1, 0]);

  const goOn = async (upstream) => {
    await becomes(`the copies from the ${upstream.identity} edge`, () => metric(upstream, "stoa_edge_copies"), 1);
    await Promise.all(players.map(async (player) => (await player.plays(30)).assertFollows(reference)));
  };
  return { first, second, lower, goOn };
}

/** The exit status and the output of an edge with this file, which must end by itself. */
async function runEdge(config, args, env) {
  const path = join(shared.node.data, "edge.toml");
  await writeFile(path, config);
  const options = { encoding: "utf8", timeout: 60_000, env: { ...process.env, ...env } };
  const { status, stdout, stderr } = spawnSync(STOA, ["edge", "--config", path, ...args], options);
  return { status, printed: stdout + stderr };
}

scenario(
  "the second tier plays every protocol from one copy, and the node counts its viewers",
  shared,
  async ({ room, later }) => {
    const { node, chromium } = shared;
    const { upper, lower } = await twoTiers(node, later);
    assert.equal(await errorAt(flv(lower, room)), "StreamNotFound");
    const encoder = await goOnAir(node, room, later);
    assert.equal(await metric(node, "stoa_edge_copies"), 0, "nothing is pulled without a viewer");

    await becomes("the stream's status at the edge", () => statusOf(flv(lower, room)), 200);
    const players = [flv(upper, room), flv(lower, room), rtmp(lower, room), hls(lower, room)].map((url) =>
      later(new Player(url)),
    );
    const viewer = later(await Viewer.start(chromium, whep(lower, room)));
    await Promise.all([viewer.seesAndHears(), ...players.map((player) => player.plays())]);
    assert.deepEqual(await metrics([node, upper, lower], "stoa_edge_copies"), [1, 1, 0]);
    assert.deepEqual(await metrics([node, upper, lower], "stoa_edge_links"), [1, 1, 0]);
    assert.deepEqual(await metrics([upper, lower], "stoa_live_remote_streams"), [1, 1]);

    const byProtocol = async () => (await api(node, "GET", `/streams/${room}`)).viewersByProtocol;
    await becomes("the viewers", byProtocol, { flv: 2, rtmp: 1, hls: 1, whep: 1 });
    const { edges, unreachedNodes } = await api(node, "GET", "/edges");
    edges.sort((a, b) => a.tier - b.tier);
    assert.deepEqual(unreachedNodes, []);
    assert.deepEqual(
      edges.map(({ id, version, node, ...rest }) => rest),
      [
        { name: "upper", tier: 1, draining: false, streams: 1, viewers: 1 },
        { name: "lower", tier: 2, draining: false, streams: 1, viewers: 4, upstream: edges[0].id },
      ],
    );

    const { pathname, search } = await newestSegment(hls(lower, room));
    const [atNode, atEdge] = await Promise.all(
      [node, lower].map(async ({ http }) => (await fetch(http + pathname + search)).arrayBuffer()),
    );
    assert.deepEqual(atEdge, atNode, "a segment has one name everywhere");
    assert.equal(await errorAt(lower.http + pathname), "StreamDenied", "a cached segment needs a signature too");

    await encoder.close("SIGTERM");
    await within("the stream's end to reach the second tier", players[1].ended);
    assert.deepEqual(await readdir(lower.data), [], "an edge writes no file");
  },
);

scenario(
  "an edge honours signatures, the back end's answers, disconnections and bans",
  shared,
  async ({ room, later }) => {
    const { node, chromium, backend } = shared;
    const { lower } = await twoTiers(node, later);
    await goOnAir(node, room, later);
    const watch = (stream, query) => later(new Player(flv(lower, stream, query))).plays(1);
    const [ada, eve, bob] = await Promise.all([
      watch(room, { user: "ada" }),
      watch(room, { user: "eve" }),
      watch("alias", { as: room }),
    ]);

    for (const url of [flv, hls]) {
      assert.equal(await errorAt(unsigned(url(lower, room))), "StreamDenied");
      assert.equal(await errorAt(url(lower, room, { key: "another" })), "StreamDenied");
      assert.equal(await errorAt(url(lower, room, { expiry: "60000000" })), "StreamDenied");
      assert.equal(await errorAt(url(lower, room, { refuse: "unpaid" }), "127.0.0.2"), "CallbackRefused");
      assert.equal(await errorAt(url(lower, room, { fail: "403" })), "CallbackRefused");
      assert.equal(await errorAt(url(lower, room, { fail: "500" })), "CallbackUnavailable");
    }
    const refused = backend.calls.filter(({ stream, query }) => stream === room && query === "refuse=unpaid");
    assert.deepEqual(
      refused.map(({ protocol, address }) => `${protocol} ${address}`),
      ["flv 127.0.0.2", "hls 127.0.0.2"],
    );

    assert.notEqual((await probe(rtmp(lower, room, { key: "another" }))).code, 0);
    assert.match((await probe(rtmp(lower, room, { refuse: "unpaid" }))).log.join("\n"), /unpaid/);
    assert.equal(
      later(await Viewer.start(chromium, whep(lower, room, { key: "another" }))).answer.name,
      "StreamDenied",
    );

    // The edge has the applications from its upstream. The back end gives `room` to whoever passes the signature.
    const inShop = (url, signedFor) =>
      url(lower, "cam")
        .replace("/live/", "/shop/")
        .replace(/\?.*/, `?${signed(signedFor, { as: room })}`);
    for (const url of [flv, hls]) {
      assert.equal(await errorAt(inShop(url, "shop.cam")), undefined);
      assert.equal(await errorAt(inShop(url, "cam")), "StreamDenied");
    }
    assert.equal(await statusOf(await newestSegment(inShop(hls, "shop.cam"))), 200);
    assert.equal(later(await Viewer.start(chromium, inShop(whep, "shop.cam"))).answer.status, 201);
    assert.equal(later(await Viewer.start(chromium, inShop(whep, "cam"))).answer.name, "StreamDenied");
    assert.deepEqual(
      backend.calls.filter(({ stream }) => stream === "shop.cam").map(({ app, protocol }) => `${app} ${protocol}`),
      ["shop flv", "shop hls", "shop whep"],
    );

    // The pattern `*` takes no path from the node. Under an application, this one would be refused as unsigned.
    const { paths } = await (await fetch(`${node.http}/v1/openapi.json`)).json();
    const roots = new Set(Object.keys(paths).map((path) => path.split("/")[1]));
    for (const root of [...roots, "assets", "console", "docs", "m", "mirror", "watch"].filter((it) => it !== "live")) {
      assert.notEqual(await statusOf(`${node.http}/${root}/cam.flv`), 403, root);
    }

    await api(node, "DELETE", `/streams/${room}/viewers?viewer=ada`);
    await api(node, "PUT", `/streams/${room}/viewers/ban?viewer=eve`);
    await within("two viewers to be disconnected", Promise.all([ada.ended, eve.ended]));
    await bob.plays();
    assert.equal(await errorAt(flv(lower, room, { user: "ada" })), undefined);
    assert.equal(await errorAt(hls(lower, room, { user: "eve" })), "StreamDenied");

    await api(node, "DELETE", `/streams/${room}/viewers/ban?viewer=eve`);
    await becomes("the end of the ban", () => statusOf(flv(lower, room, { user: "eve" })), 200);
  },
);

extended("edges give a link of the next broadcast no segment of the last", {}, async ({ room, later }) => {
  const node = await ownNode(later);
  const { upper, lower } = await twoTiers(node, later);
  const encoder = await goOnAir(node, room, later);
  const segment = await until("a segment", () => newestSegment(hls(lower, room)));
  assert.equal(await statusOf(segment), 200);

  await api(node, "DELETE", `/streams/${room}/publisher`);
  await within("the encoder to be disconnected", encoder.ended);
  await goOnAir(node, room, later);
  const expiry = "7FFFFFFE";
  await until("the next broadcast", () => newestSegment(hls(lower, room, { expiry })));
  const statusAt = (server) => statusOf(`${server.http}${segment.pathname}?${signed(room, { expiry })}`);
  assert.deepEqual(await Promise.all([node, upper, lower].map(statusAt)), [404, 404, 404]);
});

scenario("an edge takes no publisher and has no API, and its key opens none", shared, async ({ room, later }) => {
  const edge = later(await edgeOf([shared.node]));
  const bearer = (credential) => ({ headers: { authorization: `Bearer ${credential}` } });

  assert.notEqual(
    await within("the encoder's refusal", later(push(unsigned(rtmp(edge, room)), UNIQUE_FRAMES)).ended),
    0,
  );
  assert.equal(await statusOf(`${edge.http}/whip/live/${room}`, { method: "POST" }), 404);
  assert.equal(await statusOf(`${edge.http}/metrics`, { headers: { "x-forwarded-for": "192.0.2.7" } }), 404);

  for (const path of ["/v1/streams", "/v1/edges", "/v1/conversations"]) {
    assert.equal(await statusOf(edge.http + path, bearer(await token({ roomRecord: true }))), 404, path);
    for (const credential of [EDGE_KEY, await token({ roomRecord: true }, { secret: EDGE_KEY })]) {
      assert.equal(await statusOf(shared.node.http + path, bearer(credential)), 401, path);
    }
  }
  assert.equal(await statusOf(`${shared.node.http}/v1/edges`, bearer(await token({ roomRecord: true, room }))), 403);

  const stranger = later(await startEdge([shared.node], { dev: true, ready: false }));
  await until("the development key to be refused", () => metric(shared.node, "stoa_edge_refused_total"));
  assert.deepEqual(await readiness(edge, stranger), [200, 503]);
});

scenario(
  "viewers stay connected when the upper edge is killed, and see no frame twice or damaged",
  shared,
  async ({ room, later }) => {
    const { first, second, lower, goOn } = await failoverStage(room, later);

    await first.end("SIGKILL");
    await goOn(second);
    assert.equal(await metric(lower, "stoa_edge_failovers_total"), 1);
    await becomes(
      "the edges",
      async () => (await api(shared.node, "GET", "/edges")).edges.map(({ name }) => name).sort(),
      ["lower", "second"],
    );
    await becomes("the viewers", async () => (await api(shared.node, "GET", `/streams/${room}`)).viewers, 3);
  },
);

scenario(
  "the manual's configuration is valid, and a key that an edge does not read is refused by name",
  shared,
  async () => {
    const example = codeBlocks("docs/streaming/edges.md", "toml").find((block) => block.includes("[edge]"));
    const valid = example
      .replace("THE KEY", EDGE_KEY)
      .replaceAll(/https:[^"]+/g, (url) => `${shared.node.http}/${new URL(url).host}`);
    const checked = await runEdge(valid, ["--check"]);
    assert.equal(checked.status, 0, checked.printed);

    for (const [name, config, env] of [
      ["chat", `${valid}[chat]\nsign_up = true`],
      ["live.play", `${valid}[live.play]\nopen = true`],
      ["live.hls_window_s", valid, { STOA_LIVE__HLS_WINDOW_S: "30" }],
      ["keys", valid, WITH_KEY],
      ["colour", `${valid}colour = "red"`],
      ["edge.key", valid.replace(/^key.*/m, "")],
      ["edge.upstreams", valid.replace(/^upstreams.*/m, "")],
    ]) {
      const { status, printed } = await runEdge(config, ["--check"], env);
      assert.equal(status, INVALID_CONFIGURATION, `${name}: ${printed}`);
      assert.ok(printed.toLowerCase().includes(name), `${name}: ${printed}`);
    }
  },
);

extended(
  "an edge leaves a frozen upstream, learns of a ban that it missed, and returns",
  shared,
  async ({ room, later }) => {
    const { first, second, lower, goOn } = await failoverStage(room, later);
    const eve = await later(new Player(flv(lower, room, { user: "eve" }))).plays();
    const viewer = later(await Viewer.start(shared.chromium, whep(lower, room)));
    await viewer.seesAndHears();

    first.child.kill("SIGSTOP");
    await api(shared.node, "PUT", `/streams/${room}/viewers/ban?viewer=eve`);
    await goOn(second);
    await viewer.seesAndHears();
    await within("the banned viewer to be disconnected", eve.ended);
    await newestSegment(hls(lower, room));

    first.child.kill("SIGCONT");
    await becomes("the links", () => metrics([first, second], "stoa_edge_links"), [1, 0]);
    await goOn(first);
    assert.equal(await metric(second, "stoa_edge_copies"), 0);
  },
);

extended(
  "a draining edge sends edges away, and serves its own viewers until they leave",
  shared,
  async ({ room, later }) => {
    const { first, second, goOn } = await failoverStage(room, later);
    const player = await later(new Player(flv(first, room))).plays();
    const exited = once(first.child, "exit");

    first.child.kill("SIGTERM");
    await becomes("the readiness", () => readiness(first), [503]);
    await goOn(second);
    await player.plays();
    const { edges } = await api(shared.node, "GET", "/edges");
    assert.deepEqual(
      edges.filter(({ draining }) => draining).map(({ name }) => name),
      ["first"],
    );

    await player.close();
    assert.deepEqual(await within("the edge to exit", exited), [0, null]);

    const impatient = later(await edgeOf([shared.node], "impatient", { config: "drain_s = 1" }));
    await later(new Player(flv(impatient, room))).plays();
    assert.equal(await within("the end of drain_s", impatient.end("SIGTERM")), 0);
  },
);

extended(
  "two edges that name each other form no loop, and answer 503 while the node is away",
  shared,
  async ({ room, later }) => {
    const node = await ownNode(later);
    const base = await freeBase();
    const upper = later(await edgeOf([`http://127.0.0.1:${base}`, node], "upper"));
    const lower = later(await edgeOf([upper], "lower", { base }));
    // The announcement takes a moment to pass both edges, and a player gives up at a 404.
    const isAnnounced = () => becomes("the stream at the lower edge", () => statusOf(hls(lower, room)), 200);
    await goOnAir(node, room, later);
    await isAnnounced();
    const player = later(new Player(flv(lower, room)));

    // In these seconds the upper edge tries its first upstream again.
    await player.plays(12 * UNIQUE_FRAMES.fps);
    await becomes("the links", () => metrics([node, upper, lower], "stoa_edge_links"), [1, 1, 0]);
    assert.deepEqual(await metrics([upper, lower], "stoa_edge_failovers_total"), [0, 0]);

    await node.end("SIGKILL");
    await within("the stream to end", player.ended);
    await becomes("the answers", () => Promise.all([flv, hls].map((url) => statusOf(url(lower, room)))), [503, 503]);
    assert.deepEqual(await readiness(upper, lower), [503, 503]);
    assert.deepEqual(await metrics([upper, lower], "stoa_edge_linked"), [0, 0]);

    await node.spawn();
    await goOnAir(node, room, later);
    await becomes("the readiness", () => readiness(upper, lower), [200, 200]);
    await isAnnounced();
    await Promise.all([flv, hls].map((url) => later(new Player(url(lower, room))).plays()));
  },
);

extended(
  "an edge that starts before its upstream answers 503, and then knows the earlier bans",
  shared,
  async ({ room, later }) => {
    const base = await freeBase();
    await goOnAir(shared.node, room, later);
    await api(shared.node, "PUT", `/streams/${room}/viewers/ban?address=127.0.0.2`);
    const lower = later(await edgeOf([`http://127.0.0.1:${base}`], "lower", { ready: false }));
    for (const url of [`${lower.http}/readyz`, flv(lower, room), hls(lower, room)])
      assert.equal(await statusOf(url), 503, url);

    later(await edgeOf([shared.node], "upper", { base }));
    await becomes("the readiness", () => readiness(lower), [200]);
    assert.equal(await errorAt(flv(lower, room), "127.0.0.2"), "StreamDenied");

    const player = await later(new Player(flv(lower, room, { lifetime: 5 }))).plays(1);
    await within("the viewer's lifetime to end", player.ended);
  },
);

extended(
  "a reload changes the viewers' key at edges, and shuts an edge of the second tier out",
  shared,
  async ({ room, later }) => {
    const stolenKey = `${EDGE_KEY}-stolen`;
    const node = await ownNode(later, liveSection([EDGE_KEY, stolenKey]));
    const { upper, lower } = await twoTiers(node, later);
    const stolen = later(await edgeOf([upper, node], "stolen", { key: stolenKey }));
    await goOnAir(node, room, later);
    const [ofOldKey, leaving] = await Promise.all(
      [lower, stolen].map((edge) => later(new Player(flv(edge, room))).plays()),
    );

    const key = "a-renewed-key-for-viewers";
    await configure(node, liveSection([EDGE_KEY], key), {});
    await within("the stolen edge's stream to end", leaving.ended);
    await within("the viewer with the old key to be disconnected", ofOldKey.ended);
    const staying = await later(new Player(flv(lower, room, { key }))).plays();
    assert.deepEqual(await readiness(lower, stolen), [200, 503]);
    assert.deepEqual(await metrics([node, upper], "stoa_edge_copies"), [1, 1]);
    assert.equal(await errorAt(flv(lower, room)), "StreamDenied");

    await configure(node, liveSection([], key), {});
    await within("the other edges' stream to end", staying.ended);
    await becomes("the edges", async () => (await api(node, "GET", "/edges")).edges, []);
  },
);

extended(
  "an edge serves HTTPS and RTMPS, verifies its upstream, and reads a renewed certificate",
  shared,
  async ({ room, later }) => {
    const identity = selfSigned(shared.node.data, "first");
    const renewed = selfSigned(shared.node.data, "second");
    const port = await freeBase();
    const secure = { http: `https://127.0.0.1:${port}` };
    const config = `[tls]\ncertificate = "${identity.certificate}"\nkey = "${identity.key}"\nbind = "127.0.0.1"\nport = ${port}\n`;
    const upper = later(await edgeOf([shared.node], "upper", { config }));
    const doubting = later(await edgeOf([secure], "doubting", { ready: false }));
    const lower = later(await edgeOf([secure], "lower", { env: { SSL_CERT_FILE: identity.certificate } }));
    await goOnAir(shared.node, room, later);

    const rtmps = `rtmps://127.0.0.1:${upper.base + 10}/live/${room}?${signed(room)}`;
    const urls = [flv(lower, room), hls(lower, room), flv(secure, room), rtmps];
    const [player] = await Promise.all(urls.map((url) => later(new Player(url)).plays()));
    assert.equal((await later(new HttpsClient(port, identity.pem)).ask("/metrics")).status, 404);
    assert.deepEqual(await readiness(doubting), [503]);
    assert.match(doubting.tail(), /certificate/i);

    await copyFile(renewed.key, identity.key);
    await copyFile(renewed.certificate, identity.certificate);
    await until("the new certificate", () => new HttpsClient(port, renewed.pem).certificate());
    await player.plays();
  },
);

scenario(
  "viewers at an edge go on when the publisher moves among three nodes, and when the edge's node dies",
  shared,
  async ({ room, later }) => {
    const cluster = later(await Cluster.start(3, () => ({ sections: liveSection() })));
    const [first, second, third] = cluster.all;
    const edge = later(await edgeOf([second, first]));
    const listed = async () => {
      const { edges, unreachedNodes } = await api(third, "GET", "/edges");
      return { nodes: edges.map(({ node }) => node), unreachedNodes };
    };

    const encoder = await goOnAir(first, room, later);
    await becomes("the stream's status at the edge", () => statusOf(flv(edge, room)), 200);
    const player = await later(new Player(flv(edge, room))).plays();
    await becomes("the viewers", async () => (await api(third, "GET", `/streams/${room}`)).viewers, 1);
    assert.deepEqual(await listed(), { nodes: [2], unreachedNodes: [] });
    await newestSegment(hls(edge, room));

    await encoder.close("SIGKILL");
    later(push(unsigned(rtmp(third, room)), UNIQUE_FRAMES));
    await becomes("the origin", async () => (await api(second, "GET", `/streams/${room}`)).node, 3);
    await player.plays(60);
    const byHls = await later(new Player(hls(edge, room))).plays();

    await second.end("SIGKILL");
    await becomes("the edge's node", listed, { nodes: [1], unreachedNodes: [2] });
    await Promise.all([player.plays(60), byHls.plays(60)]);

    await third.end("SIGKILL");
    await until("the edge to learn of the lost quorum", () =>
      edge.log.some((line) => line.includes(first.http) && line.includes("not ready")),
    );
    assert.deepEqual(await readiness(edge), [200], "an upstream that is not ready is better than none");
  },
);

extended(
  "the second tier serves renditions and captions, also under the back end's alias",
  shared,
  async ({ room, later }) => {
    const { lower } = await twoTiers(shared.node, later);
    await goOnAir(shared.node, room, later, { size: "854x480", fps: 10 });

    await until("a rendition to be listed", async () =>
      (await (await fetch(file(lower, room, "/all.m3u8"))).text()).includes("360/index.m3u8"),
    );
    const rendition = file(lower, room, "/360/index.m3u8");
    await later(new Player(rendition)).plays();
    assert.equal((await probe(rendition, 1)).streams.find(({ height }) => height).height, 360);
    assert.equal(await statusOf(file(lower, room, "/captions/index.m3u8")), 200);
    assert.match((await newestSegment(file(lower, "alias", "/all.m3u8", { as: room }))).pathname, /^\/live\/alias\//);
  },
);

extended(
  "an edge keeps its limits, and stops pulling after the last viewer has left",
  shared,
  async ({ room, later }) => {
    const other = `other-${room}`;
    const edge = later(await edgeOf([shared.node], "small", { config: "[live]\nstreams_max = 1\nviewers_max = 2" }));
    await Promise.all([room, other].map((stream) => goOnAir(shared.node, stream, later)));

    const first = await later(new Player(flv(edge, room))).plays();
    assert.equal(await statusOf(flv(edge, other)), 503);
    const second = await later(new Player(rtmp(edge, room))).plays();
    assert.equal(await statusOf(flv(edge, room)), 503);

    await Promise.all([first.close(), second.close()]);
    await becomes("the copies", () => metric(shared.node, "stoa_edge_copies"), 0);
    await becomes("the other stream's status", () => statusOf(flv(edge, other)), 200);
  },
);

extended("a chain behind a development node has at most eight edges", shared, async ({ room, later }) => {
  const node = await StoaNode.start({ dev: true });
  later({ log: node.log, close: () => node.stop() });
  let last = node;
  for (let tier = 1; tier <= 8; tier += 1) last = later(await startEdge([last], { dev: true }));
  const ninth = later(await startEdge([last], { dev: true, ready: false }));

  await goOnAir(node, room, later);
  await Promise.all([flv, hls].map((url) => later(new Player(unsigned(url(last, room)))).plays()));
  await becomes("the viewers", async () => (await api(node, "GET", `/streams/${room}`)).viewers, 2);
  assert.deepEqual(await readiness(last, ninth), [200, 503]);
});
