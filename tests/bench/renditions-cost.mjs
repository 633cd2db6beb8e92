// The processor time of five renditions by a task, node and workers together, against a plain ffmpeg command that
// makes the same. Both run at the same time, because the speed of a shared host changes from minute to minute.
// What the node takes when it is idle for as long is no cost of the task, and is shown apart.
//
//     node bench/renditions-cost.mjs [--seconds 16] [--rounds 1]

import { strict as assert } from "node:assert";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";

import { EAGER, ffmpeg, film, LibraryClient, scratch } from "../harness/library.mjs";
import { StoaNode } from "../harness/node.mjs";
import { measuredTime } from "../harness/wait.mjs";

const { values } = parseArgs({ options: { seconds: { type: "string", default: "16" }, rounds: { type: "string", default: "1" } } });
const IDLE_S = 10;
const LADDER = [["1920:1080", 4500, "high"], ["1280:720", 2500, "high"], ["854:480", 1200, "main"], ["640:360", 700, "main"], ["426:240", 350, "baseline"]];

/** Seconds of a process, and of its children that have ended: fields 14 to 17 in proc_pid_stat(5). */
function cpu(pid) {
  const [user, system, ...children] = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1].split(" ").slice(11, 15).map(Number);
  return { own: (user + system) / 100, children: (children[0] + children[1]) / 100 };
}

async function plain(input) {
  const graph = `split=5${LADDER.map((_, at) => `[s${at}]`).join("")};${LADDER.map(([size], at) => `[s${at}]scale=${size}[v${at}]`).join(";")}`;
  const outputs = LADDER.flatMap(([, kbps, profile], at) => [
    ...`-map [v${at}] -c:v libx264 -preset veryfast -profile:v ${profile} -crf 23 -maxrate ${kbps}k -bufsize ${2 * kbps}k`.split(" "),
    ..."-g 50 -keyint_min 50 -sc_threshold 0 -movflags +faststart".split(" "),
    join(scratch, `plain${at}.mp4`),
  ]);
  const before = cpu("self").children;
  await ffmpeg("-i", input, "-filter_complex", graph, ...outputs, "-map", "0:a", "-c:a", "aac", "-b:a", "64k", join(scratch, "plain.m4a"));
  return cpu("self").children - before;
}

/** The node's seconds, and those of each worker in the order of their ends. */
async function byTask(node, asset) {
  const [client, before, start] = [new LibraryClient(node), cpu(node.pid), performance.now()];
  const ends = new Set([before.children]);
  const watching = setInterval(() => ends.add(cpu(node.pid).children), 40);
  let task = await client.ask("POST", "/v1/tasks", { input: { asset }, steps: [{ kind: "adaptive" }] });
  while (["waiting", "running"].includes(task.state)) task = await client.ask("GET", `/v1/tasks/${task.id}?wait=20`);
  clearInterval(watching);
  assert.equal(task.steps[0].files.length, 6, JSON.stringify(task));
  const sums = [...ends.add(cpu(node.pid).children)];
  const workers = sums.slice(1).map((sum, index) => sum - sums[index]);
  return { own: cpu(node.pid).own - before.own, workers, elapsed: (performance.now() - start) / 1_000 };
}

const input = await film("input.mp4", { seconds: Number(values.seconds), size: "1920x1080" });
// At the idle priority the task would wait for the plain command.
const node = await StoaNode.start({ dev: true, env: EAGER });
try {
  const { id } = await new LibraryClient(node).upload(input);
  const rested = cpu(node.pid).own;
  await measuredTime(IDLE_S * 1_000);
  const [idleShare, sums] = [(cpu(node.pid).own - rested) / IDLE_S, { plain: 0, task: 0, idle: 0 }];
  for (let round = 1; round <= Number(values.rounds); round += 1) {
    const [alone, { own, workers, elapsed }] = await Promise.all([plain(input), byTask(node, id)]);
    const [task, idle] = [workers.reduce((sum, seconds) => sum + seconds, own), Math.min(own, idleShare * elapsed)];
    Object.assign(sums, { plain: sums.plain + alone, task: sums.task + task, idle: sums.idle + idle });
    const parts = workers.map((seconds) => seconds.toFixed(2)).join(" + ");
    console.log(`round ${round}: plain ${alone.toFixed(2)} s; probe, encoding and check ${parts} s; node ${own.toFixed(2)} s, idle ${idle.toFixed(2)} s`);
  }
  const [net, gross] = [sums.task - sums.idle, sums.task].map((seconds) => (seconds / sums.plain).toFixed(3));
  console.log(`a task takes ${net} of the plain command's processor time, or ${gross} with the node's idle time`);
} finally {
  await node.stop();
}
