// The life of the Debian packages on a booted system of this machine's release, from installing to purging. Each
// test goes on where the previous one ended.

import { strict as assert } from "node:assert";
import { after, before, test } from "node:test";

import { bootServer, tunnel } from "../harness/container.mjs";
import { EDGE_KEY } from "../harness/edge.mjs";
import { meet, setupRequest } from "../harness/first-call.mjs";
import { film, LibraryClient } from "../harness/library.mjs";
import { documented } from "../harness/package.mjs";
import { readClock, recordingIs, Site } from "../harness/pages.mjs";
import { Signal } from "../harness/signal.mjs";
import { until } from "../harness/wait.mjs";

let network, server, node;

before(async () => {
  ({ network, server, node } = await bootServer("server"));
});

after(async () => {
  await server?.close();
  await network?.close();
});

const property = (name, unit = "stoa") => server.sh(`systemctl show --value -p ${name} ${unit}`);
const journal = () => server.sh("journalctl -u stoa -o cat");
const ready = () => until("the node to be ready", async () => (await fetch(`${node.http}/readyz`)).ok);
const secondsSince = (start) => `${((performance.now() - start) / 1000).toFixed(1)} s`;

async function participant(room) {
  const signal = await Signal.open(node, await server.sh(`stoa token --identity ada --room ${room}`));
  await signal.told("join");
  return signal;
}

/** Opens a room and starts its egress; resolves with the function that calls the egress's route. */
async function startEgress(room) {
  const headers = { authorization: `Bearer ${await server.sh("stoa token --identity me --grants record")}` };
  const call = (method, body) => fetch(`${node.http}/v1/rooms/${room}/egress`, { method, headers, body });
  const ada = await participant(room);
  assert.equal((await call("POST", JSON.stringify({ video: { width: 320, height: 180 } }))).status, 201);
  await ada.close();
  return call;
}

const operator = async () => new LibraryClient(node, await server.sh("stoa token --identity me --grants nodes"));

async function restartWith(directive) {
  await server.sh(`mkdir -p /run/systemd/system/stoa.service.d
    printf '[Service]\nEnvironment=STOA_DRAIN_S=0\n${directive}\n' > /run/systemd/system/stoa.service.d/test.conf
    systemctl daemon-reload; systemctl restart stoa`);
  await ready();
}

test("the node's package serves on a bare Debian", async (t) => {
  assert.equal(await server.sh("for tool in cc cargo node; do command -v $tool || true; done"), "");
  const start = performance.now();
  const { origin, request } = setupRequest(await server.sh("apt-get install -qq /mnt/stoa_*.deb"));
  assert.equal(await property("ActiveState"), "inactive");
  await server.sh("systemctl enable --now stoa");
  t.diagnostic(`serving after ${secondsSince(start)}`);

  assert.equal(origin, node.http);
  assert.equal((await (await fetch(`${origin}/v1/console/setup`, request)).json()).operator.role, "admin");
  assert.equal(await server.sh("stat -c '%a %U:%G' /etc/stoa/keys.toml /etc/stoa/stoa.toml"), "640 root:stoa\n644 root:root");
});

for (const [fate, signal] of [["killed", "KILL"], ["frozen", "STOP"]]) {
  test(`a ${fate} node comes back`, async (t) => {
    const [pid, start] = [await property("MainPID"), performance.now()];
    await server.sh(`systemctl kill --signal=${signal} stoa`);
    await until("another process", async () => !["0", pid].includes(await property("MainPID")), 120_000);
    await ready();
    t.diagnostic(`ready after ${secondsSince(start)}`);
  });
}

test("a package upgrade keeps process, keys and configuration, and a reload applies the configuration", async () => {
  await server.sh(`printf '[keys]\nsecond = "${"5f0c9a7e3b1d48c6".repeat(4)}"\n' >> /etc/stoa/stoa.toml`);
  const state = async () => [await property("MainPID"), await server.sh("sha256sum /etc/stoa/*")];
  const earlier = await state();
  // dpkg takes the same steps as for a later version.
  const printed = await server.sh("dpkg -i /mnt/stoa_*.deb");
  assert.match(printed, /still runs the previous program/);
  assert.doesNotMatch(printed, /link/);
  await server.sh("systemctl reload stoa");
  assert.equal((await fetch(`${node.http}/metrics`)).status, 401);
  const headers = { authorization: `Bearer ${(await server.sh("stoa token --identity test --grants nodes")).trim()}` };
  await until("the reload", async () => /^stoa_config_reloads_total\{outcome="ok"\} 1/m.test(await (await fetch(`${node.http}/metrics`, { headers })).text()));
  assert.deepEqual(await state(), earlier);
});

test("the node reads the version of the replaced program, and systemd starts it after a remote restart", async () => {
  assert.match(await server.sh("stoa cluster upgrade"), /nothing to do/);
  const earlier = await property("MainPID");
  const headers = { authorization: `Bearer ${await server.sh("stoa token --identity me --grants nodes")}` };
  assert.equal((await fetch(`${node.http}/v1/nodes/1/restart`, { method: "POST", headers })).status, 202);
  await until("a new process", async () => !["0", earlier].includes(await property("MainPID")), 120_000);
  await until("its status", async () => (await property("StatusText")) === "ready");
});

test("stopping waits for a call to end", async () => {
  const ada = await participant("late");
  await server.sh("systemctl stop --no-block stoa");
  await until("the node to drain", async () => (await fetch(`${node.http}/readyz`)).status === 503);
  await ada.answers();
  assert.equal(await property("ActiveState"), "deactivating");
  ada.say({ case: "leave", value: {} });
  await until("the service to stop", async () => (await property("ActiveState")) === "inactive", 120_000);
  assert.equal(await property("Result"), "success");
});

test("a wrong configuration fails the service instead of restarting it for ever", async (t) => {
  await server.sh("sed -i '1i drain = 1' /etc/stoa/stoa.toml");
  t.after(() => server.sh("sed -i 1d /etc/stoa/stoa.toml"));
  await assert.rejects(server.sh("systemctl restart stoa"));
  assert.deepEqual([await property("ActiveState"), await property("ExecMainStatus")], ["failed", "78"]);
  await until("the cause in the journal", async () => /did you mean drain_s/.test(await journal()));
});

test("a mixer runs in its own sandbox, without the node's capability and variables", async () => {
  await server.sh("apt-get update -qq; apt-get install -qq --no-install-recommends /mnt/stoa-mixer_*.deb", { online: true });
  await restartWith("");
  const egress = await startEgress("mixed");
  await until("the egress to be live", async () => (await (await egress("GET")).json()).state === "live");
  const [main, mixer] = [await property("MainPID"), await server.sh("pidof stoa-mixer")];
  const field = async (pid, name) => parseInt(await server.sh(`grep ^${name}: /proc/${pid}/status | cut -f2`), name === "CapPrm" ? 16 : 10);
  assert.equal(await field(mixer, "Seccomp_filters"), (await field(main, "Seccomp_filters")) + 1);
  assert.deepEqual([await field(main, "CapPrm"), await field(mixer, "CapPrm")], [1 << 10, 0]);
  assert.doesNotMatch(await server.sh(`cat /proc/${mixer}/environ`), /STOA_/);
  await egress("DELETE");
});

test("a unit that denies the sandbox gets an error, not an unconfined mixer", async () => {
  await restartWith("SystemCallFilter=~seccomp\nSystemCallErrorNumber=EPERM");
  const egress = await startEgress("unconfined");
  await until("the error", async () => /ERROR.*mixer: .*so no media is decoded/.test(await journal()));
  assert.notEqual((await (await egress("GET")).json()).state, "live");
});

test("the library's workers run under the unit, with every encoder, texts and images", async () => {
  await server.sh("apt-get update -qq; apt-get install -qq --no-install-recommends ffmpeg fonts-freefont-ttf", { online: true });
  await restartWith("");
  const library = await operator();
  const asset = await until("the library", async () => library.upload(await film("short.mkv", { seconds: 1, size: "160x90" })));
  assert.equal(asset.state, "ready", JSON.stringify(asset));
  const picture = { watermarks: [{ text: "Stoa" }, { svg: '<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"><circle r="9"/></svg>' }] };
  const transcodes = ["h264", "hevc", "av1", "vp9"].map((codec) => ({ kind: "transcode", parameters: { video: { codec, speed: "fastest" }, picture } }));
  const others = [...["adaptive", "sprites", "preview", "inspect"].map((kind) => ({ kind })), { kind: "snapshots", parameters: { at: ["50%"] } }];
  const { steps } = await library.task({ input: { asset: asset.id }, steps: [...transcodes, ...others] });
  assert.deepEqual(steps.filter(({ state }) => state !== "done"), []);
});

test("with the packaged drop-in a page is recorded with its audio, by a browser in its sandbox", async (t) => {
  await server.sh("apt-get install -qq --no-install-recommends chromium pulseaudio xvfb", { online: true });
  await server.sh(`mkdir -p /etc/systemd/system/stoa.service.d
    cp /usr/share/doc/stoa/page-recording.conf /etc/systemd/system/stoa.service.d/`);
  await restartWith("Environment=STOA_LIBRARY__PRIVATE_NETWORKS=true");
  const [library, site] = [await operator(), await Site.start({ address: `${network.subnet}.254` })];
  t.after(() => site.close());
  const { id } = await until("the library", () => library.ask("POST", "/v1/pages", { url: `${site.url}/clock`, width: 320, height: 180, frameRate: 10, maxDuration: 4 }));
  await recordingIs(library, id, "to begin", ({ state }) => state === "recording");
  assert.doesNotMatch(await server.sh("cat /proc/[0-9]*/cmdline || true"), /no-sandbo[x]/);
  const { asset } = await recordingIs(library, id, "to be done", ({ state }) => state === "done");
  const { frames, tones } = await readClock(library.url((await library.play(asset)).mp4));
  assert.ok(frames.at(-1).isPage && tones.length > 0, `${frames.length} frames, ${tones.length} tones`);
});

test("an edge runs without the node and its keys, and a package upgrade restarts it", async () => {
  assert.equal(await property("ActiveState", "stoa-edge"), "inactive");
  await assert.rejects(server.sh("systemctl start stoa-edge"));
  assert.deepEqual([await property("ActiveState", "stoa-edge"), await property("ExecMainStatus", "stoa-edge")], ["failed", "78"]);

  await server.sh(`systemctl stop stoa
    sed -i -E 's/^# (port_base|key = "THE|upstreams)/\\1/; s/THE KEY/${EDGE_KEY}/; s|"https:.*"|"${node.http}"|' /etc/stoa/edge.toml
    systemctl enable --now stoa-edge`);
  const readiness = async () => (await fetch(`http://${network.host(1)}:8880/readyz`)).status;
  assert.equal(await readiness(), 503);
  await assert.rejects(server.sh(`sudo -u ${await property("User", "stoa-edge")} cat /etc/stoa/keys.toml`), /Permission denied/);

  const earlier = await property("MainPID", "stoa-edge");
  await server.sh("dpkg -i /mnt/stoa_*.deb");
  assert.ok(!["0", earlier].includes(await property("MainPID", "stoa-edge")));
  assert.equal(await property("ActiveState"), "inactive");
  assert.equal(await server.sh("stat -c '%a %U:%G' /etc/stoa/edge.toml"), "640 root:stoa-edge");

  await restartWith(`Environment=STOA_LIVE__EDGE_KEYS=${EDGE_KEY}`);
  await until("the edge to have an upstream", async () => (await readiness()) === 200);
});

test("removing the package stops node and edge and keeps the data, which stoa-full does not take over; purging deletes it", async () => {
  await server.sh("apt-get remove -qq stoa; test -d /var/lib/stoa/cluster; test -s /etc/stoa/keys.toml");
  assert.equal(await property("MainPID"), "0");
  assert.equal(await property("MainPID", "stoa-edge"), "0");
  await assert.rejects(server.sh("dpkg -i /mnt/stoa-full_*.deb"), /This machine has the package stoa,/);
  await server.sh("dpkg --purge stoa-full; test -d /var/lib/stoa/cluster");
  await server.sh("apt-get purge -qq stoa; test ! -e /var/lib/stoa; test ! -e /etc/stoa");
});

test("on a bare Debian, the README's commands lead to a call of two browsers, its egress and an upload", async (t) => {
  await server.close();
  await network.close();
  ({ network, server, node } = await bootServer("server"));
  const [install, enable, invite, ...others] = documented("README.md", "Install it on a server");
  assert.deepEqual(others, []);
  await server.sh("apt-get update -qq", { online: true });
  const start = performance.now();
  setupRequest(await server.sh(`cd /mnt; ${install.replace("install", "install --yes --no-install-recommends")}`, { online: true }));
  await server.sh(enable);

  const port = await tunnel(network.host(1), 7880);
  const pages = await meet(t, async () => (await server.sh(invite)).replace(":7880/", `:${port}/`));
  t.diagnostic(`in a call after ${secondsSince(start)}`);
  const egress = await startEgress("standup");
  await until("the egress to be live", async () => (await (await egress("GET")).json()).state === "live");
  await egress("DELETE");
  await Promise.all(pages.map((page) => page.close()));
  assert.equal((await (await operator()).upload(await film("short.mkv", { seconds: 1, size: "160x90" }))).state, "ready");

  await assert.rejects(server.sh("dpkg -i /mnt/stoa_*.deb"), /This machine has the package stoa-full,/);
  assert.equal(await property("ActiveState"), "active");
  assert.match(await server.sh("cat /usr/share/doc/stoa-full/copyright"), /^Stoa is under the Apache[^]*^stoa-mixer is under the GNU/m);
});
