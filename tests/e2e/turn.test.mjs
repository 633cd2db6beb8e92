// The embedded TURN server and the shared TCP port. Nodes run in network namespaces, which give them port 443 and a
// firewall; Firefox also ignores relays on loopback. TURN_JOINS sets how many joins a printed median is taken from.

import "../harness/own-network.mjs";

import { strict as assert } from "node:assert";
import { execFileSync } from "node:child_process";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before } from "node:test";

import { Browser } from "../harness/browser.mjs";
import { Cluster } from "../harness/cluster.mjs";
import { Network } from "../harness/network.mjs";
import { OWN_ADDRESS, StoaNode } from "../harness/node.mjs";
import { extended, scenario } from "../harness/scenario.mjs";
import { joinToken } from "../harness/token.mjs";
import { TurnClient } from "../harness/turn.mjs";
import { until } from "../harness/wait.mjs";

const JOINS = Number(process.env.TURN_JOINS ?? 1);
const URLS = { udp: "^turn:.*udp$", tcp: "^turn:.*tcp$", tls: "^turns:" };
/** Firefox does not use TURN over TLS with an IP address. Both browsers resolve this name to the first namespace. */
const DOMAIN = "turn.test";
const publish = ["camera", "microphone"];
const shared = {};
let network;

before(async () => {
  network = await Network.create(3);
  // Browsers may send from any address of the machine.
  for (const id of network.ids) await network.inside(id, "ip", "route", "add", "default", "via", network.host(254));
  shared.node = await startNode(`udp_port = 3478\ntcp_port = 443\ndomain = "${DOMAIN}"`);
  const args = ["--ignore-certificate-errors", `--host-resolver-rules=MAP ${DOMAIN}* ${network.host(1)}`];
  const prefs = { "network.dns.forceResolve": network.host(1) };
  shared.chromium = Object.assign(await Browser.lightChromium(args), { camera: "h180" });
  shared.firefox = Object.assign(await Browser.firefox({ acceptInsecureCerts: true, prefs }), { camera: "h180" });
});

after(async () => {
  await shared.chromium?.close();
  await shared.firefox?.close();
  await shared.node?.stop();
  await network?.close();
});

/** A node in the first namespace with a self-signed certificate, whose `[turn]` section goes on with `settings`. */
function startNode(settings, announced = network.host(1)) {
  const [host, data] = [network.host(1), mkdtempSync(join(tmpdir(), "stoa-e2e-"))];
  const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem -out cert.pem -subj /CN=${DOMAIN}`;
  const extensions = ["-addext", `subjectAltName=DNS:${DOMAIN}`, "-addext", "basicConstraints=CA:FALSE"];
  execFileSync("openssl", [...request.split(" "), ...extensions], { cwd: data, stdio: "ignore" });
  const turn = `http = true\ncert_file = "cert.pem"\nkey_file = "key.pem"\n${settings}`;
  const config = `[rtc]\nnode_ips = ["${announced}"]\n[turn]\n${turn}\n`;
  return StoaNode.start({ config, data, host, under: network.under(1), env: { ...OWN_ADDRESS, STOA_LIVE__PLAY__OPEN: "true" } });
}

/** Drops everything that comes to the first namespace but one TCP port, until closed. */
async function firewall(port) {
  const append = (...rule) => network.inside(1, "iptables", "-w", "-A", "INPUT", "-i", "eth0", ...rule);
  await append("-p", "tcp", "--dport", `${port}`, "-j", "ACCEPT");
  await append("-j", "DROP");
  return { close: () => network.heal() };
}

/** In a page: peer connections use `policy`, and only those of the server's URLs that match `pattern`. */
function restrictIce(policy, pattern) {
  const restrict = (config = {}) => {
    const servers = (config.iceServers ?? []).map((server) => ({ ...server, urls: server.urls.filter((url) => url.match(pattern)) }));
    return { ...config, iceTransportPolicy: policy, iceServers: servers.filter(({ urls }) => urls.length > 0) };
  };
  window.RTCPeerConnection = class extends RTCPeerConnection {
    constructor(config) {
      super(restrict(config));
    }

    setConfiguration(config) {
      super.setConfiguration(restrict(config));
    }
  };
}

/** Joins ana's room, prints the time to her first frame, and returns the participant. */
async function watchAna(label, browser, url, { room, later }, ice) {
  const times = [];
  let viewer;
  while (times.length < JOINS) {
    await viewer?.close();
    viewer = later(await browser.participant(`${label} ${times.length}`.replaceAll(" ", "-")));
    if (ice) await viewer.run(restrictIce, ...ice);
    await viewer.connect(url, await joinToken(room, viewer.identity));
    const { at } = await viewer.event("firstFrame", ({ identity }) => identity === "ana");
    times.push(Math.round(at - (await viewer.run(() => window.joinBeganAt))));
  }
  console.log(`${browser.kind}, ${label}: first frame after ${times.sort((a, b) => a - b)[JOINS >> 1]} ms (median of ${JOINS})`);
  await viewer.sees("ana");
  return viewer;
}

/** The servers in a response's `Link` headers. */
function iceServers(link) {
  const links = (link ?? "").matchAll(/<([^>]+)>; rel="ice-server"; username="([^"]+)"; credential="([^"]+)"/g);
  return [...links].map(([, urls, username, credential]) => ({ urls, username, credential }));
}

async function discover(node, path, token) {
  const response = await fetch(node.http + path, { method: "OPTIONS", headers: token ? { authorization: `Bearer ${token}` } : {} });
  return iceServers(response.headers.get("link"));
}

for (const [kind, declare] of [["chromium", extended], ["firefox", scenario]]) {
  declare(`${kind} calls through the relay over UDP, TCP and TLS`, shared, async (test) => {
    const { node, chromium } = shared;
    const ana = test.later(await chromium.join(node, test.room, "ana", { publish }));
    for (const [transport, pattern] of Object.entries(URLS)) {
      const ben = await watchAna(`relay over ${transport}`, shared[kind], node.ws, test, ["relay", pattern]);
      await ben.publish("microphone");
      await ana.hears(ben.identity);
      assert.ok((await node.counted("stoa_turn_allocations", "transport", transport)) > 0);
      await ben.close();
    }
    assert.ok((await node.counted("stoa_turn_relayed_bytes_total", "direction", "out")) > 0);
  });
}

scenario("both browsers signal and call with everything blocked but TCP 443", shared, async (test) => {
  const { node, chromium, firefox } = shared;
  test.later(await firewall(443));
  const url = `wss://${node.host}`;
  test.later(await chromium.join(node, test.room, "ana", { publish, url }));
  for (const browser of [chromium, firefox]) await (await watchAna("only TCP 443", browser, url, test)).close();
});

// Chromium ignores candidates on port 443 of private addresses.
extended("the shared port carries ICE-TCP, also where TURN denies every peer", shared, async (test) => {
  const node = await startNode(`udp_port = 3479\ntcp_port = 8443\npeers_denied = ["${network.host(0)}/24"]`);
  test.later({ log: node.log, close: () => node.stop() });
  const wall = test.later(await firewall(8443));
  const url = `ws://${node.host}:8443`;
  test.later(await shared.chromium.join(node, test.room, "ana", { publish, url }));
  for (const browser of [shared.chromium, shared.firefox]) await (await watchAna("ICE-TCP", browser, url, test)).close();
  await wall.close();
  assert.ok((await node.counted("stoa_turn_connections_total", "protocol", "ice_tcp")) >= 3);

  const [server] = await discover(node, `/whip/${test.room}`, await joinToken(test.room, "ben"));
  const client = test.later(new TurnClient(node.host, 3479, server));
  assert.equal(await client.allocate(), 0);
  assert.equal(await client.permit({ address: node.host, port: node.udp[0] }), 403);
});

extended("the relay works on a node that cannot reach its announced address, as behind NAT", shared, async (test) => {
  const node = await startNode(`udp_port = 3479\ndomain = "${DOMAIN}"\ntcp_port = 8443`, network.host(99));
  test.later({ log: node.log, close: () => node.stop() });
  const connect = { rtcConfig: { iceTransportPolicy: "relay" } };
  test.later(await shared.chromium.join(node, test.room, "ana", { publish, connect }));
  await watchAna("relay behind NAT", shared.firefox, node.ws, test, ["relay", "."]);
});

extended("a relayed client resumes with the credentials of the reconnect response", shared, async (test) => {
  const { node, chromium } = shared;
  test.later(await chromium.join(node, test.room, "ana", { publish }));
  const ben = await watchAna("any relay", chromium, node.ws, test, ["relay", "."]);
  await ben.run(() => window.room.simulateScenario("signal-reconnect"));
  await ben.event("reconnected");
  await ben.sees("ana");
  const servers = await ben.run(() => window.room.engine.pcManager.publisher.pc.getConfiguration().iceServers);
  assert.equal(await test.later(new TurnClient(node.host, 3478, servers[0])).allocate(), 0);
});

scenario("a WHIP page of another origin reads the relay from Link headers and connects through it", shared, async ({ room, later }) => {
  const { node, chromium } = shared;
  const [path, token] = [`/whip/${room}`, await joinToken(room, "ana")];
  for (const bad of [undefined, "nonsense", await joinToken("elsewhere", "ana")]) assert.deepEqual(await discover(node, path, bad), []);
  for (const other of [`/whep/${room}`, `/whep/live/${room}`]) assert.equal((await discover(node, other, token)).length, 3);

  const ana = later(await chromium.participant("ana"));
  const request = [node.http + path, { authorization: `Bearer ${token}`, "content-type": "application/sdp" }];
  const offered = await ana.run(async (url, headers) => (await fetch(url, { method: "OPTIONS", headers })).headers.get("link"), ...request);
  const created = await ana.run(async (url, headers, iceServers) => {
    const pc = (window.pc = new RTCPeerConnection({ iceServers, iceTransportPolicy: "relay" }));
    pc.addTransceiver((await navigator.mediaDevices.getUserMedia({ audio: true })).getTracks()[0], { direction: "sendonly" });
    await pc.setLocalDescription();
    const response = await fetch(url, { method: "POST", headers, body: pc.localDescription.sdp });
    await pc.setRemoteDescription({ type: "answer", sdp: await response.text() });
    return response.headers.get("link");
  }, ...request, iceServers(offered));
  await until("the connection", () => ana.run(() => window.pc.connectionState === "connected"));
  assert.equal(await later(new TurnClient(node.host, 3478, iceServers(created)[0])).allocate(), 0);
});

scenario("one node's relay reaches the media port of another", shared, async ({ room, later }) => {
  const place = (id) => ({ host: network.host(id + 1), under: network.under(id + 1), env: id === 1 ? { STOA_TURN__UDP_PORT: "3478" } : {} });
  const [relay, other] = later(await Cluster.start(2, place)).all;
  const [path, token] = [`/whip/${room}`, await joinToken(room, "ben")];
  assert.deepEqual(await discover(other, path, token), [], "TURN is off by default");
  const rtcConfig = { iceServers: await discover(relay, path, token), iceTransportPolicy: "relay" };
  const client = later(new TurnClient(relay.host, 3478, rtcConfig.iceServers[0]));
  assert.equal(await client.allocate(), 0);
  await until("the nodes' introduction", async () => (await client.permit({ address: other.host, port: other.udp[0] })) === 0);
  later(await shared.chromium.join(other, room, "ana", { publish: ["microphone"] }));
  await later(await shared.chromium.join(other, room, "ben", { connect: { rtcConfig } })).hears("ana");
  assert.ok((await relay.counted("stoa_turn_relayed_bytes_total", "direction", "out")) > 0);
});

scenario("other peers and wrong passwords are refused and counted", shared, async ({ room, later }) => {
  const { node } = shared;
  const refused = (reason) => node.counted("stoa_turn_refused_total", "reason", reason);
  const [server] = await discover(node, `/whip/${room}`, await joinToken(room, "ana"));
  assert.equal(await later(new TurnClient(node.host, 3478, { ...server, credential: "wrong" })).allocate(), 401);
  assert.equal(await refused("password"), 1);

  const received = [];
  const other = createSocket("udp4", (packet) => received.push(`${packet}`)).bind(0, network.host(254));
  later({ close: async () => other.close() });
  await once(other, "listening");
  const client = later(new TurnClient(node.host, 3478, server));
  assert.equal(await client.allocate(), 0);
  assert.equal(await client.bind(0x4000, { address: node.host, port: node.udp[0] }), 0);
  const before = await refused("peer");
  assert.equal(await client.permit(other.address()), 403);
  for (const peer of [other.address(), { address: node.host, port: 3478 }]) {
    client.send(peer, "relayed");
    assert.equal(await client.bind(0x4001, peer), 403);
  }
  assert.equal(await refused("peer"), before + 5);
  client.socket.send("direct", other.address().port, network.host(254));
  await until("the direct packet", () => received.length > 0);
  assert.deepEqual(received, ["direct"]);
});
