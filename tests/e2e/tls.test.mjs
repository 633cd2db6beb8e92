// HTTPS from certificate files, on two nodes. The first shares its port with TURN and sends HSTS.

import { strict as assert } from "node:assert";
import { copyFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before } from "node:test";

import { backendToken, Chatter, privately } from "../harness/chat.mjs";
import { Cluster } from "../harness/cluster.mjs";
import { DOMAIN, expiry, HttpsClient, selfSigned } from "../harness/https.mjs";
import { freeBase } from "../harness/ports.mjs";
import { extended, scenario } from "../harness/scenario.mjs";
import { Signal } from "../harness/signal.mjs";
import { joinToken, token } from "../harness/token.mjs";
import { TurnClient } from "../harness/turn.mjs";
import { grows, until } from "../harness/wait.mjs";
import { push } from "./live/kit/stream.mjs";

// For the WebSocket clients, which take no CA. HttpsClient verifies regardless.
process.env.NODE_TLS_REJECT_UNAUTHORIZED = "0";

const PROTOCOLS = ["h2", "http/1.1"];
const folder = mkdtempSync(join(tmpdir(), "stoa-tls-"));
const pairs = [selfSigned(folder, "served"), selfSigned(folder, "rsa", "rsa:2048"), selfSigned(folder, "ec")];
const [files, ca] = [pairs[0], pairs.map(({ pem }) => pem)];
const [shared, ports] = [{}, {}];

before(async () => {
  shared.cluster = await Cluster.start(2, async (id) => {
    const port = (ports[id] = await freeBase());
    const env = {
      STOA_TLS__CERTIFICATE: files.certificate, STOA_TLS__KEY: files.key, STOA_TLS__DIRECTORY: `https://127.0.0.1:${port}/unused`,
      STOA_TLS__BIND: "127.0.0.1", STOA_TLS__PORT: `${port}`, STOA_TLS__REDIRECT_PORT: `${port + 1}`,
      ...(id === 1 && { STOA_TLS__HSTS_S: "600", STOA_TURN__TCP_PORT: `${port}`, STOA_TURN__DOMAIN: DOMAIN }),
    };
    // Only `/v1/token` of --dev tells which URL the node takes for its own.
    return { dev: true, env };
  });
  await shared.cluster.linked();
  [shared.node] = shared.cluster.all;
});

after(async () => {
  await shared.cluster?.close();
  rmSync(folder, { recursive: true });
});

const clientOf = (id, protocol, more) => new HttpsClient(ports[id], ca, { protocol, ...more });
const bearer = (token) => ({ authorization: `Bearer ${token}` });
const post = (headers, body) => ({ method: "POST", headers: { "content-type": "application/json", ...headers }, body: JSON.stringify(body) });
/** Repeats a request that may meet an election, or a stream that is not there yet. */
const eventually = (client, path, request) => until(path, () => client.ok(path, request));

const ice = (ufrag) => `a=ice-ufrag:${ufrag}\r\na=ice-pwd:${ufrag.repeat(6)}\r\n`;
const offer = (direction) => ["v=0", "o=- 1 1 IN IP4 127.0.0.1", "s=-", "t=0 0", "a=group:BUNDLE 0", "m=audio 9 UDP/TLS/RTP/SAVPF 111", "c=IN IP4 0.0.0.0", "a=mid:0",
  `a=${direction}`, "a=rtcp-mux", "a=setup:actpass", `a=fingerprint:sha-256 ${Array(32).fill("AA").join(":")}`, "a=rtpmap:111 opus/48000/2", ice("abcd")].join("\r\n");

for (const protocol of PROTOCOLS) {
  scenario(`pages and APIs answer over ${protocol}, with URLs that lead back there`, shared, async ({ room, later }) => {
    const client = later(clientOf(1, protocol));
    const page = await client.ok("/");
    assert.match(page.text, /<html/);
    assert.equal(page.headers["strict-transport-security"], "max-age=600");
    assert.equal((await later(clientOf(2, protocol, { maxVersion: "TLSv1.2" })).ok("/")).headers["strict-transport-security"], undefined);
    for (const path of ["/", "/v1/nodes", "/v1/nothing"]) assert.equal((await client.ask(path, { method: "HEAD" })).text, "");
    assert.equal(JSON.parse((await client.ok("/v1/token", post({}, { room, identity: "ana" }))).text).url, `wss://${DOMAIN}:${ports[1]}`);

    const path = "/twirp/livekit.Ingress/CreateIngress";
    const headers = bearer(await token({ ingressAdmin: true }, { identity: "backend", metadata: "x".repeat(30_000) }));
    const ingress = { inputType: "WHIP_INPUT", roomName: room, participantIdentity: "obs" };
    assert.equal(JSON.parse((await eventually(client, path, post(headers, ingress))).text).url, `${client.origin}/whip/${room}`);
    const claimed = post({ ...headers, "x-stoa-tls": "1", "x-forwarded-proto": "https" }, { ...ingress, participantIdentity: "plain" });
    assert.match(await until("an ingress", async () => (await (await fetch(shared.node.http + path, claimed)).json()).url), /^http:/);
  });

  scenario(`metrics over ${protocol} are for operators alone`, shared, async ({ room, later }) => {
    const client = later(clientOf(1, protocol));
    for (const path of ["/metrics", "//metrics", "/metrics?a"]) assert.equal((await client.ask(path)).status, 401, path);
    assert.equal((await client.ask("/metrics", { headers: bearer(await joinToken(room, "ana")) })).status, 403);
    const operator = JSON.parse((await client.ok("/v1/token", post({}, { console: true }))).text).token;
    assert.match((await client.ok("/metrics", { headers: bearer(operator) })).text, /^stoa_tls_/m);
  });

  scenario(`WHIP and WHEP work over ${protocol}, also forwarded by another node`, shared, async ({ room, later }) => {
    const [host, other] = [1, 2].map((id) => later(clientOf(id, protocol)));
    const resources = [];
    for (const [kind, direction] of [["whip", "sendonly"], ["whep", "recvonly"]]) {
      const headers = bearer(await joinToken(room, kind));
      const created = await eventually(host, `/${kind}/${room}`, { method: "POST", headers: { ...headers, "content-type": "application/sdp" }, body: offer(direction) });
      assert.match(created.text, new RegExp(` ${ports[1]} typ host tcptype passive`));
      resources.unshift([created.headers.location, headers]);
    }
    for (const [location, headers] of resources) {
      const restart = { method: "PATCH", headers: { ...headers, "content-type": "application/trickle-ice-sdpfrag", "if-match": "*" }, body: ice("efgh") };
      assert.match((await eventually(other, location, restart)).text, /a=ice-ufrag:/);
      await eventually(other, location, { method: "DELETE", headers });
    }
  });
}

scenario("signalling and chat use WebSockets over TLS, which HTTP/2 does not offer", shared, async ({ room, later }) => {
  const [first, second] = [1, 2].map((id) => ({ ws: `wss://127.0.0.1:${ports[id]}` }));
  const access = await joinToken(room, "ana");
  const open = async (node, options) => later(await until("a socket", () => Signal.open(node, access, options).then((signal) => signal.socket && signal)));
  const { value } = await (await open(first)).told("join");
  // The second node may not have applied the join yet, or a busy host may answer it too late.
  const resumed = await until("the resume to be forwarded", async () => {
    const signal = await open(second, { query: `protocol=17&reconnect=1&sid=${value.participant.sid}` });
    return (await until("a first message", () => signal.messages[0])).case === "reconnect" && signal;
  });
  await resumed.answers();

  const client = later(clientOf(1));
  await eventually(client, "/v1/accounts/import", post(bearer(backendToken()), { accounts: [{ user: "ana" }, { user: "ben" }] }));
  const connect = async (node, user) => later(await until(`${user} to connect`, () => Chatter.connect(node, user)));
  const [ana, ben] = [await connect(first, "ana"), await connect(second, "ben")];
  await until("a message to be sent", () => ana.send("ben", "hello"));
  await ben.has(privately("ana", "ben"), 1);
  const { enableConnectProtocol, maxConcurrentStreams } = client.session.remoteSettings;
  assert.deepEqual([enableConnectProtocol, maxConcurrentStreams], [false, 100]);
});

scenario("HTTP-FLV, low-latency HLS and recordings are served over both protocols", shared, async ({ later }) => {
  const { node } = shared;
  const clients = PROTOCOLS.map((protocol) => later(clientOf(1, protocol)));
  const headers = bearer(await token({ roomRecord: true }, { identity: "recorder" }));
  await eventually(clients[0], "/v1/streams/show/recording", { method: "PUT", headers });
  later(push(`rtmp://127.0.0.1:${node.base + 11}/live/show`, { size: "320x180" }));
  await Promise.all(clients.map(async (client) => {
    const { stream } = await until("the stream", () => client.open("/live/show.flv").then((flv) => (flv.status === 200 ? flv : void flv.stream.resume())));
    let flv = Buffer.alloc(0);
    for await (const chunk of stream) if ((flv = Buffer.concat([flv, chunk])).length > 150_000) break;
    assert.ok(flv.length > 150_000 && flv.toString("latin1", 0, 3) === "FLV");

    const follow = (from, uri) => new URL(uri, client.origin + from).href.slice(client.origin.length);
    const lastUri = (text) => text.match(/^[^#\n].*$/gm).at(-1);
    const playlist = follow("/live/", lastUri((await eventually(client, "/live/show.m3u8")).text));
    await until("a hinted part, a blocking reload and a segment", async () => {
      const { text } = await client.ok(playlist);
      assert.ok((await client.ok(follow(playlist, /PRELOAD-HINT:.*URI="([^"]+)"/.exec(text)[1]))).bytes.includes("moof"));
      const next = Number(/MEDIA-SEQUENCE:(\d+)/.exec(text)[1]) + text.split("#EXTINF").length - 1;
      const reloaded = await client.ok(`${playlist}${playlist.includes("?") ? "&" : "?"}_HLS_msn=${next}`);
      const segment = follow(playlist, lastUri(reloaded.text));
      assert.notEqual(lastUri(reloaded.text), lastUri(text));
      return (await client.ok(segment)).bytes.equals(Buffer.from(await (await fetch(node.http + segment)).arrayBuffer()));
    });
  }));
  const listing = await eventually(clients[0], "/v1/streams", { headers });
  assert.ok(listing.text.includes(`"${clients[0].origin}/live/show.flv`), listing.text);
  const { name } = await until("a recording", async () => {
    await clients[0].ask("/v1/streams/show/recording", { method: "DELETE", headers });
    return JSON.parse((await clients[0].ok("/v1/recordings", { headers })).text).recordings[0];
  });
  const whole = Buffer.from(await (await fetch(`${node.http}/v1/recordings/${name}`, { headers })).arrayBuffer());
  for (const client of clients) {
    assert.ok((await client.ok(`/v1/recordings/${name}`, { headers })).bytes.equals(whole));
    assert.equal((await client.ok(`/v1/recordings/${name}`, { headers: { ...headers, range: "bytes=4-7" } })).text, "ftyp");
  }
});

scenario("TURN over TLS has the port and the certificate of HTTPS", shared, async ({ room, later }) => {
  const { headers } = await later(clientOf(1)).ok(`/whip/${room}`, { method: "OPTIONS", headers: bearer(await joinToken(room, "ana")) });
  const [, url, username, credential] = /<(turns:[^>]+)>; rel="ice-server"; username="([^"]+)"; credential="([^"]+)"/.exec(headers.link);
  assert.equal(url, `turns:${DOMAIN}:${ports[1]}?transport=tcp`);
  const socket = await clientOf(1, "stun.turn").connect();
  const turn = later(new TurnClient("127.0.0.1", ports[1], { username, credential }));
  // Each response is one TLS record, and so arrives whole.
  socket.on("data", (record) => socket.emit("message", record));
  turn.socket = Object.assign(socket, { send: (packet) => socket.write(packet), close: () => socket.destroy() });
  assert.equal(await turn.allocate(), 0);
  assert.equal(await turn.permit({ address: "127.0.0.1", port: shared.node.udp[0] }), 0);
});

scenario("the redirect port answers 308, and the plain port is unchanged", shared, async () => {
  const ask = (path, method) => fetch(`http://127.0.0.1:${ports[1] + 1}${path}`, { method, redirect: "manual" });
  const { status, headers } = await ask("/whip/a?b=c", "POST");
  assert.deepEqual([status, headers.get("location")], [308, `https://127.0.0.1:${ports[1]}/whip/a?b=c`]);
  assert.equal((await ask("/.well-known/acme-challenge/none")).status, 404);
  const plain = await fetch(`${shared.node.http}/healthz`);
  assert.deepEqual([plain.status, plain.headers.get("strict-transport-security")], [200, null]);
});

extended("no request fails while the files are swapped one after the other", shared, async ({ later }) => {
  const [{ node }, [, rsa, ec], failures] = [shared, pairs, []];
  let [answered, isOver] = [0, false];
  const load = [...PROTOCOLS, ...PROTOCOLS].map(async (protocol) => {
    const client = later(clientOf(1, protocol));
    while (!isOver) await client.ok("/healthz").then(() => (answered += 1), (error) => failures.push(error.message));
  });
  const { close: stop } = later({ close: () => (isOver = true) && Promise.all(load) });
  const serves = async ({ serial }) => {
    await until("the certificate", async () => (await clientOf(1).certificate()).serialNumber === serial);
    await grows("answered requests", () => answered, 30);
  };

  copyFileSync(rsa.certificate, files.certificate);
  await until("the mismatch to be noticed", () => node.log.some((line) => /certificate not updated.*does not fit/.test(line)));
  await serves(files);
  copyFileSync(rsa.key, files.key);
  await serves(rsa);
  for (const pair of [ec, rsa, ec]) {
    for (const file of ["key", "certificate"]) copyFileSync(pair[file], files[file]);
    const began = performance.now();
    node.child.kill("SIGHUP");
    await serves(pair);
    console.log(`swapped by a reload within ${Math.round(performance.now() - began)} ms`);
  }
  await stop();
  console.log(`${answered} requests during four swaps`);
  assert.deepEqual(failures, []);
  assert.equal(await expiry(node), Date.parse((await clientOf(1).certificate()).validTo) / 1000);
});

scenario("a node does not start with another certificate's key", shared, async () => {
  const [, node] = shared.cluster.all;
  await node.end();
  Object.assign(node.env, { STOA_TLS__CERTIFICATE: pairs[1].certificate, STOA_TLS__KEY: pairs[2].key });
  assert.match((await node.failsToStart()).printed, /tls\.certificate .*rsa\.crt with tls\.key .*ec\.key: the key does not fit/);
});
