// Benchmark of quality inspection: how long after its start each planted fault of a live stream is reported, and how
// much of that is the time for which the fault must last.
// `node bench/inspection.mjs`; the program is found as the tests find it.

import { PLANTED, SECONDS, faultyFilm } from "../e2e/library/faults.mjs";
import { LibraryClient, ffmpeg } from "../harness/library.mjs";
import { StoaNode } from "../harness/node.mjs";

/** The default of `durationMin`, where it is not 2 s. */
const MUST_LAST = { NoVoice: 5, FrozenScreen: 5, LowVoice: 5, BlackWhiteEdge: 8, AudioClipping: 1, AudioOutOfPhase: 5, LowLighting: 3, HighLighting: 3 };

const [path, node] = [await faultyFilm("faulty.flv"), await StoaNode.start({ dev: true })];
const library = new LibraryClient(node);
await library.ask("POST", "/v1/streams/faulty/tasks", { inspect: { template: 10 } });
const began = performance.now();
const pushed = ffmpeg("-re", "-i", path, "-c", "copy", "-f", "flv", `rtmp://127.0.0.1:${node.base + 11}/live/faulty`);

const reported = new Map();
for (let after = 0, isOver = false; !isOver; ) {
  const { events, next } = await library.ask("GET", `/v1/events?after=${after}&wait=20`);
  for (const { inspection } of events) {
    if (inspection && !reported.has(inspection.finding.name)) reported.set(inspection.finding.name, (performance.now() - began) / 1000);
  }
  [after, isOver] = [next, events.some(({ event }) => event === "live_task_finished")];
}
await pushed;
await node.stop();

console.log(`${SECONDS} s pushed in real time; the times include the encoder's start`);
console.table(PLANTED.map(([fault, start]) => {
  const [after, mustLast] = [reported.get(fault) - start, MUST_LAST[fault] ?? 2];
  return { fault, "reported after, s": Number(after.toFixed(1)), "must last, s": mustLast, "delay, s": Number((after - mustLast).toFixed(1)) };
}));
process.exitCode = PLANTED.every(([fault, start]) => reported.get(fault) - start <= 10) ? 0 : 1;
