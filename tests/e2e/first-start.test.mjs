// A newcomer's first start, and the first mistakes: each is told by an error, a finding or `stoa check --url`.

import "../harness/own-network.mjs";

import assert from "node:assert/strict";
import { execFile, execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, readFile, rm, stat, writeFile } from "node:fs/promises";
import { createServer as createHttpServer, request } from "node:http";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { STOA, StoaNode, WITH_KEY } from "../harness/node.mjs";
import { freeBase } from "../harness/ports.mjs";
import { scenario } from "../harness/scenario.mjs";
import { joinToken } from "../harness/token.mjs";
import { folderOnSoundDisk } from "../harness/volume.mjs";
import { measuredTime, until } from "../harness/wait.mjs";

/** The address of the file's own network, and two that a router would translate. Only the first leads anywhere. */
const PRIVATE = "10.63.0.1";
const PUBLIC = "198.51.100.7";
const WRONG = "198.51.100.8";
const EVERYWHERE = { STOA_BIND: "0.0.0.0", STOA_RTC__SHARDS: "2" };

execFileSync("ip", ["address", "add", `${PUBLIC}/32`, "dev", "lo"]);

/** Runs a command to its end. `text` is all that it has printed. */
function stoa(args, { cwd, env = WITH_KEY } = {}) {
  return new Promise((resolve) => {
    execFile(STOA, args, { cwd, env: { ...process.env, ...env } }, (error, stdout, stderr) => {
      resolve({ code: error?.code ?? 0, text: stdout + stderr });
    });
  });
}

async function startNode(later, options) {
  const node = await StoaNode.start(options);
  later({ close: () => node.stop() });
  return node;
}

async function newFolder(later) {
  const folder = await mkdtemp(join(tmpdir(), "stoa-first-"));
  later({ close: () => rm(folder, { recursive: true, force: true }) });
  return folder;
}

async function listen(later, server, port) {
  await once(server.listen(port, "127.0.0.1"), "listening");
  later({ close: async () => server.close() });
  return server.address().port;
}

async function finding(node, name) {
  const { findings } = JSON.parse((await stoa(["cluster", "status", "--json", "--url", node.http])).text);
  return findings.find((found) => found.name === name);
}

scenario("a node without any setting makes its key, prints its link, and keeps both", {}, async ({ later }) => {
  const data = await folderOnSoundDisk(later);
  const node = await startNode(later, { data, args: ["--init"], env: { STOA_KEYS: "", STOA_BIND: "0.0.0.0" } });
  const beside = (...args) => stoa(args, { cwd: node.data, env: { STOA_PORT_BASE: `${node.base}` } });
  const link = await until(
    "the link",
    () => node.tail().match(/^ +http:\/\/localhost:\d+\/console#setup=[\w.-]+$/m)?.[0],
  );
  assert.ok(link.includes(`:${node.base}/`));
  const file = join(node.data, "stoa.toml");
  const written = await readFile(file, "utf8");
  assert.equal((await stat(file)).mode & 0o777, 0o600);
  assert.ok(!node.tail().includes(/backend = "(\w{64})"/.exec(written)[1]), "the log has the secret");

  const tried = await beside("check", "--url", `localhost:${node.base}`);
  assert.equal(tried.code, 0, tried.text);
  assert.ok(
    tried.text.includes(`${PRIVATE}, 127.0.0.1 answers at TCP ${node.base + 1}, UDP ${node.base + 2}\n`),
    tried.text,
  );
  assert.equal((await beside("check", "--ready")).code, 0);
  const status = await beside("cluster", "status", "--strict");
  assert.equal(status.code, 0, status.text);

  await node.end();
  assert.equal((await beside("check", "--ready")).code, 1);
  await node.spawn();
  assert.equal(await readFile(file, "utf8"), written);

  await node.end();
  await rm(file);
  assert.match((await node.failsToStart()).printed, /no API key is configured/, "stored data got another key");
});

scenario("--init suits a container with its own file, and makes a key under --dev", {}, async ({ later }) => {
  const [cwd, base] = [await newFolder(later), await freeBase()];
  const serve = async (...args) => {
    const env = { ...process.env, STOA_PORT_BASE: `${base}`, STOA_LOG__JSON: "true" };
    const child = execFile(STOA, ["serve", "--init", ...args], { cwd, env });
    later({ close: async () => child.kill("SIGKILL") });
    let log = "";
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (log += text));
    await until("the console's link", () => log.includes("Stoa runs"));
    child.kill();
    await once(child, "close");
    return log;
  };

  await serve("--dev");
  const [key] = /^backend = .+/m.exec(await readFile(join(cwd, "stoa.toml"), "utf8"));

  await writeFile(join(cwd, "own.toml"), `[keys]\n${key}\n`);
  const log = await serve("--config", "own.toml");
  for (const sign of [`[0.0.0.0:${base + 2}]`, `http://localhost:${base}/console`, '"seconds":0']) {
    assert.ok(log.includes(sign), `${sign} is not in ${log}`);
  }
});

scenario("stoa init writes a valid file once, and refuses a wrong name before that", {}, async ({ later }) => {
  const cwd = await newFolder(later);
  const run = (...args) => stoa(args, { cwd, env: {} });
  assert.match((await run("serve")).text, /no file was read; run `stoa init`/);
  assert.match((await run("init", "--domain", PUBLIC)).text, /STOA_PUBLIC_IP/);

  assert.equal((await run("init", "--domain", "https://Meet.example/", "--keys-file", "keys.toml")).code, 0);
  assert.doesNotMatch(await readFile(join(cwd, "stoa.toml"), "utf8"), /backend/);
  assert.match((await run("check")).text, /^the configuration is valid\n$/m);
  assert.match((await run("invite", "standup")).text, /^https:\/\/meet\.example\/\?room=standup#/);
  assert.match((await run("init")).text, /exists already/);
});

scenario("a node behind NAT advertises its domain's address, but not to other nodes", {}, async ({ later }) => {
  const hosts = join(await newFolder(later), "hosts");
  await writeFile(hosts, `${PUBLIC} meet.example\n`);
  const under = ["unshare", "--mount", "sh", "-ec", `mount --bind ${hosts} /etc/hosts; exec "$@"`, "sh"];
  const env = { ...EVERYWHERE, STOA_DOMAIN: "meet.example", STOA_BEHIND_PROXY: "true" };
  const node = await startNode(later, { env, under });

  const { code, text } = await stoa(["check", "--url", node.ws]);
  assert.equal(code, 0, text);
  assert.ok(
    text.includes(`${PRIVATE}, ${PUBLIC} answers at TCP ${node.base + 1}, UDP ${node.udp.join(", UDP ")}\n`),
    text,
  );
  assert.doesNotMatch((await stoa(["cluster", "status", "--url", node.http])).text, new RegExp(PUBLIC));
});

scenario("media that never connects is a finding, and fails the check's last step", {}, async ({ room, later }) => {
  const node = await startNode(later, { env: { ...EVERYWHERE, STOA_PUBLIC_IP: WRONG } });
  const authorization = `Bearer ${await joinToken(room, "ada")}`;
  const offer = `v=0\no=- 1 1 IN IP4 0.0.0.0\ns=-\nt=0 0\na=group:BUNDLE 0\nm=audio 9 UDP/TLS/RTP/SAVPF 111
c=IN IP4 0.0.0.0\na=mid:0\na=sendonly\na=ice-ufrag:abcd\na=ice-pwd:${"p".repeat(24)}\na=setup:actpass\na=rtcp-mux
a=fingerprint:sha-256 ${Array(32).fill("AB").join(":")}\na=rtpmap:111 opus/48000/2\na=msid:s t\na=ssrc:1 cname:c\n`;
  const headers = { authorization, "content-type": "application/sdp" };
  const answer = await fetch(`${node.http}/whip/${room}`, {
    method: "POST",
    headers,
    body: offer.replaceAll("\n", "\r\n"),
  });
  assert.equal(answer.status, 201);

  const [tried] = await Promise.all([stoa(["check", "--url", node.http]), measuredTime(9_000)]);
  assert.equal(tried.code, 1);
  assert.match(tried.text, new RegExp(`ok +WebSocket.*\nFAILED +media +no answer from ${WRONG} at TCP.*rtc.node_ips`));

  await fetch(new URL(answer.headers.get("location"), node.http), { method: "DELETE", headers: { authorization } });
  const { text, action } = await until("the finding", () => finding(node, "mediaUnreachable"));
  assert.match(text, new RegExp(`${WRONG}.* UDP ports ${node.udp.join(" to ")} or TCP port ${node.base + 1}`));
  assert.match(action, /rtc\.node_ips/);
});

scenario("the check names the step that a wrong URL, key or proxy fails at", {}, async ({ later }) => {
  const node = await startNode(later);
  // As nginx does by default, it passes neither Host nor hop-by-hop headers on.
  const proxy = createHttpServer((asked, answer) => {
    const { upgrade: _upgrade, connection: _connection, host: _host, ...headers } = asked.headers;
    const passed = request(node.http + asked.url, { method: asked.method, headers, agent: false }, (got) => {
      got.pipe(answer.writeHead(got.statusCode, got.headers));
    });
    asked.pipe(passed);
  });
  const proxyPort = await listen(later, proxy, 0);
  const ofStranger = request(`${node.http}/rtc?access_token=none`, { headers: { "sec-websocket-key": "x" } }).end();
  (await once(ofStranger, "response"))[0].resume();
  assert.equal(await finding(node, "proxyWrong"), undefined);

  for (const [url, env, told] of [
    [`127.0.0.1:${await freeBase()}`, WITH_KEY, /FAILED +TCP .*refused/],
    [`https://127.0.0.1:${node.base}`, WITH_KEY, /FAILED +HTTP .*takes http:/],
    [`${node.http}/rtc`, WITH_KEY, /FAILED +HTTP .*check the URL's path/],
    [node.http, {}, /FAILED +API key .*STOA_KEYS/],
    [node.http, { STOA_KEYS: "other: secret" }, /FAILED +API key +401/],
    [`127.0.0.1:${proxyPort}`, WITH_KEY, /FAILED +WebSocket .*Upgrade and Connection/],
  ]) {
    const { code, text } = await stoa(["check", "--url", url], { env });
    assert.match(text, told);
    assert.equal(code, 1);
  }
  const { text } = await stoa(["check", "--url", `127.0.0.1:${proxyPort}`]);
  assert.ok(text.includes(`warning proxy      the node gives out URLs below ${node.http};`), text);
  assert.match((await until("the finding", () => finding(node, "proxyWrong"))).text, /drops the headers Upgrade/);
});

scenario("a taken port names its key, and stops the node unless that is RTMP's default", {}, async ({ later }) => {
  const node = await startNode(later);
  await node.end();
  await listen(later, createServer(), node.base + 11);
  await node.spawn();
  assert.match((await until("the finding", () => finding(node, "portTaken"))).text, /RTMP is off: live\.rtmp_port/);

  await node.end();
  await listen(later, createServer(), node.base + 1);
  assert.match(
    (await node.failsToStart()).printed,
    /media \(rtc\.tcp_port\) cannot listen on TCP .* or set rtc\.tcp_port/,
  );

  const other = await freeBase();
  node.env = { STOA_RTC__TCP_PORT: `${other}`, STOA_RTC__UDP_PORT: `${other}`, STOA_RTC__SHARDS: "1" };
  await node.spawn();
  assert.match((await stoa(["check", "--url", node.http])).text, new RegExp(`answers at TCP ${other}, UDP ${other}\n`));
});
