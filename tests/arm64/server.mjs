// A Debian for arm64 in a folder, with our packages installed. `cargo xtask test --only install,build,arm64` makes the
// programs and the file systems, and lets the kernel hand arm64's programs to QEMU. Needs root.

import { cp, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { output, packaged, scratch, TARGET } from "../harness/package.mjs";

/** The programs under test. */
export const PROGRAMS = process.env.ARM64_PROGRAMS ?? join(TARGET, "aarch64-unknown-linux-gnu/debug");

/**
 * Unpacks a file system of `target/roots`, or the named paths of it.
 *
 * @param {string} name
 * @param {string[]} paths
 * @returns {Promise<string>} its new folder
 */
export async function unpackRoot(name, paths = []) {
  const root = scratch();
  const options = ["-C", root, "--numeric-owner", "--wildcards"];
  await output("tar", ["-xf", join(TARGET, `roots/${name}.tar`), ...options, ...paths]);
  return root;
}

/**
 * Installs both packages by arm64's own dpkg, which checks their architecture and their dependencies.
 *
 * @returns {Promise<string>} the folder of the file system
 */
export async function installedServer() {
  const root = await unpackRoot("arm64-server");
  const { folder } = await packaged("deb", { programs: PROGRAMS, arch: "arm64" });
  await cp(folder, join(root, "mnt"), { recursive: true });

  const env = { PATH: "/usr/sbin:/usr/bin:/sbin:/bin" };
  await output("chroot", [root, "sh", "-ec", "dpkg --install /mnt/stoa_*.deb /mnt/stoa-mixer_*.deb; rm /mnt/*"], {
    env,
  });
  return root;
}

/**
 * Writes a script that becomes a program of that file system, under QEMU's emulation of user space.
 *
 * @param {string} root
 * @param {string} name
 * @returns {Promise<string>} the script's path
 */
export async function emulated(root, name) {
  const script = join(scratch(), name);
  const command = `exec ${withLibrariesOf(root)} ${root}/usr/bin/${name} "$@"`;
  await writeFile(script, `#!/bin/sh\n${command}\n`, { mode: 0o755 });
  return script;
}

/**
 * The beginning of a shell command in whose mount namespace the libraries of that file system appear beside this
 * machine's. The node would pass no variable of QEMU's on to its mixer.
 *
 * @param {string} root
 * @returns {string}
 */
export function withLibrariesOf(root) {
  const mount = `mount -t overlay -o lowerdir=/usr/lib:${root}/usr/lib overlay /usr/lib`;
  return `unshare --mount sh -ec '${mount}; exec "$0" "$@"'`;
}
