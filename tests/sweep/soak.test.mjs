// Three nodes with calls, chat, streams, uploads and backups, which are killed in turn. `cargo xtask sweep --soak`
// runs this; it is no part of the tests that gate.

import assert from "node:assert/strict";

import { SECRET } from "../../chaos/processes/requests.mjs";
import { Run } from "../../chaos/processes/run.mjs";
import { STEPS } from "../../chaos/processes/steps.mjs";
import { Crowd } from "../harness/crowd.mjs";
import { OPEN_STREAMS } from "../harness/node.mjs";
import { scenario } from "../harness/scenario.mjs";
import { measuredTime } from "../harness/wait.mjs";
import { leaks, leastHeld, memoryLeaks } from "./soak/resources.mjs";
import { Traffic } from "./soak/traffic.mjs";

const MINUTE_MS = 60_000;
const PERIOD_MINUTES = 10;
const PERIODS = Math.ceil(Number(process.env.SWEEP_MINUTES ?? 60) / PERIOD_MINUTES);
const SEED = BigInt(process.env.SWEEP_SEED ?? 1);
/** When things happen in a period. */
const KILL_MINUTES = [1, 3, 5];
const BACKUP_MINUTE = 7;
const MEASURING_MINUTE = 8;

/** Small caches hide less of a leak. Whatever its capacity, sled keeps about the first 20 MB of rows. */
const SMALL_CACHES = { STOA_CLUSTER__CACHE_MIB: "1" };

const stepNamed = (name) => STEPS.find((step) => step.name === name);

/** A restart would hide a leak. So the first node is killed only once, and then outlives all kills of the others. */
function* victims([survivor, ...others]) {
  yield survivor;
  for (;;) yield* others;
}

/** Kills nodes and backs up. Returns what each node holds at the end. */
async function takePeriod(run, nextVictims) {
  const began = performance.now();
  const untilMinute = (minute) => measuredTime(Math.max(0, began + minute * MINUTE_MS - performance.now()));

  for (const minute of KILL_MINUTES) {
    await untilMinute(minute);
    await run.takeStep(stepNamed("kill -9"), nextVictims.next().value);
  }
  await untilMinute(BACKUP_MINUTE);
  await run.takeStep(stepNamed("backup"));

  await untilMinute(MEASURING_MINUTE);
  const { machines } = run.fleet;
  const held = await Promise.all(
    machines.map((node) => leastHeld(node, (PERIOD_MINUTES - MEASURING_MINUTE) * MINUTE_MS)),
  );
  for (const [index, machine] of machines.entries()) run.note(`${machine} holds ${JSON.stringify(held[index])}`);
  return held;
}

/** A call or a stream may fail only if one of its nodes was killed. */
function trafficFaults(run, outcomes) {
  const faults = outcomes.filter(({ error, hasMetKill }) => error && !hasMetKill).map(({ error }) => error.message);
  for (const kind of ["call", "stream"]) {
    const all = outcomes.filter((outcome) => outcome.kind === kind);
    const whole = all.filter(({ error }) => !error).length;
    run.note(`${whole} of ${all.length} ${kind}s were whole`);
    if (whole === 0) faults.push(`no ${kind} was whole`);
  }
  for (const { error, hasMetKill } of outcomes) {
    if (error) run.note(`${hasMetKill ? "beside a kill" : "without a kill"}: ${error.message.replaceAll("\n", " ")}`);
  }
  return faults;
}

async function soak({ later }) {
  const env = { ...OPEN_STREAMS, ...SMALL_CACHES };
  const run = await Run.start({ seed: SEED, later, nodes: 3, env, print: console.log });
  const { fleet, writers } = run;
  const crowd = later(await Crowd.gather({ all: fleet.machines }, { secret: SECRET, writesEveryMs: 2_000 }));
  const traffic = later(await Traffic.start(fleet));
  writers.start();

  const nextVictims = victims(fleet.machines);
  const held = [];
  const faults = [];
  while (held.length < PERIODS) {
    held.push(await takePeriod(run, nextVictims));
    faults.push(...trafficFaults(run, traffic.takeOutcomes()));
    await crowd.progress("after the kills", crowd.people, 1);
  }
  for (const [index, machine] of fleet.machines.entries()) {
    const leaked = leaks(held[0][index], held.at(-1)[index]);
    faults.push(...leaked.map((leak) => `${machine}: ${leak}`));
  }
  // The others are minutes old, and their memory tells only what their start has left.
  faults.push(...memoryLeaks(held[0][0], held.at(-1)[0], PERIODS * PERIOD_MINUTES));

  await Promise.all([traffic.close(), writers.stop()]);
  const { messages } = await crowd.check();
  run.note(`${messages} messages are whole at each node and device`);
  await run.checkAll();

  // A restore checks all that was acknowledged before the last backup.
  await crowd.close();
  await run.takeStep(stepNamed("restore"));
  assert.deepEqual(faults, []);
}

scenario(`nothing is lost and nothing leaks in ${PERIODS * PERIOD_MINUTES} minutes`, {}, soak, {
  timeoutMs: 2 * (PERIODS + 1) * PERIOD_MINUTES * MINUTE_MS,
});
