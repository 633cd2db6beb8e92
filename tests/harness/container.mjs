// A booted Debian in a container by systemd-nspawn, on a test network. Needs root.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { copyFile } from "node:fs/promises";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";

import { Network } from "./network.mjs";
import { output, packaged, scratch, TARGET } from "./package.mjs";
import { until, within } from "./wait.mjs";

const env = { PATH: "/usr/sbin:/usr/bin:/sbin:/bin", DEBIAN_FRONTEND: "noninteractive" };
let started = 0;

export class Container {
  log = [];

  /** Runs the folder `root` on host 1 of `network`, and waits until its first process is named `init`. */
  static async start(root, network, init, args) {
    const container = new Container();
    const place = [`--directory=${root}`, `--machine=stoa-${process.pid}-${(started += 1)}`, `--network-namespace-path=/run/netns/${network.name(1)}`];
    const child = spawn("systemd-nspawn", ["--quiet", "--register=no", "--keep-unit", "--console=read-only", ...place, ...args], { env });
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => container.log.push(`${text}`));
    Object.assign(container, { child, ended: once(child, "close") });
    process.prependOnceListener("exit", () => container.signal("SIGKILL"));
    container.pid = await until(`${init} to start`, async () => {
      if (child.exitCode !== null) throw Object.assign(new Error(`the container ended: ${container.log.join("")}`), { fatal: true });
      return Number(await output("pgrep", ["-x", "-P", `${child.pid}`, init]));
    });
    return container;
  }

  /** Runs a shell command inside, as root. `online`: in this machine's network, for apt. */
  sh(command, { online = false } = {}) {
    const namespaces = ["--mount", "--uts", "--ipc", "--pid", "--cgroup", "--root", "--wd", ...(online ? [] : ["--net"])];
    return output("nsenter", [`--target=${this.pid}`, ...namespaces, "sh", "-ec", command], { env });
  }

  signal(signal) {
    if (this.child.exitCode === null && !this.child.signalCode) process.kill(this.pid ?? this.child.pid, signal);
  }

  /** Signals the first process, and resolves with its exit code. */
  async close(signal = "SIGKILL") {
    this.signal(signal);
    return (await within("the container to end", this.ended, 120_000))[0];
  }
}

/** Boots a file system of `target/roots` with our Debian packages in `/mnt`. `node` is where a node on it answers. */
export async function bootServer(name) {
  const root = scratch();
  const { folder } = await packaged("deb");
  await output("tar", ["-xf", join(TARGET, `roots/${name}.tar`), "-C", root, "--numeric-owner", "--exclude=./dev/*"]);
  await copyFile("/etc/resolv.conf", join(root, "etc/resolv.conf"));

  const network = await Network.create(1);
  // The node takes its media address from the default route, which leads nowhere here.
  await network.inside(1, "ip", "route", "add", "default", "dev", "eth0");
  const node = { http: `http://${network.host(1)}:7880`, ws: `ws://${network.host(1)}:7880` };

  // A real server has Landlock, which Debian 12's systemd-nspawn hides.
  const landlock = "--system-call-filter=landlock_create_ruleset landlock_add_rule landlock_restrict_self";
  const server = await Container.start(root, network, "systemd", [`--bind-ro=${folder}:/mnt`, landlock, "--boot"]);
  await server.sh('echo "127.0.0.1 localhost $(hostname)" > /etc/hosts');
  await until("the server to boot", () => server.sh("systemctl is-active multi-user.target"));
  return { network, server, node };
}

/** Forwards a free port, as `ssh -L` does. By default it is localhost's, where browsers allow cameras. */
export async function tunnel(host, port, from = "127.0.0.1") {
  const server = createServer((near) => pipeline(near, connect(port, host), near, () => {}));
  await once(server.listen(0, from).unref(), "listening");
  return server.address().port;
}
