// Benchmark of a call beside a full queue of tasks. Ten people are in a room: nine of the load generator with cameras,
// and a browser whose getStats judges. The queue is empty and full in turns, and must go on after the call.
// Each second it notes what the queue does, so that a call beside idle workers is not taken for one beside busy ones.
// People are on other machines, where workers take nothing from them. Here they share the node's cores, and so they
// share its scheduling group too, in which workers yield to them.
// Arguments: the seconds of each turn (10), the number of pairs of turns (2), and `apart` for the browser in another
// group, which shows what workers take from other programs on a node's machine.

import { strict as assert } from "node:assert";
import { readdirSync, readFileSync } from "node:fs";

import { Browser } from "../harness/browser.mjs";
import { LibraryClient, film } from "../harness/library.mjs";
import { StoaNode } from "../harness/node.mjs";
import { measuredTime, until } from "../harness/wait.mjs";
import { Load } from "../e2e/load/loadgen.mjs";

const [SECONDS = 10, PAIRS = 2] = process.argv.slice(2).map(Number);
const IS_APART = process.argv.includes("apart");
const CAMERAS = 9;
const QUEUED = 40;
const FIGURES = ["framesDecoded", "framesDropped", "freezeCount", "packetsLost"];

/** The sums of the figures over all video that a participant receives. */
function received(participant) {
  return participant.run(async (names) => {
    const publications = [...window.room.remoteParticipants.values()].flatMap((other) => [...other.videoTrackPublications.values()]);
    const reports = await Promise.all(publications.map((publication) => publication.track?.receiver.getStats() ?? []));
    const inbound = reports.flatMap((report) => [...report.values()]).filter((stat) => stat.type === "inbound-rtp");
    const sums = names.map((name) => inbound.reduce((sum, stat) => sum + (stat[name] ?? 0), 0));
    return { sums, cameras: inbound.filter((stat) => stat.framesDecoded > 0).length };
  }, FIGURES);
}

/** The processor time of a node's workers, ended or not: fields 4 and 14 to 17 in proc_pid_stat(5). */
function workerSeconds(node) {
  const fieldsOf = (pid) => {
    try {
      return readFileSync(`/proc/${pid}/stat`, "utf8").split(") ").at(-1).split(" ").map(Number);
    } catch {
      return [];
    }
  };
  const children = readdirSync("/proc").filter((name) => /^\d+$/.test(name)).map(fieldsOf).filter((fields) => fields[1] === node.pid);
  return [...fieldsOf(node.pid).slice(13, 15), ...children.flatMap((fields) => fields.slice(11, 13))].reduce((sum, ticks) => sum + ticks) / 100;
}

/** The steps that wait and run, and whether workers are suspended. */
async function queueOf(node) {
  const text = await (await fetch(`${node.http}/metrics`)).text();
  const gauge = (name) => Number(new RegExp(`^stoa_media_${name}(?:\\{.*\\})? (\\S+)$`, "m").exec(text)?.[1] ?? 0);
  return { waiting: gauge("steps_waiting"), running: gauge("steps_running"), isSuspended: gauge("workers_suspended") > 0 };
}

const node = await StoaNode.start({ dev: true, env: { STOA_MEDIA__TASKS__SLOTS: "4" } });
const [client, chromium] = [new LibraryClient(node), await (IS_APART ? Browser.chromium() : Browser.chromiumInThisSession())];
let load;
try {
  const { id: asset } = await client.upload(await film("queued.mp4", { seconds: 5, size: "1280x720" }));
  const start = () => client.ask("POST", "/v1/tasks", { input: { asset }, steps: [{ kind: "transcode" }] });
  const tasks = async (state) => (await client.ask("GET", `/v1/tasks?state=${state}&limit=100`)).tasks;
  load = new Load(node, "call", ["--publishers", `${CAMERAS}`, "--subscribers", "0", "--call", "--audio", "--video", "180p"]);
  const judge = await chromium.join(node, "call-1", "ada");
  await until("every camera", async () => (await received(judge)).cameras === CAMERAS);
  await measuredTime(3_000);

  const totals = { empty: FIGURES.map(() => 0), full: FIGURES.map(() => 0) };
  const [samples, worked] = [{ empty: [], full: [] }, { empty: 0, full: 0 }];
  const measure = async (queue) => {
    const [before, workedBefore] = [await received(judge), workerSeconds(node)];
    for (let second = 0; second < SECONDS; second += 1) {
      await measuredTime(1_000);
      samples[queue].push(await queueOf(node));
    }
    worked[queue] += workerSeconds(node) - workedBefore;
    (await received(judge)).sums.forEach((sum, index) => (totals[queue][index] += sum - before.sums[index]));
  };
  const cancel = (all) => Promise.all(all.map(({ id }) => client.send("DELETE", `/v1/tasks/${id}`)));
  for (let pair = 1; pair <= PAIRS; pair += 1) {
    await until("the queue to be empty", () => queueOf(node).then(({ waiting, running }) => waiting + running === 0));
    await measure("empty");
    await Promise.all(Array.from({ length: QUEUED }, start));
    await measure("full");
    if (pair < PAIRS) await cancel(await tasks("waiting,running"));
  }
  console.log(`| queue, ${PAIRS} x ${SECONDS} s | ${FIGURES.join(" | ")} |\n|---${"|---".repeat(FIGURES.length)}|`);
  for (const [queue, sums] of Object.entries(totals)) console.log(`| ${queue} | ${sums.join(" | ")} |`);
  const seconds = (holds) => samples.full.filter(holds).length;
  const least = Math.min(...samples.full.map(({ waiting }) => waiting));
  console.log(`Of ${samples.full.length} s with a full queue, in which at least ${least} steps waited:`);
  console.log(`- workers ran in ${seconds((it) => it.running > 0 && !it.isSuspended)} s, and took ${worked.full.toFixed(1)} s of processor time`);
  console.log(`- they were suspended in ${seconds((it) => it.running > 0 && it.isSuspended)} s`);
  console.log(`- no step was admitted in ${seconds((it) => it.running === 0)} s`);
  console.log(`With an empty queue they took ${worked.empty.toFixed(1)} s.`);
  assert.ok(least > 0, "the queue ran empty");

  await Promise.all([judge.close(), load.close()]);
  const [during, endedAt] = [(await tasks("done")).length, performance.now()];
  console.log(`During the call ${during} tasks were done; at its end ${(await tasks("running")).length} were running.`);
  await until("the queue to go on", async () => (await tasks("done")).length > during);
  console.log(`The next was done ${((performance.now() - endedAt) / 1_000).toFixed(1)} s after it.`);
} finally {
  await load?.close();
  await chromium.close();
  await node.stop();
}
