// Certificates by ACME, each scenario from a pebble of its own.

import { strict as assert } from "node:assert";
import { createPrivateKey } from "node:crypto";
import { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { push } from "../e2e/live/kit/stream.mjs";
import { Viewer } from "../e2e/live/kit/viewer.mjs";
import { Browser } from "../harness/browser.mjs";
import { Cluster, stoa } from "../harness/cluster.mjs";
import { DOMAIN, expiry, HttpsClient } from "../harness/https.mjs";
import { StoaNode } from "../harness/node.mjs";
import { Pebble } from "../harness/pebble.mjs";
import { scenario } from "../harness/scenario.mjs";
import { joinToken } from "../harness/token.mjs";
import { until } from "../harness/wait.mjs";

const OTHER = "live.stoa.test";
const portOf = (node, kind) => Number(node.env[kind === "tls" ? "STOA_TLS__PORT" : "STOA_TLS__REDIRECT_PORT"]);
const clientOf = (node, pebble, servername) => new HttpsClient(portOf(node, "tls"), pebble.root, { servername });
const keysOf = (node) => join(node.data, "data/tls");
const logged = (who, pattern) => who.log.some((line) => pattern.test(line));
const logs = (who, pattern) => until(`the log line ${pattern}`, () => logged(who, pattern));
const domains = (...names) => `[tls]\ndomains = ${JSON.stringify(names)}\n`;

/** The valid certificate that all these nodes serve, once it is not `old`. */
function served(nodes, pebble, old) {
  return until("one new certificate on all nodes", async () => {
    const [first, ...others] = await Promise.all(nodes.map((node) => clientOf(node, pebble).certificate()));
    return first.serialNumber !== old?.serialNumber && others.every((other) => other.serialNumber === first.serialNumber) && first;
  }, 120_000);
}

async function startNode(pebble, later, more = () => ({})) {
  const env = await pebble.environment();
  const node = await StoaNode.start({ dev: true, config: domains(DOMAIN), env: { ...env, ...more(env) } });
  later({ log: node.log, close: () => node.stop() });
  pebble.route = (kind) => portOf(node, kind);
  return node;
}

function assertKeysAreOnlyInTheirFiles(node, certificate) {
  const files = readdirSync(node.data, { recursive: true }).map((name) => join(node.data, name)).filter((path) => statSync(path).isFile());
  const keys = files.filter((path) => path.startsWith(keysOf(node)));
  const rest = Buffer.concat([Buffer.from(node.log.join()), ...files.filter((path) => !keys.includes(path)).map((path) => readFileSync(path))]);
  assert.ok(keys.length >= 2 && rest.includes(certificate.toString().split("\n")[1]), "the search finds the chain");
  for (const path of keys) {
    assert.equal(statSync(path).mode & 0o777, 0o600);
    const pem = readFileSync(path, "utf8");
    const secret = Buffer.from(createPrivateKey(pem).export({ format: "jwk" }).d, "base64url");
    assert.ok(!rest.includes(secret) && !rest.includes(pem.split("\n")[2]));
  }
}

scenario("three nodes place one order although the orderer is killed halfway, and renew when the CA says so", {}, async ({ later }) => {
  const pebble = later(await Pebble.prepare());
  const place = async () => ({ env: { ...(await pebble.environment()), STOA_TLS__DOMAINS: `${DOMAIN},${OTHER}` } });
  const cluster = later(await Cluster.start(3, place));
  await cluster.linked();
  const orderer = await new Promise((done, fail) => {
    // The CA's validation is held until the orderer is dead.
    pebble.route = async (kind) => {
      const found = await until("the orderer", () => cluster.all.find((node) => logged(node, /certificate order placed/)));
      await found.end();
      done(found);
      return portOf(cluster.all.find((node) => node !== found), kind);
    };
    pebble.start().catch(fail);
  });
  const [killedAt, survivors] = [performance.now(), cluster.all.filter((node) => node !== orderer)];
  const first = await served(survivors, pebble);
  console.log(`both survivors serve the certificate ${Math.round(performance.now() - killedAt)} ms after the kill`);
  assert.ok(survivors.some((node) => logged(node, /certificate order continued/)));
  await clientOf(survivors[0], pebble, OTHER).certificate();

  rmSync(keysOf(orderer), { recursive: true });
  await orderer.spawn();
  await served(cluster.all, pebble);
  assert.deepEqual(pebble.counts, { accounts: 1, orders: 1, certificates: 1 });

  let turn = 0;
  pebble.route = (kind) => portOf(cluster.all[(turn += 1) % 3], kind);
  await pebble.advise(first, { suggestedWindow: { start: new Date(Date.now() - 60_000), end: new Date() } });
  for (const node of cluster.all) node.child.kill("SIGHUP");
  const second = await served(cluster.all, pebble, first);
  await logs(pebble, /is a replacement of/);
  assert.ok(!second.publicKey.equals(first.publicKey));
  for (const node of cluster.all) assert.equal(await expiry(node), Date.parse(second.validTo) / 1000);

  const certificates = join(cluster.dir, "certificates");
  await stoa("cluster", "init", "--out", certificates, "--nodes", "4");
  const config = `bind = "127.0.0.1"\n[cluster]\nnode = 4\njoin = true\ncertificates = "${certificates}/node-4"\n`;
  cluster.nodes.set(4, await StoaNode.start({ ready: false, config, env: { ...orderer.env, ...(await pebble.environment()) } }));
  await cluster.add(4);
  await served(cluster.all, pebble, first);
  assert.deepEqual(pebble.counts, { accounts: 1, orders: 2, certificates: 2 });

  await Promise.all(cluster.all.map((node) => node.end()));
  for (const node of survivors) assertKeysAreOnlyInTheirFiles(node, second);
  await orderer.spawn(false);
  assert.equal((await served([orderer], pebble, first)).serialNumber, second.serialNumber, "without a quorum");
});

scenario("with port 80 blocked, the order fails with the reason, and then every node answers TLS-ALPN-01", {}, async ({ later }) => {
  const pebble = later(await Pebble.prepare());
  const place = async () => ({ env: { ...(await pebble.environment()), STOA_TLS__DOMAINS: DOMAIN } });
  const { all } = later(await Cluster.start(3, place));
  let turn = 0;
  pebble.route = (kind) => kind === "tls" && portOf(all[(turn += 1) % 3], kind);
  await pebble.start();
  await served(all, pebble);
  assert.ok(turn >= 3 && all.some((node) => logged(node, /could not validate meet\.stoa\.test/)));
  assert.deepEqual(pebble.counts, { accounts: 1, orders: 2, certificates: 1 });
});

scenario("a node starts without its CA, and keeps its certificate until changed domains are validated", {}, async ({ later }) => {
  const pebble = later(await Pebble.prepare());
  const node = await startNode(pebble, later, () => ({ STOA_TLS__RETRY_S: "3600" }));
  /** Only a reload ends this node's back-off. */
  const reloadsUntil = (what, look) => until(what, () => node.child.kill("SIGHUP") && look());
  await logs(node, /job attempt failed.*tls\.directory/);
  assert.equal(await expiry(node), 0);
  await pebble.start();
  await assert.rejects(clientOf(node, pebble).certificate());
  const first = await reloadsUntil("a certificate", () => clientOf(node, pebble).certificate());

  const { route } = pebble;
  pebble.route = () => undefined;
  writeFileSync(join(node.data, "stoa.toml"), domains(DOMAIN, "Live.Stoa.Test."));
  await reloadsUntil("a failed order", () => logged(node, /could not validate/));
  await node.killAndStartAgain();
  assert.equal((await served([node], pebble)).serialNumber, first.serialNumber);
  pebble.route = route;
  await reloadsUntil("the new name", () => clientOf(node, pebble, OTHER).certificate());
});

scenario("a certificate is replaced if the CA has no advice, and if its key is lost", {}, async ({ later }) => {
  const pebble = later(await Pebble.prepare());
  const node = await startNode(pebble, later);
  await pebble.start(45);
  const first = await served([node], pebble);
  await pebble.advise(first, "none");
  node.child.kill("SIGHUP");
  const second = await served([node], pebble, first);
  console.log(`renewed after ${(Date.parse(second.validFrom) - Date.parse(first.validFrom)) / 1000} of 45 s`);
  await node.end();
  rmSync(keysOf(node), { recursive: true });
  await node.spawn();
  await logs(node, /no reachable node has the certificate's key/);
  await served([node], pebble, second);
});

scenario("a browser is redirected, speaks HTTP/2, watches by WHEP and calls through TURN on the same port", {}, async ({ room, later }) => {
  const pebble = later(await Pebble.prepare());
  const node = await startNode(pebble, later, (env) => ({ STOA_TURN__TCP_PORT: env.STOA_TLS__PORT, STOA_TURN__DOMAIN: DOMAIN }));
  await pebble.start();
  await served([node], pebble);
  const chromium = later(await Browser.chromium(["--ignore-certificate-errors", "--no-proxy-server", `--host-resolver-rules=MAP ${DOMAIN}* 127.0.0.1`]));
  const { origin } = clientOf(node, pebble);
  const page = await chromium.open(`http://${DOMAIN}:${portOf(node, "http")}/`);
  assert.equal(new URL(page.url()).origin, origin);
  const protocols = await page.evaluate(() => performance.getEntries().map((entry) => entry.nextHopProtocol).filter(Boolean));
  assert.deepEqual([...new Set(protocols)], ["h2"]);
  await page.close();

  later(push(`rtmp://127.0.0.1:${node.base + 11}/live/show`, { size: "320x180" }));
  await until("the stream", async () => (await fetch(`${node.http}/live/show.m3u8`)).ok);
  const viewer = later(await Viewer.start(chromium, `${origin}/whep/live/show`));
  await until("frames by WHEP", async () => (await viewer.received()).frames > 10);

  const url = origin.replace("https", "wss");
  later(await chromium.join(node, room, "ana", { url, publish: ["microphone"] }));
  const options = { method: "OPTIONS", headers: { authorization: `Bearer ${await joinToken(room, "ben")}` } };
  const link = (await fetch(`${node.http}/whip/${room}`, options)).headers.get("link");
  const [, urls, username, credential] = /<(turns:[^>]+)>; rel="ice-server"; username="([^"]+)"; credential="([^"]+)"/.exec(link);
  const rtcConfig = { iceServers: [{ urls, username, credential }], iceTransportPolicy: "relay" };
  await later(await chromium.join(node, room, "ben", { url, connect: { rtcConfig } })).hears("ana");
});
