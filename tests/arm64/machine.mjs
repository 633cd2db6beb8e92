// A whole arm64 machine in QEMU: Debian's kernel with pages of 16 KiB, and systemd. Its files are in its memory, and
// it reaches no network.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { cp, mkdir, readdir, writeFile } from "node:fs/promises";
import { connect } from "node:net";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";

import { output, scratch } from "../harness/package.mjs";
import { freeBase } from "../harness/ports.mjs";
import { until } from "../harness/wait.mjs";
import { unpackRoot } from "./server.mjs";

/** Emulated, a machine is about twenty times slower. */
export const EMULATED_MS = 1_800_000;
const SHELL_PORT = 23;
const READY = "the shell listens";
const NETWORK_DRIVERS = ["drivers/virtio/*", "drivers/net/virtio_net.*", "*/failover.*", "*/net_failover.*"];

/** What the machine gets beside the server's files: its first process, a shell for each connection, and patience. */
const FILES = {
  init: `#!/bin/sh
modprobe -a virtio_mmio virtio_net
ip link set eth0 up
ip address add 10.0.2.15/24 dev eth0
ip route add default via 10.0.2.2
exec /lib/systemd/systemd
`,
  "etc/hosts": "127.0.0.1 localhost\n",
  "etc/systemd/system/shell.socket": `[Socket]
ListenStream=${SHELL_PORT}
Accept=yes
ExecStartPost=/bin/sh -c "echo ${READY} > /dev/console"
`,
  "etc/systemd/system/shell@.service": "[Service]\nExecStart=-/bin/bash\nStandardInput=socket\nStandardError=inherit\n",
  "etc/systemd/system/stoa.service.d/emulated.conf": `[Service]\nTimeoutStartSec=${EMULATED_MS}ms\n`,
};

/**
 * Packs a file system with the kernel's network drivers.
 *
 * @param {string} root
 * @returns {Promise<{kernel: string, initramfs: string}>} their paths
 */
async function bootFiles(root) {
  const drivers = NETWORK_DRIVERS.map((path) => `./usr/lib/modules/*/kernel/${path}`);
  const unpacked = await unpackRoot("arm64-kernel", ["./boot/vmlinuz-*", ...drivers]);
  const [version] = await readdir(join(unpacked, "usr/lib/modules"));
  await cp(join(unpacked, "usr/lib/modules"), join(root, "usr/lib/modules"), { recursive: true });
  await output("chroot", [root, "/sbin/depmod", version]);

  for (const [path, content] of Object.entries(FILES)) {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await writeFile(join(root, path), content, { mode: path === "init" ? 0o755 : 0o644 });
  }

  const initramfs = join(scratch(), "initramfs");
  await output("sh", ["-ec", 'find . | cpio --quiet --create --format=newc > "$0"', initramfs], { cwd: root });
  return { kernel: join(unpacked, `boot/vmlinuz-${version}`), initramfs };
}

export class Machine {
  identity = "arm64 machine";
  /** @type {string[]} What its console has shown. */
  log = [];

  /**
   * Boots a copy of a folder. `http` is where its port 7880 is reached.
   *
   * @param {string} root
   * @returns {Promise<Machine>}
   */
  static async boot(root) {
    const { kernel, initramfs } = await bootFiles(root);
    const port = await freeBase();
    const forwards = `hostfwd=tcp:127.0.0.1:${port}-:7880,hostfwd=tcp:127.0.0.1:${port + 1}-:${SHELL_PORT}`;

    // The processor of Graviton 2 and Ampere Altra, which has pages of every size.
    const hardware = ["-machine", "virt", "-cpu", "neoverse-n1", "-smp", "2", "-m", "8G", "-nographic", "-no-reboot"];
    const network = ["-netdev", `user,id=lan,restrict=on,${forwards}`, "-device", "virtio-net-device,netdev=lan"];
    const options = "quiet panic=-1 systemd.wants=shell.socket systemd.mask=serial-getty@ttyAMA0.service";
    const software = ["-kernel", kernel, "-initrd", initramfs, "-append", options];
    const child = spawn("qemu-system-aarch64", [...hardware, ...network, ...software]);

    const machine = Object.assign(new Machine(), { child, port, http: `http://127.0.0.1:${port}` });
    machine.ended = once(child, "close");
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (lines) => machine.log.push(`${lines}`));
    process.once("exit", () => child.kill("SIGKILL"));

    const hasBooted = () => {
      if (child.exitCode === null) return machine.log.join("").includes(READY);
      throw Object.assign(new Error(`the machine ended: ${machine.log.join("")}`), { fatal: true });
    };
    await until("the machine to boot", hasBooted, EMULATED_MS);
    return machine;
  }

  /**
   * Runs shell commands as root, and rejects if one fails.
   *
   * @param {string} commands
   * @returns {Promise<string>} their output and errors
   */
  async sh(commands) {
    const socket = connect(this.port + 1, "127.0.0.1");
    socket.write(`(set -e\n${commands}\n) < /dev/null; echo "status $?"; exit\n`);

    const [, printed, status] = /^(.*)status (\d+)\n$/s.exec(await text(socket)) ?? [];
    if (status !== "0") throw new Error(`${commands}\nended with status ${status}: ${printed}`);
    return printed.trim();
  }

  async close() {
    this.child.kill("SIGKILL");
    await this.ended;
  }
}
