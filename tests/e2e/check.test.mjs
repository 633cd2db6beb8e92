// `stoa check` and `stoa serve` refuse the same configurations, in the same words.

import { strict as assert } from "node:assert";
import { spawnSync } from "node:child_process";
import { copyFileSync, cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";

import { STOA, StoaNode, WITH_KEY } from "../harness/node.mjs";
import { freeBase } from "../harness/ports.mjs";
import { WITHIN_MS } from "../harness/wait.mjs";

const cwd = mkdtempSync(join(tmpdir(), "stoa-check-"));
after(() => rmSync(cwd, { recursive: true }));
const env = { ...process.env, ...WITH_KEY, STOA_BIND: "127.0.0.1" };
const stoa = (...args) => spawnSync(STOA, args, { cwd, env, encoding: "utf8", timeout: WITHIN_MS });

test("what cannot work is refused before a node starts", async () => {
  const base = await freeBase();
  stoa("cluster", "init", "--out", "ours", "--nodes", "1,2");
  stoa("cluster", "init", "--out", "theirs", "--nodes", "1");
  for (const file of ["ca.pem", "node.key"]) {
    cpSync(join(cwd, "ours/node-1"), join(cwd, `foreign-${file}`), { recursive: true });
    copyFileSync(join(cwd, "theirs/node-1", file), join(cwd, `foreign-${file}`, file));
  }
  mkdirSync(join(cwd, "of-2/cluster"), { recursive: true });
  writeFileSync(join(cwd, "of-2/cluster/node"), "2\n");
  const peer = `cluster.peers = ["127.0.0.1:${base + 19}"]`;

  for (const [text, cause] of [
    ['rtc.bind = "192.0.2.77"', /rtc.bind is 192.0.2.77, on which this machine cannot listen/],
    ['rtc.node_ips = ["2001:db8::1"]', /rtc.node_ips advertises 2001:db8::1, on which nothing listens/],
    ['rtc.node_ips = ["0.0.0.0"]', /rtc.node_ips advertises 0.0.0.0/],
    ['rtc.node_ips = ["127.0.0.2"]', /rtc.node_ips advertises 127.0.0.2/],
    ['cluster.address = "[::1]:7890"', /cluster.address advertises ::1/],
    [`turn.udp_port = ${base + 10}`, /mesh .* and TURN .turn.udp_port. both need UDP port/],
    [`turn.tcp_port = ${base}`, /HTTP .* and TURN .turn.tcp_port. both need TCP port/],
    ['data = "stoa.toml/data"', /data stoa.toml.data is no folder/],
    ['live.recordings = "stoa.toml"', /live.recordings stoa.toml is no folder/],
    ['path_prefix = "stoa"', /path_prefix must be a path/],
    ['path_prefix = "/live"', /path_prefix must not begin/],
    ['path_prefix = "/docs"', /path_prefix must not begin/],
    [peer, /needs a token/],
    [`${peer}\ncluster.token_file = "missing"`, /cluster.token_file missing/],
    [`${peer}\ncluster.secret = "${"9f1c2d6a".repeat(4)}"\ncluster.address = "127.0.0.1:${base + 10}"`, /is not in cluster.peers/],
    ['cluster.certificates = "missing"', /reading the certificates in missing/],
    ['cluster.certificates = "ours/node-2"', /are not those of node 1/],
    ['cluster.certificates = "foreign-ca.pem"', /are not those of node 1/],
    ['cluster.certificates = "foreign-node.key"', /are not those of node 1/],
    ['data = "of-2"\ncluster.node = 1', /holds the data of node 2/],
  ]) {
    writeFileSync(join(cwd, "stoa.toml"), `port_base = ${base}\n${text}`);
    for (const [command, status] of [["check", 78], ["serve", 1]]) {
      const ended = stoa(command, "--config", "stoa.toml");
      assert.match(ended.stderr, cause);
      assert.equal(ended.status, status, text);
    }
  }
});

test("a defect is refused by check and by a new node, and is critical on a node that has data", async (t) => {
  const defects = [
    ['rtc.ice_servers = [{ urls = ["turn.example.org:3478"] }]', /rtc.ice_servers.urls must begin/],
    ['cluster.http = "a.example.org"', /cluster.http must be a URL/],
    ['rtc.node_ips = ["127.0.0.1", "2001:db8::1"]', /rtc.node_ips advertises 2001:db8::1/],
    ['keys.weak = "changeme"', /API key "weak" is in many examples/],
  ];
  const all = defects.map(([text]) => text).join("\n");
  writeFileSync(join(cwd, "stoa.toml"), all);
  for (const [command, status] of [["check", 78], ["serve", 1]]) {
    const ended = stoa(command, "--config", "stoa.toml");
    for (const [, cause] of defects) assert.match(ended.stderr, cause);
    assert.equal(ended.status, status, command);
  }

  const node = await StoaNode.start({ config: "[chat]" });
  t.after(() => node.stop());
  writeFileSync(join(node.data, "stoa.toml"), all);
  const check = (...flags) => stoa("check", ...flags, ...node.args.slice(1)).status;
  assert.deepEqual([check(), check("--reload")], [78, 78]);
  await node.killAndStartAgain();
  // The systemd unit reloads only after this check.
  assert.deepEqual([check(), check("--reload")], [78, 0]);
  const { stdout, status } = stoa("cluster", "status", "--url", node.http);
  for (const [, cause] of defects) assert.match(stdout, cause);
  assert.equal(status, 3);
});

test("the configuration of a running node is valid, and its upgrade steps stand on lines of their own", async (t) => {
  const node = await StoaNode.start();
  t.after(() => node.stop());
  const { stdout } = stoa("check", ...node.args.slice(1));
  assert.match(stdout, /is valid/);
  assert.match(stdout, /steps of the changelog apply:\n\n\d+\. /);
});

test("links name the address that the operator has given, not a certificate's first name", async () => {
  const base = await freeBase();
  const request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=blog.test -keyout key.pem -out both.pem";
  assert.equal(spawnSync("openssl", [...request.split(" "), "-addext", "subjectAltName=DNS:blog.test,DNS:meet.test"], { cwd }).status, 0);
  const settings = `port_base = ${base}\ncluster.http = "https://meet.test"\ntls = { certificate = "both.pem", key = "key.pem" }`;
  writeFileSync(join(cwd, "stoa.toml"), settings);
  assert.match(stoa("operator", "setup-link", "--config", "stoa.toml").stdout, /^https:\/\/meet.test\/console#setup=/);

  const sign = (...args) => stoa("sign", "--config", "stoa.toml", "--stream", "show", ...args);
  const { stdout } = sign("--url", "meet.test/stoa/");
  for (const url of ["https://meet.test/stoa/watch/show?", `rtmps://meet.test:${base + 10}/live/show?`]) assert.ok(stdout.includes(url), stdout);
  const query = (start) => stdout.split(start)[1].split("\n")[0];
  assert.equal(query("whip  https://meet.test/stoa/whip/live/show?"), query(`rtmps://meet.test:${base + 10}/live/show?`));
  assert.equal(query("whep  https://meet.test/stoa/whep/live/show?"), query("/watch/show?"));
  assert.ok(sign().stdout.includes(`http://127.0.0.1:${base}/watch/show?`));
  assert.match(sign("--host", "https://meet.test").stderr, /give a URL to --url/);
});
