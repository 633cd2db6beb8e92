// Versions, invitations, systemd's notifications, remote restarts and a rolling upgrade of idle nodes.

import { strict as assert } from "node:assert";
import { spawn } from "node:child_process";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { Cluster, stoa } from "../harness/cluster.mjs";
import { ROOT, STOA, StoaNode } from "../harness/node.mjs";
import { scenario, stage } from "../harness/scenario.mjs";
import { Signal } from "../harness/signal.mjs";
import { Supervisor, admin, operate, upgrade } from "../harness/supervisor.mjs";
import { adminToken } from "../harness/token.mjs";
import { until } from "../harness/wait.mjs";

// The tests themselves may run in a pod.
delete process.env.KUBERNETES_SERVICE_HOST;
const shared = stage();

/** Node.js has no Unix datagram sockets. */
const NOTIFY_LISTENER = `
import socket, sys
listener = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
listener.bind(sys.argv[1])
print("bound")
while True: print(listener.recv(4096).decode(), end="")`;

scenario("the command line, the API and the metric name the workspace's version", shared, async () => {
  const [, release, commit, level, build] = /^stoa (\S+) \((\S+), level (\d+), build (\w+)\)\n$/.exec(await stoa("--version"));
  assert.equal(release, /^version = "(.+)"/m.exec(await readFile(join(ROOT, "Cargo.toml"), "utf8"))[1]);
  const version = `${release}+${build}`;
  const [node] = (await admin(shared.node, "GET", "/v1/nodes")).nodes;
  assert.deepEqual([node.program, node.version, node.versionOnDisk, node.commit, node.levels.highest], [version, version, version, commit, Number(level)]);
  assert.equal(await shared.node.counted("stoa_build_info", "version", version.replace("+", "\\+")), 1);
});

scenario("two invitations take two people into one room", shared, async ({ later }) => {
  const room = "R&D #1 café";
  const people = [];
  for (const url of [`${shared.node.http}/`, `127.0.0.1:${shared.node.base}`]) {
    const link = new URL(await stoa("invite", room, "--name", "Ada", "--url", url));
    assert.deepEqual([link.origin, link.pathname, [...link.searchParams]], [shared.node.http, "/", [["room", room], ["name", "Ada"]]]);
    const signal = later(await Signal.open(shared.node, link.hash.replace("#token=", "")));
    const { value } = await signal.told("join");
    assert.deepEqual([value.room.name, value.participant.name], [room, "Ada"]);
    people.push(value.participant.identity);
  }
  assert.notEqual(...people);
  assert.match((await operate(STOA, "invite", "a")).text, /^http:\/\/localhost:7880\/\?room=a#token=.*ssh -L 7880:127.0.0.1:7880 /s);
  const secure = await operate("env", "STOA_TLS__DOMAINS=meet.example.org", STOA, "invite", "a");
  assert.match(secure.text, /^https:\/\/meet.example.org\/\?room=a#token=(?!.*ssh -L)/s);
  await assert.rejects(stoa("invite", " "), /ROOM.*1 to 256 bytes/);
  await assert.rejects(stoa("invite", "a", "--url", "ftp://example.org"), /--url/);
});

scenario("only an operator restarts a node, and only one that will be started again", shared, async ({ room }) => {
  const restart = (path, token) => admin(shared.node, "POST", `/v1/nodes/${path}`, token);
  assert.equal((await restart("1/restart?supervised=true", await adminToken(room))).status, 403);
  assert.match((await restart("1/restart")).detail, /might stay down/);
  assert.match((await restart("9/restart")).detail, /not part of the cluster/);
  assert.match((await restart("one/restart")).detail, /number/);
  assert.match((await restart("1/restart?supervised=maybe")).detail, /supervised/);
  assert.equal((await restart("1/restart?supervised=true&instance=earlier")).status, 202);
  assert.equal((await admin(shared.node, "GET", "/v1/nodes")).nodes[0].draining, false);
});

scenario("a node is not restarted into a configuration that it would refuse", {}, async ({ later }) => {
  const supervisor = later(await Supervisor.start());
  await supervisor.install(supervisor.old, [1]);
  const node = await StoaNode.start({ config: "room.max_participants = 3", program: supervisor.path(1) });
  later({ close: () => node.stop() });
  await writeFile(join(node.data, "stoa.toml"), "room.max_partcipants = 3");
  const refusal = /nothing was restarted.*refuses its configuration.*did you mean room.max_participants/s;

  const { code, text } = await operate(STOA, "cluster", "restart", "--url", node.http, "--supervised");
  assert.match(text, refusal);
  assert.deepEqual([code, node.child.exitCode], [1, null]);

  await supervisor.install(supervisor.next, [1]);
  await until("the new program's refusal", async () => refusal.test((await upgrade(node, "--supervised", "--dry-run")).text));
});

scenario("systemd hears of start, readiness, liveness and a long drain", {}, async ({ later }) => {
  const dir = await mkdtemp(join(tmpdir(), "stoa-notify-"));
  const listener = spawn("python3", ["-uc", NOTIFY_LISTENER, join(dir, "socket")]);
  later({ close: () => (listener.kill(), rm(dir, { recursive: true })) });
  let heard = "";
  listener.stdout.on("data", (text) => (heard += text));
  const hears = (words) => until(`${words}`, () => assert.match(heard, words) ?? true);
  await hears(/bound/);
  const env = { NOTIFY_SOCKET: join(dir, "socket"), WATCHDOG_USEC: "1000000", STOA_DRAIN_S: "7200" };
  const under = ["sh", "-c", 'SYSTEMD_EXEC_PID=$$ WATCHDOG_PID=$$ exec "$0" "$@"'];
  const node = await StoaNode.start({ env, under });
  later({ log: node.log, close: () => node.stop() });
  await hears(/EXTEND_TIMEOUT_USEC.*READY=1.*WATCHDOG=1\nSTATUS=ready.*WATCHDOG=1/s);
  assert.equal((await admin(node, "POST", "/v1/nodes/1/restart")).status, 202);
  await hears(/STOPPING=1\nSTATUS=draining\nEXTEND_TIMEOUT_USEC=7230000000/);
  await until("the node to exit", () => node.child.exitCode === 0);
});

scenario("one command restarts each node once, also the one that it talks to", {}, async ({ later }) => {
  const supervisor = later(await Supervisor.start());
  await supervisor.install(supervisor.old);
  const cluster = later(await Cluster.start(3, (id) => ({ program: supervisor.path(id) })));
  cluster.nodes.forEach((node, id) => supervisor.watch(id, node));
  const asked = cluster.nodes.get(2);
  const says = (words, ...args) => until(`${words}`, async () => assert.match((await upgrade(asked, ...args)).text, words) ?? true);
  await says(/nothing to do/);
  await supervisor.install(supervisor.next);
  await says(/nothing was restarted.*--supervised/s);
  await supervisor.install("/bin/false", [3]);
  await says(/nothing was restarted.*disk of node 3 does not run/s, "--supervised", "--timeout", "1");
  await supervisor.install(supervisor.next, [3]);
  await says(/^(plan: .*\+22222222\n){2}plan: .*leadership\ndry run/, "--supervised", "--dry-run");
  assert.deepEqual(supervisor.exits, []);

  const { code, text } = await upgrade(asked, "--supervised");
  assert.equal(code, 0, text);
  assert.deepEqual([...supervisor.exits].sort(), [1, 2, 3]);
  for (const node of cluster.all) assert.match((await admin(node, "GET", "/v1/nodes")).version, /\+22222222$/);

  const again = await operate(STOA, "cluster", "restart", "--url", asked.http, "--supervised");
  assert.equal(again.code, 0, again.text);
  assert.deepEqual(supervisor.exits.slice(3).sort(), [1, 2, 3]);
});
