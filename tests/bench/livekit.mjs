// LiveKit's server on loopback, for benchmarks that measure it in turns with a node.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { freeBase } from "../harness/ports.mjs";
import { until } from "../harness/wait.mjs";

export const LIVEKIT_KEY = { key: "bench", secret: "a-secret-that-is-long-enough-for-livekit" };

/**
 * Starts LiveKit's server as `stoa-loadgen bench-peers` does. `settings` replace keys of its configuration.
 * @type {(program: string, folder: string, settings?: object) =>
 *   Promise<{pid: number, ws: string, end: () => Promise<unknown>}>}
 */
export async function startLiveKit(program, folder, settings = {}) {
  const port = await freeBase();
  const rtc = {
    udp_port: port + 2,
    tcp_port: 0,
    node_ip: "127.0.0.1",
    use_external_ip: false,
    enable_loopback_candidate: true,
    ips: { includes: ["127.0.0.1/32"] },
  };
  const keys = { [LIVEKIT_KEY.key]: LIVEKIT_KEY.secret };
  const file = join(folder, "livekit.yaml");
  const config = { port, bind_addresses: ["127.0.0.1"], keys, logging: { level: "error" }, rtc, ...settings };
  // JSON is YAML.
  writeFileSync(file, JSON.stringify(config));

  const child = spawn(program, ["--config", file], { stdio: ["ignore", "ignore", "inherit"] });
  await once(child, "spawn");
  const exited = once(child, "exit");
  process.on("exit", () => child.kill("SIGKILL"));

  await until("LiveKit's server to answer", () => {
    if (child.exitCode !== null)
      throw Object.assign(new Error(`LiveKit's server ended with ${child.exitCode}`), { fatal: true });
    return fetch(`http://127.0.0.1:${port}/`);
  });

  const end = () => {
    child.kill("SIGKILL");
    return exited;
  };
  return { pid: child.pid, ws: `ws://127.0.0.1:${port}`, end };
}
