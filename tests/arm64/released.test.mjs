// What earlier releases stored on x86-64, and their clients, against the installed packages for arm64 under QEMU's
// emulation of user space. The library's workers are this machine's FFmpeg, and are not confined: on an emulated
// kernel, these checks would take hours. kernel.test.mjs tries the sandboxes and arm64's FFmpeg.

import { strict as assert } from "node:assert";
import { existsSync, readdirSync } from "node:fs";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { before, test } from "node:test";

import { ROOT } from "../harness/node.mjs";
import { output, scratch } from "../harness/package.mjs";
import { installedServer, withLibrariesOf } from "./server.mjs";

const RELEASED = join(ROOT, "tests/released");

/** @type {string} The folder of the file system. */
let root;
/** @type {string} The beginning of a shell command under which arm64's programs and their workers start. */
let underEmulation;

before(async () => {
  root = await installedServer();
  const library = join(scratch(), "without-sandbox.so");
  const source = join(ROOT, "tests/arm64/without-sandbox.c");
  await output("aarch64-linux-gnu-gcc", ["-std=c2x", "-Wall", "-Werror", "-shared", "-fPIC", "-o", library, source]);

  // Workers get no environment. QEMU looks for each file below /etc/qemu-binfmt first, so only its programs see this.
  const etc = scratch();
  await mkdir(join(etc, "qemu-binfmt/aarch64/etc"), { recursive: true });
  await writeFile(join(etc, "qemu-binfmt/aarch64/etc/ld.so.preload"), `${library}\n`);
  // The loader first asks whether the file exists, and QEMU passes that question on as it is.
  await writeFile(join(etc, "ld.so.preload"), "");
  const mount = `mount -t overlay -o lowerdir=/etc:${etc} overlay /etc`;
  underEmulation = `${withLibrariesOf(root)} sh -ec '${mount}; exec "$0" "$@"'`;
});

for (const release of readdirSync(RELEASED).filter((name) => existsSync(join(RELEASED, name, "run.sh")))) {
  test(`the data and the clients of ${release} go on working`, async (context) => {
    const command = `PATIENCE_S=300 ${underEmulation} ${RELEASED}/${release}/run.sh ${root}/usr/bin/stoa`;
    context.diagnostic(await output("sh", ["-c", command]).catch(({ stdout, stderr }) => assert.fail(stdout + stderr)));
  });
}
