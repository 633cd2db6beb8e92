// A real node process: started on free ports, waited for, killed, started again.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";

import { newestFfmpegPath } from "./newest-ffmpeg.mjs";
import { freeBase } from "./ports.mjs";
import { until } from "./wait.mjs";

const HERE = dirname(fileURLToPath(import.meta.url));
export const ROOT = resolve(HERE, "../..");
export const STOA = process.env.STOA ?? join(ROOT, "target/debug/stoa");
/** The nodes' API key. Its name sorts before the tests' other keys and `devkey`, so nodes sign with it. */
export const KEY = "APIq7Lw2Zk9Xm4T";
export const SECRET = "5f0c9a7e3b1d48c6a2e94f70d8b35c1e6a49f2d07b8e3c51";
/** The environment in which a node or a command has that key. */
export const WITH_KEY = { STOA_KEYS: `${KEY}: ${SECRET}` };
/** The key that `--dev` adds, with which the manual's examples sign. */
export const DEV_KEY = ["devkey", "secret"];
/** For a node's environment: a second key, of whose secret the node warns. */
export const WEAK_KEY = { STOA_KEYS: `${WITH_KEY.STOA_KEYS}\nweak: 5f0c9a7e3b1d48c6a2e9` };
/** The environment of a program whose LiveKit SDK is to find that key. */
export const SDK_ENV = { ...process.env, LIVEKIT_API_KEY: KEY, LIVEKIT_API_SECRET: SECRET };
/** For a node's environment: streams are published and played without a signature. */
export const OPEN_STREAMS = { STOA_LIVE__PUSH__OPEN: "true", STOA_LIVE__PLAY__OPEN: "true" };
/** For a node's environment: media uses the machine's own address. Firefox and GStreamer do not use loopback. */
export const OWN_ADDRESS = { STOA_RTC__BIND: "0.0.0.0" };
/** `STOA_SPREAD=3`: a test file's shared node is one of three, and participants join them in turn. */
export const SPREAD = Number(process.env.STOA_SPREAD ?? 1);
// Nodes would take it for a configuration key.
delete process.env.STOA_SPREAD;
/** `NEWEST_FFMPEG=1`: nodes find the newest FFmpeg before the system's. */
const FFMPEG_ENV = process.env.NEWEST_FFMPEG ? { PATH: newestFfmpegPath() } : {};
const LOG_LINES_MAX = 20_000;

const running = new Set();
process.on("exit", () => running.forEach((child) => child.kill("SIGKILL")));

export class StoaNode {
  /**
   * Starts a node with its own data folder; `config` is TOML. `host` is where it is reached, `under` a command that
   * runs it. As in production it has an API key, which `STOA_KEYS` in `env` replaces, and no `--dev` unless `dev` asks.
   */
  static async start({ config = "", env = {}, args = [], dev = false, ready = true, host = "127.0.0.1", under = [], data, program = STOA, startsWithinMs } = {}) {
    if (!existsSync(program)) throw new Error(`${program} is not built: run cargo build -p stoa`);
    const node = new StoaNode();
    node.data = data ?? await mkdtemp(join(tmpdir(), "stoa-e2e-"));
    node.base = await freeBase();
    Object.assign(node, { env, defaultEnv: { ...WITH_KEY, STOA_BIND: host }, host, under, program, startsWithinMs });
    // The test reaches a node in a network namespace from another address, and reads its metrics from there.
    if (/^10\./.test(host)) node.defaultEnv.STOA_METRICS_ADDRESSES = "10.0.0.0/8";
    node.args = ["serve", ...(dev ? ["--dev"] : []), "--port-base", `${node.base}`, "--data", join(node.data, "data")];
    if (config) {
      await writeFile(join(node.data, "stoa.toml"), config);
      node.args.push("--config", join(node.data, "stoa.toml"));
    }
    node.args.push(...args);
    node.log = [];
    await node.spawn(ready);
    return node;
  }

  get http() {
    return `http://${this.host}:${this.base}`;
  }

  get ws() {
    return `ws://${this.host}:${this.base}`;
  }

  /** The UDP media ports: one per shard. */
  get udp() {
    return [this.base + 2, this.base + 3];
  }

  /** The node for the next participant: this one, or in turn each of `spread`. */
  next() {
    if (!this.spread) return this;
    this.spread.push(this.spread.shift());
    return this.spread[0];
  }

  get pid() {
    return this.child.pid;
  }

  /** Starts the process; one that is not part of a cluster yet is not `ready` but answers. */
  async spawn(ready = true) {
    const env = { ...process.env, ...FFMPEG_ENV, ...this.defaultEnv, ...this.env };
    const [program, ...args] = [...this.under, this.program, ...this.args];
    this.child = spawn(program, args, { env, stdio: ["ignore", "pipe", "pipe"], cwd: this.data });
    running.add(this.child);
    this.child.once("exit", () => running.delete(this.child));
    for (const stream of [this.child.stdout, this.child.stderr]) {
      createInterface({ input: stream }).on("line", (line) => {
        if (line) this.log.push(line);
        this.log.splice(0, this.log.length - LOG_LINES_MAX);
      });
    }
    await until("the node to be ready", async () => {
      if (this.child.exitCode !== null || this.child.signalCode) {
        throw Object.assign(new Error(`the node ended by itself:\n${this.tail()}`), { fatal: true });
      }
      return (await fetch(`${this.http}/${ready ? "readyz" : "healthz"}`)).ok;
    }, this.startsWithinMs);
  }

  /** Ends the process by a signal and waits for its end; returns its exit code. */
  async end(signal = "SIGKILL") {
    const ended = once(this.child, "exit");
    if (this.child.exitCode === null && !this.child.signalCode) {
      this.child.kill(signal);
      await ended;
    }
    return this.child.exitCode;
  }

  /** Starts a process that must end by itself; returns its exit code and what it printed. */
  async failsToStart() {
    this.log = [];
    const started = this.spawn().then(() => true, () => false);
    const closed = once(this.child, "close");
    if ((await started) || this.child.exitCode === null) throw new Error(`the node did not end:\n${this.tail()}`);
    await closed;
    return { code: this.child.exitCode, printed: this.tail() };
  }

  async killAndStartAgain() {
    await this.end("SIGKILL");
    await this.spawn();
  }

  async stop() {
    await this.end("SIGKILL");
    await rm(this.data, { recursive: true, force: true });
  }

  /** Resident memory in bytes. */
  async memory() {
    const status = await readFile(`/proc/${this.pid}/status`, "utf8");
    return Number(/VmRSS:\s+(\d+) kB/.exec(status)[1]) * 1024;
  }

  /** CPU seconds used so far. */
  async cpu() {
    const stat = await readFile(`/proc/${this.pid}/stat`, "utf8");
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    return (Number(fields[11]) + Number(fields[12])) / 100;
  }

  /** A metric of the node with a label of this value, all media threads together. */
  async counted(name, label, value) {
    const text = await (await fetch(`${this.http}/metrics`)).text();
    const lines = text.matchAll(new RegExp(`^${name}\\{[^}]*${label}="${value}"[^}]*\\} (\\d+)$`, "gm"));
    return [...lines].reduce((sum, [, count]) => sum + Number(count), 0);
  }

  tail(lines = 60) {
    return this.log.slice(-lines).join("\n");
  }
}
