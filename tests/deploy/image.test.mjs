// The images and the archive. Compose resolves the compose files, and systemd-nspawn runs their services.

import { strict as assert } from "node:assert";
import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { after, before, test } from "node:test";

import { RoomServiceClient } from "livekit-server-sdk";

import { Container } from "../harness/container.mjs";
import { EDGE_KEY } from "../harness/edge.mjs";
import { Network } from "../harness/network.mjs";
import { ROOT, STOA } from "../harness/node.mjs";
import { output, packaged, scratch, VERSION } from "../harness/package.mjs";
import { until } from "../harness/wait.mjs";

const FORMATS = "archive,image,mixer-image";
const [API_SECRET, CLUSTER_SECRET] = [0, 1].map(() => randomBytes(32).toString("hex"));
const [images, volumes] = [{}, scratch()];
let files, network;

before(async () => {
  files = await packaged(FORMATS);
  for (const name of ["stoa", "stoa-mixer"]) {
    const [folder, archive, tag] = [scratch(), files.file(`${name}-image-`), `localhost/${name}:${VERSION}`];
    await output("tar", ["-xf", archive, "-C", folder]);
    await output("umoci", ["raw", "unpack", "--image", `${folder}:${tag}`, join(folder, "root")]);
    const { config } = JSON.parse(await output("skopeo", ["inspect", "--config", `docker-archive:${archive}:${tag}`]));
    images[tag] = { root: join(folder, "root"), config };
  }
  network = await Network.create(1);
});

after(() => network?.close());

async function services(file, image) {
  const settings = join(scratch(), ".env");
  await writeFile(settings, `IMAGE=localhost/${image}:${VERSION}\nNODE_IP=${network.host(1)}\nAPI_SECRET=${API_SECRET}\nCLUSTER_SECRET=${CLUSTER_SECRET}\n`);
  const args = ["--env-file", settings, "-f", join(ROOT, "deploy/compose", file), "config", "--format", "json"];
  return Object.values(JSON.parse(await output("docker-compose", args, { env: { PATH: process.env.PATH } })).services);
}

/** Starts a service as an engine would. */
async function start(t, service) {
  const { root, config } = images[service.image];
  const { environment, volumes: [{ source, target }] } = service;
  assert.deepEqual([service.network_mode, service.ports, service.read_only, service.volumes.length], ["host", undefined, true, 1]);
  const [, minutes = 0, seconds] = /^(?:(\d+)m)?(\d+)s$/.exec(service.stop_grace_period);
  assert.ok(minutes * 60 + Number(seconds) > environment.STOA_DRAIN_S, "the node has time to drain");

  const volume = join(volumes, source);
  if (!existsSync(volume)) await output("cp", ["-a", join(root, target), volume]);
  const variables = [...config.Env, ...Object.entries(environment).map((pair) => pair.join("="))];
  const [uid, gid] = config.User.split(":");
  const container = await Container.start(root, network, "stoa", [
    "--read-only", `--bind=${volume}:${target}`, "--bind-ro=+/var/tmp:/tmp", `--chdir=${config.WorkingDir}`,
    ...variables.map((variable) => `--setenv=${variable}`),
    "setpriv", `--reuid=${uid}`, `--regid=${gid}`, "--clear-groups", "--no-new-privs", "--bounding-set=-all",
    ...config.Entrypoint, ...(service.command ?? config.Cmd),
  ]);
  t.after(() => container.close());
  const http = `http://${network.host(1)}:${environment.STOA_PORT_BASE ?? 7880}`;
  return Object.assign(container, { http, rooms: new RoomServiceClient(http, "backend", API_SECRET) });
}

const ready = (node) => until("a node to be ready", async () => (await fetch(`${node.http}/readyz`)).ok).catch(() => assert.fail(node.log.join("")));
const hasRoom = (node, name) => until(`the room ${name}`, async () => (await node.rooms.listRooms([name])).length === 1);

async function api(node, path, options) {
  const token = await output(STOA, ["token", "--identity", "me", "--grants", "nodes,record"], { env: { STOA_KEYS: `backend: ${API_SECRET}` } });
  return (await fetch(`${node.http}${path}`, { headers: { authorization: `Bearer ${token}` }, ...options })).json();
}

test("images and archive have the workspace's version", async () => {
  for (const { config } of Object.values(images)) assert.equal(config.Labels["org.opencontainers.image.version"], VERSION);
  const folder = scratch();
  await output("tar", ["-xf", files.file(`stoa-${VERSION}-linux-`), "-C", folder, "--strip-components=1"]);
  assert.equal((await output(join(folder, "stoa"), ["--version"])).split(" ")[1], VERSION);
  for (const unit of ["stoa.service", "stoa-edge.service"]) assert.match(await readFile(join(folder, unit), "utf8"), /^ExecStart=/m);
  await output("sha256sum", ["--check", "SHA256SUMS"], { cwd: files.folder });
});

test("one node runs as an ordinary user on a read-only root, and its volume outlives the container", async (t) => {
  const [service] = await services("compose.yaml", "stoa");
  const node = await start(t, service);
  await ready(node);
  assert.match(await node.status(), /^Uid:\t65532\t[^]*^CapEff:\t0+$/m);
  await assert.rejects(node.sh("touch /etc/file"), /Read-only/);
  assert.match(await (await fetch(node.http)).text(), /<script/);
  await node.rooms.createRoom({ name: "kept" });
  assert.equal(await node.close("SIGTERM"), 0);
  await hasRoom(await start(t, service), "kept");
});

test("the image runs an edge, although its variables are a node's", async (t) => {
  const [service] = await services("compose.yaml", "stoa");
  const node = await start(t, { ...service, environment: { ...service.environment, STOA_LIVE__EDGE_KEYS: EDGE_KEY } });
  const environment = { STOA_EDGE__KEY: EDGE_KEY, STOA_PORT_BASE: 8880, STOA_RTC__NODE_IPS: network.host(1), STOA_DRAIN_S: 60 };
  const edge = await start(t, { ...service, environment, volumes: [{ source: "unused", target: "/data" }], command: ["edge", "--upstream", node.http] });
  await ready(edge);
  assert.equal(await edge.close("SIGTERM"), 0);
});

test("the mixer's image composites a room", async (t) => {
  const node = await start(t, ...(await services("compose.yaml", "stoa-mixer")));
  await ready(node);
  await node.rooms.createRoom({ name: "mixed" });
  await api(node, "/v1/rooms/mixed/egress", { method: "POST", body: JSON.stringify({ video: { width: 320, height: 180 } }) });
  await until("the egress to be live", async () => (await api(node, "/v1/rooms/mixed/egress")).state === "live");
});

test("three nodes form a cluster by themselves, which outlives one of them", async (t) => {
  const [all, nodes] = [await services("cluster.yaml", "stoa"), []];
  for (const service of all) nodes.push(await start(t, service));
  for (const node of nodes) await ready(node);
  for (const node of nodes) {
    await until("three voters", async () => (await api(node, "/v1/nodes")).nodes.filter(({ role }) => role === "voter").length === 3);
  }
  await nodes[0].close();
  await until("a write without the first node", () => nodes[1].rooms.createRoom({ name: "meanwhile" }));
  await hasRoom(await start(t, all[0]), "meanwhile");
});

test("a second build, in another folder and with another umask, has the same bytes", async () => {
  assert.equal((await packaged(FORMATS, { umask: "077" })).sums, files.sums);
});
