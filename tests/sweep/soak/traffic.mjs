// One call and one live stream after the other, each across all nodes that are up.

import { SECRET } from "../../../chaos/processes/requests.mjs";
import { Load } from "../../e2e/load/loadgen.mjs";
import { film, run } from "../../harness/library.mjs";
import { measuredTime, until } from "../../harness/wait.mjs";

const LENGTH_S = 30;
const PAUSE_MS = 2_000;
const WATCHED_FRAMES = 250;
const CALL_FLAGS = "--call --publishers 3 --subscribers 0 --video 180p --audio --chat 1 --reconnect --threads 1";

function ffmpeg(words) {
  const options = { timeout: 2_000 * LENGTH_S, killSignal: "SIGKILL" };
  return run("ffmpeg", ["-v", "error", "-nostdin", ...words], options);
}

export class Traffic {
  #outcomes = [];
  #isRunning = true;
  #loops;

  static async start(fleet) {
    const traffic = new Traffic();
    const video = await film("soak.mp4", { seconds: LENGTH_S, size: "160x90" });
    traffic.#loops = [
      traffic.#repeat("call", fleet, call),
      traffic.#repeat("stream", fleet, (name, nodes) => stream(name, nodes, video)),
    ];
    return traffic;
  }

  /** The calls and streams that have ended since the last time, as `{ kind, error, hasMetKill }`. */
  takeOutcomes() {
    return this.#outcomes.splice(0);
  }

  async close() {
    this.#isRunning = false;
    await Promise.all(this.#loops);
  }

  async #repeat(kind, fleet, work) {
    const processes = () => fleet.up.map(({ pid }) => pid).join();
    for (let number = 0; this.#isRunning; number += 1) {
      const { up, machines } = fleet;
      const before = processes();
      const inTurn = up.map((_, index) => up[(index + number) % up.length]);
      const error = await work(`soak-${kind}-${number}`, inTurn).catch((error) => error);
      this.#outcomes.push({ kind, error, hasMetKill: up.length < machines.length || processes() !== before });
      await measuredTime(PAUSE_MS);
    }
  }
}

/** Throws unless everybody is there at the end, and video, audio and messages have arrived. */
async function call(room, [first, ...others]) {
  const urls = others.flatMap(({ http }) => ["--url", http]);
  const load = new Load(first, room, [...urls, ...CALL_FLAGS.split(" ")], SECRET);
  await measuredTime(LENGTH_S * 1_000);
  if (load.child.exitCode !== null) throw new Error(load.log.join("\n"));

  const { people, pictureMs, soundMs, messageMs } = await load.figures();
  const arrived = [pictureMs, soundMs, messageMs].map(({ count }) => count);
  if (people.here < people.expected || arrived.includes(0)) throw new Error(JSON.stringify({ room, people, arrived }));
}

/** Publishes to one node, and throws unless the others play it by HLS and by FLV. */
async function stream(name, [origin, ...others], video) {
  const results = await Promise.allSettled([
    ffmpeg(["-re", "-i", video, "-c", "copy", "-f", "flv", `rtmp://${origin.host}:${origin.base + 11}/live/${name}`]),
    watch(others[0], name, "m3u8"),
    watch(others.at(-1), name, "flv"),
  ]);
  const failure = results.find(({ status }) => status === "rejected");
  if (failure) throw failure.reason;
}

async function watch(node, name, format) {
  const url = `${node.http}/live/${name}`;
  const isLive = async () => (await (await fetch(`${url}.m3u8`)).text()).startsWith("#EXTM3U");
  await until(`${name} at ${node}`, isLive, LENGTH_S * 1_000, 500);

  const { stdout } = await ffmpeg(
    `-i ${url}.${format} -an -c copy -frames:v ${WATCHED_FRAMES} -f framecrc -`.split(" "),
  );
  const frames = stdout.match(/^0,/gm)?.length ?? 0;
  if (frames < WATCHED_FRAMES) throw new Error(`${url}.${format} ended after ${frames} frames`);
}
