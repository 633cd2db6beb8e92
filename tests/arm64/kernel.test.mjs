// The packages for arm64 under their unit on a real arm64 kernel, whose system calls have other numbers and lack some
// of x86-64's. Each test goes on where the previous one ended.

import { strict as assert } from "node:assert";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { after, before, test } from "node:test";

import { ffmpeg, film, LibraryClient, scratch } from "../harness/library.mjs";
import { output } from "../harness/package.mjs";
import { until } from "../harness/wait.mjs";
import { copyVisionModels, photograph } from "../models/vision-models.mjs";
import { EMULATED_MS, Machine } from "./machine.mjs";
import { emulated, installedServer } from "./server.mjs";

/** @type {Machine} */
let machine;
/** @type {LibraryClient} A client with every grant that these tests need. */
let api;

before(async () => {
  const root = await installedServer();
  const engines = join(root, "srv/engines");
  await mkdir(engines);
  await copyVisionModels(engines);
  const download = ["models", "download", "faces", "text", "--from", engines, "--to", engines];
  await output(await emulated(root, "stoa"), download);

  machine = await Machine.boot(root);
  await machine.sh("systemctl start stoa || { journalctl -u stoa -o cat; false; }");
  await until("the node to be ready", async () => (await fetch(`${machine.http}/readyz`)).ok);
  const token = await machine.sh("stoa token --identity me --grants nodes,record,create");
  // Workers yield to the node, and ten requests a second would keep an emulated node busy.
  api = new LibraryClient(machine, token, { withinMs: EMULATED_MS, everyMs: 5000 });
});

after(() => machine?.close());

test("the kernel is arm64's, with pages of 16 KiB", async () => {
  assert.equal(await machine.sh("uname --machine; getconf PAGESIZE"), "aarch64\n16384");
});

test("a mixer works in its own sandbox, within the unit's", async () => {
  const egress = "/v1/rooms/mixed/egress";
  await api.ask("POST", "/twirp/livekit.RoomService/CreateRoom", { name: "mixed" });
  await api.ask("POST", egress, { video: { width: 320, height: 180 } });
  await until("the egress to be live", async () => (await api.ask("GET", egress)).state === "live");

  const filters = async (pid) => Number(await machine.sh(`grep ^Seccomp_filters: /proc/${pid}/status | cut -f2`));
  const ofNode = await filters("$(systemctl show --value -p MainPID stoa)");
  assert.equal(await filters("$(pidof stoa-mixer)"), ofNode + 1);
  await api.ask("DELETE", egress);
});

test("a worker of the library writes its own folder, and is refused other files, modes and sockets", async () => {
  const limits = { readable: [], memory_bytes: 2 ** 30, file_bytes: 2 ** 20, has_landlock: true, yielding: null };
  const launcher = `exec -a stoa-media stoa '${JSON.stringify(limits)}'`;
  const confined = (command) => machine.sh(`cd "$(mktemp -d)"; ${launcher} ${command}`);
  assert.equal(await confined("/bin/sh -c 'echo mine > own; cat own'"), "mine");

  const refusals = {
    "/bin/cat /etc/stoa/stoa.toml": /Permission denied/,
    "/bin/chmod 700 .": /Operation not permitted/,
    "/bin/chown 0 .": /Operation not permitted/,
    "/bin/python3 -c 'import socket; socket.socket()'": /Operation not permitted/,
  };
  for (const [command, refusal] of Object.entries(refusals)) {
    await machine.sh(`cd "$(mktemp -d)"; ${command}`);
    await assert.rejects(confined(command), refusal);
  }
});

test("an upload is converted under the unit", async () => {
  const asset = await api.upload(await film("short.mkv", { seconds: 1, size: "160x90" }));
  assert.equal(asset.state, "ready", JSON.stringify(asset));

  const steps = [{ kind: "transcode", parameters: { video: { speed: "fastest" } } }];
  const task = await api.task({ input: { asset: asset.id }, steps });
  assert.equal(task.state, "done", JSON.stringify(task.steps));
});

test("the engines for faces and text are installed and tested, and a face is found under the unit", async () => {
  const outcomes = await machine.sh("stoa models install faces text --offline --from /srv/engines");
  assert.match(outcomes, /^faces: installed with the model yunet, and tested$/m);
  assert.match(outcomes, /^text: installed with the model \S+, and tested$/m);

  const video = join(scratch, "portrait.mp4");
  const still = ["-loop", "1", "-r", "5", "-t", "1", "-i", await photograph("collins")];
  await ffmpeg(...still, "-vf", "crop=256:256:100:0,format=yuv420p", video);
  const asset = await api.upload(video);

  const parameters = { video: { speed: "fastest" }, picture: { erase: [{ faces: true }] } };
  const { steps } = await api.task({ input: { asset: asset.id }, steps: [{ kind: "transcode", parameters }] });
  assert.equal(steps[0].found?.faces, 1, JSON.stringify(steps));
});
