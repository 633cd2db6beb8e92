// The images under Podman, by the commands of the README and the manual, and the archive.

import { ONLINE } from "../harness/own-network.mjs";

import { strict as assert } from "node:assert";
import { randomBytes } from "node:crypto";
import { chown, cp, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { after, afterEach, before, test } from "node:test";

import { RoomServiceClient } from "livekit-server-sdk";

import { EDGE_KEY } from "../harness/edge.mjs";
import { Engine } from "../harness/engine.mjs";
import { callRecordAndUpload, setupRequest } from "../harness/first-call.mjs";
import { codeBlocks } from "../harness/guide.mjs";
import { DOMAIN, HttpsClient } from "../harness/https.mjs";
import { LibraryClient } from "../harness/library.mjs";
import { ROOT } from "../harness/node.mjs";
import { documented, output, packaged, scratch, VERSION } from "../harness/package.mjs";
import { Pebble } from "../harness/pebble.mjs";
import { until } from "../harness/wait.mjs";

const FORMATS = "archive,full-image";
const IMAGES = ["stoa", "stoa-mixer", "stoa-full"];
const MANUAL = "docs/operating/docker.md";
const RUN = documented(MANUAL, "Start with docker run")[0];
/** The address of this file's own network. */
const HOST = "10.63.0.1";
const [API_SECRET, CLUSTER_SECRET] = [0, 1].map(() => randomBytes(32).toString("hex"));
const RELEASED_SETTINGS = `NODE_IP=${HOST}\nAPI_SECRET=${API_SECRET}\nCLUSTER_SECRET=${CLUSTER_SECRET}\n`;

let files;
let engine;

before(async () => {
  files = await packaged(FORMATS, { under: ONLINE });
  engine = await Engine.start();
  for (const name of IMAGES) await engine.sh(`docker load -i ${files.file(`${name}-image-`)}`);
  await engine.sh(`docker tag localhost/stoa-full:${VERSION} stoa-full`);
});

afterEach(() => engine.clear());

after(() => engine?.close());

const url = (port) => `http://localhost:${port}`;
const ready = (port = 7880) => until(`a ready node at ${port}`, async () => (await fetch(`${url(port)}/readyz`)).ok);
const rooms = (secret, port = 7880) => new RoomServiceClient(url(port), "backend", secret);
const hasRoom = (client, name) => until(`the room ${name}`, async () => (await client.listRooms([name])).length === 1);
const printedLink = (logs) => until("the console's link", async () => setupRequest(await logs()));

/** A copy of the Compose files with `settings` as `.env`. Resolves with the function that runs commands there. */
async function composeFolder(settings, override) {
  const folder = scratch();
  await cp(join(ROOT, "deploy/compose"), folder, { recursive: true, filter: (path) => !path.endsWith(".env") });
  if (settings) await writeFile(join(folder, ".env"), settings);
  if (override)
    await writeFile(join(folder, "compose.override.yaml"), JSON.stringify({ services: { stoa: override } }));
  return (commands) => engine.sh(commands, folder);
}

test("images and archive have the workspace's version, and no image has a setuid program", async () => {
  for (const image of IMAGES.map((name) => `localhost/${name}:${VERSION}`)) {
    const [{ Config }] = JSON.parse(await engine.sh(`docker image inspect ${image}`));
    assert.equal(Config.Labels["org.opencontainers.image.version"], VERSION);
    assert.equal(await engine.sh(`docker run --user=0 --entrypoint=find ${image} / -xdev -type f -perm /6000`), "");
  }

  const folder = scratch();
  await output("tar", ["-xf", files.file(`stoa-${VERSION}-linux-`), "-C", folder, "--strip-components=1"]);
  assert.equal((await output(join(folder, "stoa"), ["--version"])).split(" ")[1], VERSION);
  for (const unit of ["stoa.service", "stoa-edge.service"]) {
    assert.match(await readFile(join(folder, unit), "utf8"), /^ExecStart=/m);
  }
  await output("sha256sum", ["--check", "SHA256SUMS"], { cwd: files.folder });
});

test("docker build gets the clone's files and no others, and the workspace's version of Rust", async () => {
  const folder = scratch();
  await writeFile(join(folder, "Dockerfile"), "FROM scratch\nCOPY . /\n");
  await engine.sh(`docker build --file ${folder}/Dockerfile --output ${folder}/context ${ROOT}`);
  const sorted = async (command, cwd) => (await output("sh", ["-c", command], { cwd })).split("\n").sort();
  assert.deepEqual(
    await sorted("find . ! -type d -printf '%P\\n'", join(folder, "context")),
    await sorted("git -c core.quotePath=false ls-files --cached --others --exclude-standard", ROOT),
  );

  const [, rust] = /^rust-version = "(.+)"/m.exec(await readFile(join(ROOT, "Cargo.toml"), "utf8"));
  assert.ok((await readFile(join(ROOT, "Dockerfile"), "utf8")).includes(`/rust:${rust}-`));
});

// As under Docker Desktop, slirp4netns forwards the published ports, and the container's own address is out of reach.
const forwarded = (withoutPort) => RUN.replace(withoutPort, "--network=slirp4netns");

for (const [how, command] of [
  ["as the README has it", RUN],
  ["with media by one forwarded UDP port", forwarded("-p 7881:7881")],
  ["with media by forwarded TCP alone", forwarded("-p 7882:7882/udp")],
]) {
  test(`docker run ${how} leads to the console, a call, a recording and an upload`, async (t) => {
    assert.ok(codeBlocks("README.md", "sh").join("").includes(RUN));
    const start = performance.now();
    await engine.sh(command.replace("run", "run --detach"));
    const { origin, request } = await printedLink(() => engine.sh("docker logs stoa"));
    assert.equal(origin, url(7880));
    await ready();
    assert.equal((await (await fetch(`${origin}/v1/console/setup`, request)).json()).operator.role, "admin");
    await callRecordAndUpload(t, start, (line) => engine.sh(`docker exec stoa stoa ${line}`));
  });
}

test("the manual's backup of a container restores its key and data into an empty volume", async () => {
  const folder = scratch();
  await chown(folder, 65532, 65532);
  const [backUp, restore] = codeBlocks(MANUAL, "sh").filter((block) => block.includes("/backup"));
  const start = () => engine.sh(RUN.replace("run", `run --detach -v ${folder}:/backup`)).then(() => ready());
  await start();
  const [, secret] = /^backend = "(.+)"/m.exec(await engine.sh("docker exec stoa cat stoa.toml"));
  await rooms(secret).createRoom({ name: "kept" });
  await engine.sh(backUp);

  await engine.clear();
  await engine.sh(restore.replace("/srv/backup", folder));
  await start();
  await hasRoom(rooms(secret), "kept");
});

test("the manual's backup under Compose restores with the key of .env", async () => {
  const folder = scratch();
  await chown(folder, 65532, 65532);
  const [backUp, restore] = codeBlocks(MANUAL, "sh")
    .find((block) => block.includes("compose run"))
    .split("\n");
  const sh = await composeFolder(`API_SECRET=${API_SECRET}\n`, { volumes: [`${folder}:/backup`] });
  await sh("docker compose up -d");
  await ready();
  await rooms(API_SECRET).createRoom({ name: "kept" });
  await sh(backUp);

  await sh("docker compose down -v");
  await sh(restore);
  await sh("docker compose up -d");
  await hasRoom(rooms(API_SECRET), "kept");
});

test("the health check passes for a ready node, and fails for one that waits for its cluster", async () => {
  const cluster = `-e STOA_CLUSTER__PEERS=127.0.0.1:7890,127.0.0.1:7990 -e STOA_CLUSTER__SECRET=${CLUSTER_SECRET} -e STOA_KEYS__BACKEND=${API_SECRET}`;
  await engine.sh(
    `docker run -d --name alone stoa-full; docker run -d --name waiting -p 7880:7880 ${cluster} stoa-full`,
  );
  await until("a healthy container", () => engine.sh("docker healthcheck run alone; echo healthy"));
  await until("a live node", async () => (await fetch(`${url(7880)}/healthz`)).ok);
  await assert.rejects(engine.sh("docker healthcheck run waiting"), { code: 1 });
});

test("Compose needs no .env, confines the node, and keeps key and data for the next container", async () => {
  const sh = await composeFolder();
  await sh("docker compose up -d");
  await printedLink(() => sh("docker compose logs"));
  await ready();
  const inside = (command) => sh(`docker compose exec stoa ${command}`);
  assert.match(
    await inside("cat /proc/1/status"),
    /^Name:\tstoa$.*^Uid:\t65532\t.*^CapBnd:\t0+400$.*^NoNewPrivs:\t1/ms,
  );
  await assert.rejects(inside("touch /etc/file"), /Read-only/);

  const [, secret] = /^backend = "(.+)"/m.exec(await inside("cat stoa.toml"));
  await rooms(secret).createRoom({ name: "kept" });
  assert.equal(await sh("docker compose stop; docker inspect --format '{{.State.ExitCode}}' stoa-stoa-1"), "0");
  await sh("docker compose down; echo STOA_ROOM__MAX_PARTICIPANTS=7 > .env; docker compose up -d");
  await hasRoom(rooms(secret), "kept");
  assert.equal((await rooms(secret).createRoom({ name: "new" })).maxParticipants, 7);
});

test("Compose with a domain name leads to HTTPS, the console, a call, a recording and an upload", async (t) => {
  const pebble = await Pebble.prepare();
  t.after(() => pebble.close());
  pebble.route = (kind) => (kind === "tls" ? 443 : 80);
  await pebble.start();
  const { STOA_TLS__DIRECTORY, STOA_TLS__DIRECTORY_CA } = await pebble.environment();
  const sh = await composeFolder("", {
    environment: { STOA_TLS__DIRECTORY, STOA_TLS__DIRECTORY_CA: "/etc/pebble.crt" },
    volumes: [`${STOA_TLS__DIRECTORY_CA}:/etc/pebble.crt:ro`],
    extra_hosts: [`${DOMAIN}:${HOST}`],
  });

  const start = performance.now();
  await sh(documented(MANUAL, "Start with Docker Compose").join("\n").replace("meet.example.org", DOMAIN));
  const { origin, request } = await printedLink(() => sh("docker compose logs"));
  assert.equal(origin, `https://${DOMAIN}`);
  const client = new HttpsClient(443, pebble.root, { protocol: "http/1.1" });
  await until("a valid certificate", () => client.certificate());
  assert.equal(JSON.parse((await client.ok("/v1/console/setup", request)).text).operator.role, "admin");
  assert.equal((await fetch("http://127.0.0.1/", { redirect: "manual" })).status, 308);

  const stoa = (line) => sh(`docker compose exec stoa stoa ${line}`);
  assert.ok((await stoa("invite standup")).startsWith(`${origin}/`));
  const flags = ["--ignore-certificate-errors", `--host-resolver-rules=MAP ${DOMAIN} ${HOST}`];
  await callRecordAndUpload(t, start, stoa, { flags });
});

test("the node gets the capability for low ports from an engine that hands none on, and keeps TMPDIR", async () => {
  // Without --cap-add, Podman gives an ordinary user what Docker always does: only the bounding set.
  await engine.sh("docker run -d --name stoa --network host -e TMPDIR=/data stoa-full");
  await ready();
  assert.match(await engine.sh("docker exec stoa cat /proc/self/status"), /^CapPrm:\t0+$/m);
  const pid = await engine.sh("docker inspect --format '{{.State.Pid}}' stoa");
  assert.match(await readFile(`/proc/${pid}/status`, "utf8"), /^CapEff:\t0+400$/m);
  assert.ok((await readFile(`/proc/${pid}/environ`, "utf8")).split("\0").includes("TMPDIR=/data"));
});

test("a released .env runs the mixer's image with its key, and the manual's edge finds that node", async () => {
  const image = `IMAGE=localhost/stoa-mixer:${VERSION}`;
  const sh = await composeFolder(`${image}\n${RELEASED_SETTINGS}STOA_LIVE__EDGE_KEYS=${EDGE_KEY}\n`);
  await sh("docker compose up -d");
  await ready();
  await rooms(API_SECRET).createRoom({ name: "mixed" });
  const token = await sh("docker compose exec stoa stoa token --identity me --grants record");
  const api = new LibraryClient({ http: url(7880) }, token);
  await api.ask("POST", "/v1/rooms/mixed/egress", { video: { width: 320, height: 180 } });
  await until("the egress to be live", async () => (await api.ask("GET", "/v1/rooms/mixed/egress")).state === "live");

  const edge = documented(MANUAL, "Run an edge in Docker").join("\n").replace("THE KEY", EDGE_KEY);
  const id = await sh(edge.replace("-e", "-e STOA_PORT_BASE=8880 -e").replace(/https:\S+/, url(7880)));
  await ready(8880);
  await sh(`docker healthcheck run ${id}`);
});

for (const name of ["stoa", "stoa-full"]) {
  test(`three nodes of the image ${name} form a cluster by themselves, which outlives one of them`, async () => {
    const sh = await composeFolder(`IMAGE=localhost/${name}:${VERSION}\n${RELEASED_SETTINGS}`);
    const compose = (line) => sh(`docker compose -f cluster.yaml ${line}`);
    await compose("up -d");
    for (const node of ["a", "b", "c"]) {
      const status = () => compose(`exec ${node} stoa cluster status`);
      await until("three voters", async () => (await status()).match(/ voter /g).length === 3);
    }
    await compose("stop --timeout 0 a");
    await until("a write without the first node", () => rooms(API_SECRET, 7980).createRoom({ name: "meanwhile" }));
    await compose("up -d");
    await hasRoom(rooms(API_SECRET), "meanwhile");
  });
}

test("a second build, in another folder and with another umask, has the same bytes", async () => {
  assert.equal((await packaged(FORMATS, { umask: "077", under: ONLINE })).sums, files.sums);
});
