// Benchmark of egress failover by kill -9: how long video freezes, and when they see the room of after the
// kill. Viewers are ffmpeg, by RTMP and HTTP-FLV; they come back 0.1 s after their connection ends, to the next node's
// address if there are several.
// Arguments: any of mixer, node, target; all of them if there is none.

import { execFile, spawn, spawnSync } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { Browser } from "../harness/browser.mjs";
import { Cluster } from "../harness/cluster.mjs";
import { StoaNode } from "../harness/node.mjs";
import { token } from "../harness/token.mjs";
import { until } from "../harness/wait.mjs";
import { Eye, publishClock } from "../e2e/live/kit/clock.mjs";
import { goLive, mixOf } from "../e2e/live/kit/egress.mjs";

const ROOM = "bench";
/** So many frames are seen before the kill, and after it. */
const PICTURES = 150;
/** An older picture is what was kept of before, or none with a clock. */
const AGE_MAX_MS = 5_000;

const run = promisify(execFile);
const parts = { mixer: killMixer, node: killNode, target: killTarget };
const seconds = (ms) => `${(ms / 1_000).toFixed(1)} s`;

/**
 * Waits until everybody sees the clock, has `kill` done, and tells what they saw until they saw it again for a while.
 */
async function witness(what, eyes, kill) {
  const sees = (eye, since) => eye.seen.filter(({ at, age }) => age < AGE_MAX_MS && at - age > since);
  const all = Object.entries(eyes);
  const everybody = (since) => until("everybody to see the room", () => all.every(([, eye]) => sees(eye, since).length > PICTURES));
  try {
    await everybody(0);
    const killedAt = Date.now();
    await kill();
    await everybody(killedAt);
    for (const [name, eye] of all) {
      const times = eye.seen.map(({ at }) => at).filter((at) => at > killedAt - 1_000);
      const still = Math.max(...times.slice(1).map((at, n) => at - times[n]));
      console.log(`| ${what} | ${name} | ${seconds(still)} | after ${seconds(sees(eye, killedAt)[0].at - killedAt)} |`);
    }
  } finally {
    for (const [, eye] of all) await eye.close();
  }
}

/** Recordings of a node. */
class Recordings {
  static async of(node) {
    const bearer = await token({ roomRecord: true }, { identity: "recorder" });
    return Object.assign(new Recordings(), { url: `${node.http}/v1`, headers: { authorization: `Bearer ${bearer}` } });
  }

  async ask(path, method = "GET") {
    const answer = await fetch(`${this.url}${path}`, { method, headers: this.headers });
    if (!answer.ok) throw new Error(`${method} ${path}: ${answer.status} ${await answer.text()}`);
    return answer.json().catch(() => ({}));
  }

  /** Tells what is left of a stream's recording: whole files that play from end to end. */
  async tell(stream) {
    const { recordings } = await until("a finished file", async () => {
      const list = await this.ask(`/recordings?prefix=${stream}`);
      return list.recordings.length > 0 && list;
    });
    for (const { name } of recordings) {
      const header = `Authorization: ${this.headers.authorization}\r\n`;
      const shown = ["-show_entries", "format=duration:stream=codec_name,nb_read_packets", "-count_packets", "-of", "compact=p=0:nk=0"];
      const { stdout, stderr } = await run("ffprobe", ["-v", "error", "-headers", header, ...shown, `${this.url}/recordings/${name}`]);
      console.log(`  recorded: ${stdout.trim().split("\n").join("; ")}${stderr && `; complaints: ${stderr}`}`);
    }
  }
}

async function killMixer() {
  const node = await StoaNode.start({ dev: true });
  try {
    const clock = await chromium.join(node, ROOM, "clock", { publish: ["microphone"] });
    await publishClock(clock);
    const { stream, playback } = await goLive(node, ROOM);
    const recordings = await Recordings.of(node);
    await recordings.ask(`/streams/${stream}/recording`, "PUT");
    await witness("the mixer", { RTMP: new Eye(playback.rtmp), "HTTP-FLV": new Eye(playback.flv) }, () => {
      const { stdout } = spawnSync("pgrep", ["-P", `${node.pid}`, "stoa-mixer"], { encoding: "utf8" });
      const mixers = stdout.split("\n").filter(Boolean);
      if (mixers.length !== 1) throw new Error(`${mixers.length} mixers are running`);
      process.kill(Number(mixers[0]), "SIGKILL");
    });
    await recordings.ask(`/streams/${stream}/recording`, "DELETE");
    await recordings.tell(stream);
    await clock.close();
  } finally {
    await node.stop();
  }
}

async function killNode() {
  const cluster = await Cluster.start();
  try {
    const [first, ...others] = cluster.all;
    const clock = await chromium.join(first, ROOM, "clock", { publish: ["microphone"] });
    await publishClock(clock);
    const { stream, playback } = await goLive(first, ROOM);
    const recordings = await Recordings.of(first);
    await recordings.ask(`/streams/${stream}/recording`, "PUT");
    // As a balancer in front of the nodes would send them.
    const everywhere = (url, port) => cluster.all.map((node) => {
      const there = new URL(url.replace("rtmp:", "http:"));
      there.port = node.base + port;
      return url.startsWith("rtmp:") ? there.href.replace("http:", "rtmp:") : there.href;
    });
    const eyes = { RTMP: new Eye(...everywhere(playback.rtmp, 11)), "HTTP-FLV": new Eye(...everywhere(playback.flv, 0)) };
    await witness("the node with the mix, 1 of 3", eyes, async () => {
      await first.end("SIGKILL");
      const killedAt = Date.now();
      const mix = await until("another node to send it", async () => {
        const mix = await mixOf(others[0], ROOM);
        return mix.state === "live" && mix.node !== 1 && mix;
      });
      const tookOver = Date.now() - killedAt;
      // Media does not cross nodes: the person comes back where the mix is.
      await publishClock(await chromium.join(cluster.nodes.get(mix.node), ROOM, "clock", { publish: ["microphone"] }));
      console.log(`  another node sent the stream after ${seconds(tookOver)}, the person was back there after ${seconds(Date.now() - killedAt)}`);
    });
    await first.spawn();
    await recordings.tell(stream);
  } finally {
    await cluster.close();
  }
}

/** Debian's nginx with its RTMP module, to push to. */
class Nginx {
  static async start() {
    const nginx = new Nginx();
    nginx.folder = await mkdtemp(join(tmpdir(), "stoa-nginx-"));
    nginx.port = await new Promise((done) => {
      const server = createServer().listen(0, "127.0.0.1", () => {
        const { port } = server.address();
        server.close(() => done(port));
      });
    });
    const config = `load_module /usr/lib/nginx/modules/ngx_rtmp_module.so; daemon off; master_process off; pid ${nginx.folder}/pid;
      error_log stderr error; events {} rtmp { access_log off; server { listen 127.0.0.1:${nginx.port}; application live { live on; } } }`;
    await writeFile(join(nginx.folder, "nginx.conf"), config);
    nginx.spawn();
    return nginx;
  }

  spawn() {
    this.child = spawn("nginx", ["-c", join(this.folder, "nginx.conf")], { stdio: "ignore" });
  }

  async stop() {
    this.child.kill("SIGKILL");
    await rm(this.folder, { recursive: true, force: true });
  }
}

async function killTarget() {
  const [node, nginx] = [await StoaNode.start({ dev: true }), await Nginx.start()];
  try {
    const clock = await chromium.join(node, ROOM, "clock", { publish: ["microphone"] });
    await publishClock(clock);
    const target = `rtmp://127.0.0.1:${nginx.port}/live/copy`;
    const { playback } = await goLive(node, ROOM, { targets: [target] });
    const eyes = { "at the target": new Eye(target), "at the node": new Eye(playback.rtmp) };
    await witness("the target, started again at once", eyes, () => {
      nginx.child.once("exit", () => nginx.spawn());
      nginx.child.kill("SIGKILL");
    });
    await clock.close();
  } finally {
    await node.stop();
    await nginx.stop();
  }
}

const wanted = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(parts);
const chromium = await Browser.chromium();
console.log("| what was killed | viewer | picture stands still for | sees the room of after the kill |\n|---|---|---|---|");
try {
  for (const part of wanted) await parts[part]();
} finally {
  await chromium.close();
}
