// A loudspeaker that plays into nothing. Firefox starts no `AudioContext` on a machine without one.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { until } from "./wait.mjs";

/** Starts PulseAudio. `env` is the environment of a browser that is to use it. */
export async function soundServer() {
  const home = mkdtempSync(join(tmpdir(), "stoa-sound-"));
  const socket = join(home, "socket");
  const options = [
    "-n",
    "--daemonize=no",
    "--exit-idle-time=-1",
    "--use-pid-file=no",
    "--disable-shm=yes",
    "--realtime=no",
    "--high-priority=no",
  ];
  const modules = [
    "--load=module-null-sink norewinds=1",
    `--load=module-native-protocol-unix auth-anonymous=1 socket=${socket}`,
  ];

  const child = spawn("pulseaudio", [...options, ...modules], {
    stdio: "ignore",
    env: { PATH: process.env.PATH, HOME: home, XDG_RUNTIME_DIR: home },
  });
  const exited = once(child, "exit");
  process.once("exit", () => child.kill());
  await until("PulseAudio to listen", () => existsSync(socket));

  const close = async () => {
    child.kill();
    await exited;
    rmSync(home, { recursive: true, force: true });
  };
  return { env: { ...process.env, PULSE_SERVER: `unix:${socket}` }, close };
}
