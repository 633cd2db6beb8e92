// A few cases of the sweep over damaged files, of which `cargo xtask sweep --disks N` runs more, and a volume of files
// that is not mounted or hangs.

import { strict as assert } from "node:assert";
import { execFile } from "node:child_process";
import { mkdir, open, rename, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";

import { unready } from "../../harness/join.mjs";
import { STOA } from "../../harness/node.mjs";
import { extended, scenario } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { assertServed, form, machines, storeFile } from "./kit.mjs";

const CHAOS = process.env.CHAOS ?? join(dirname(STOA), "stoa-chaos");

async function sweep(from, cases) {
  const words = ["disks", "--stoa", STOA, "--from", String(from), "--cases", String(cases)];
  const { stdout } = await promisify(execFile)(CHAOS, words).catch((error) => {
    assert.fail(`${error.stdout}${error.stderr}`);
  });
  assert.match(stdout, new RegExp(`${cases} cases from seed ${from}, nothing found`));
}

scenario("a flipped bit in a file of each kind of owner gives no wrong answer", {}, () => sweep(0, 5), {
  timeoutMs: 600_000,
});

extended("neither does a file that is cut short, deleted, old or another cluster's", {}, () => sweep(5, 20), {
  timeoutMs: 900_000,
});

scenario("a node with files does not take an empty mount point for a new folder", {}, async ({ later }) => {
  const cluster = later(await machines(1));
  const [node] = cluster.all;
  const [folder, volume] = [join(node.data, "mount"), join(node.data, "volume")];
  const unmount = async () => {
    await node.end("SIGTERM");
    await rm(volume, { recursive: true, force: true });
    await rename(folder, volume);
    await mkdir(folder);
  };
  node.env.STOA_FILES__FOLDER = folder;
  await node.spawn();

  // A folder that has no copies may come and go, as one in memory does.
  await unmount();
  await node.spawn();

  const file = await storeFile(node);
  await unmount();
  const { code, printed } = await node.failsToStart();
  assert.match(printed, /files.folder .* mount its volume/);
  assert.equal(code, 1, "systemd tries again");

  // This fails unless the mount point is still empty.
  await rename(volume, folder);
  await node.spawn();
  await assertServed([node], [file]);

  await unmount();
  await writeFile(join(folder, "node"), "");
  await node.spawn();
});

extended("a node is not ready while the volume of its files hangs", {}, async ({ later }) => {
  const cluster = later(await machines(2));
  const [, node] = cluster.all;
  const [folder, pipe] = [join(node.data, "volume"), join(node.data, "pipe")];
  node.env.STOA_FILES__FOLDER = folder;
  await form(cluster.all);

  // Opening a pipe for writing hangs until it has a reader.
  await promisify(execFile)("mkfifo", [pipe]);
  await rename(pipe, join(folder, "node"));
  await unready(node, /volume hangs/);

  const reader = await open(join(folder, "node"));
  await rm(join(folder, "node"));
  await reader.close();
  await until("the node to be ready", async () => (await fetch(`${node.http}/readyz`)).ok);
});
