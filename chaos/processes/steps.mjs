// The steps of an operator, as docs/operating/cluster.md describes them. None waits for more than the manual asks:
// a disk is destroyed as soon as all nodes are ready.

import { strict as assert } from "node:assert";
import { join } from "node:path";

import { meshAddress } from "../../tests/harness/join.mjs";
import { protocolTimer } from "../../tests/harness/wait.mjs";
import { DISK_BYTES } from "./fleet.mjs";
import { json, stoa } from "./requests.mjs";

export const FIRST_NODES = 3;
const NODES_MAX = 5;
/** Less than any default reserve, and plenty for the log. */
const BELOW_RESERVES_BYTES = 200 * 2 ** 20;
/** Enough for what a node writes while its disk shrinks. */
const SHRINK_MARGIN_BYTES = 4 * 2 ** 20;
/** Their rows often fill what a node has allocated ahead, and sometimes do not. */
const UPLOADS_WHILE_FULL = 20;
/** A hand-over of a few hundred small objects takes about so long. */
const HAND_OVER_MS = 1_500;
/** A rented disk that has used up its burst. */
const SLOW_DISK = { syncMs: [200, 800] };
const HOUR_S = 3_600;
const WRONG_CLOCKS = [-24, 24, 365 * 24].map((hours) => ({ clockAheadS: hours * HOUR_S }));

const maySpareOne = ({ fleet }) => fleet.machines.length >= 3;

/**
 * `take` gets the run, a `target` machine, and an `other` one to send commands to. `weight` is how often the step is in
 * a round. The first round has each step once, but for the extended ones.
 */
export const STEPS = [
  { name: "add", weight: 7, take: add, isPossible: ({ fleet }) => fleet.machines.length < NODES_MAX },
  { name: "remove", weight: 4, take: remove, isPossible: maySpareOne },
  { name: "remove beside a full disk", weight: 1, take: removeBesideFullDisk, isPossible: maySpareOne, isExtended: true },
  { name: "remove with a kill -9", weight: 2, take: removeWithKill, isPossible: maySpareOne, isExtended: true },
  { name: "replace a machine", weight: 3, take: replaceMachine, isPossible: maySpareOne },
  { name: "replace a disk", weight: 2, take: replaceDisk, isPossible: maySpareOne },
  { name: "replace a disk unattended", weight: 1, take: replaceDiskUnattended, isPossible: maySpareOne, isExtended: true },
  { name: "renew all machines in turn", weight: 1, take: renewAll, isPossible: maySpareOne, isExtended: true },
  { name: "replace a disk beside a slow one", weight: 1, take: replaceBesideSlowDisk, isPossible: maySpareOne, isExtended: true },
  { name: "kill -9 the leader on slow disks", weight: 1, take: killLeaderOnSlowDisks, isExtended: true },
  { name: "a clock jumps", weight: 1, take: jumpClock, isPossible: maySpareOne, isExtended: true },
  { name: "kill -9 all, with a wrong clock", weight: 1, take: killAllWithWrongClock, isPossible: maySpareOne, isExtended: true },
  { name: "new address", weight: 3, take: move },
  { name: "new addresses for all", weight: 1, take: moveAll },
  { name: "kill -9", weight: 4, take: kill },
  { name: "kill -9 all", weight: 1, take: killAll },
  { name: "fill a disk to its reserve", weight: 2, take: fillToReserve },
  { name: "fill a disk to its last byte", weight: 2, take: fillToLastByte },
  { name: "backup", weight: 3, take: backUp },
  { name: "restore", weight: 1, take: restore, isPossible: (run) => run.backedUp !== undefined },
];

function add({ fleet }, target) {
  return fleet.join(target);
}

async function remove(run, target, other) {
  await removeMember(run, target.id, other);
  await run.fleet.erase(target);
}

/** If no other node has room for the copies, the command must refuse. */
async function removeBesideFullDisk(run, target, other) {
  await other.disk.leaveFree(BELOW_RESERVES_BYTES);
  if (await tryRemoval(run, target.id, other)) await run.fleet.erase(target);

  await other.disk.leaveFree(DISK_BYTES);
  if (target.isUp) await remove(run, target, other);
}

/** The node that was asked dies in the middle of the hand-over. */
async function removeWithKill(run, target, other) {
  const removal = tryRemoval(run, target.id, other);
  await new Promise((done) => protocolTimer(run.roll(HAND_OVER_MS), done));
  await other.end("SIGKILL");
  if (await removal) await run.fleet.erase(target);

  await other.start();
  if (target.isUp) await remove(run, target, other);
}

/** The machine is gone without notice, and another one takes its place. */
async function replaceMachine(run, target, other) {
  await run.fleet.erase(target);

  await removeMember(run, target.id, other);
  await run.fleet.join(other);
}

async function replaceDisk(run, target, other) {
  await replaceDiskUnattended(run, target, other);
  await removeMember(run, target.id, other);
}

/** The cluster removes the old member by itself, after `cluster.replace_after_s`. The next steps go on meanwhile. */
async function replaceDiskUnattended({ fleet }, target, other) {
  await fleet.erase(target);
  await fleet.join(other, target.host);
}

/** As a scaling group does, which knows only `/readyz`. In the end, no disk of the beginning is left. */
async function renewAll(run) {
  for (const old of [...run.fleet.machines]) {
    await replaceDiskUnattended(run, old, run.fleet.machines.find((machine) => machine !== old));
  }
}

/** The slow disk has to give or take many of the copies. */
function replaceBesideSlowDisk(run, target, other) {
  return withFaults([other], SLOW_DISK, () => replaceDiskUnattended(run, target, other));
}

async function killLeaderOnSlowDisks(run) {
  const { machines } = run.fleet;
  const leader = await run.fleet.until("a leader", async () => {
    const status = await json(machines[0], "GET", "/v1/nodes");
    return machines.find(({ id }) => id === status.leader);
  });
  await withFaults(machines, SLOW_DISK, () => kill(run, leader, machines.find((machine) => machine !== leader)));
}

/** Another node is killed meanwhile, so the one with the wrong clock may come to lead. */
function jumpClock(run, target, other) {
  return withWrongClock(run, target, () => kill(run, other, target));
}

function killAllWithWrongClock(run, target) {
  return withWrongClock(run, target, () => killAll(run));
}

/** One wrong clock must not date what is written, not even through its own node. */
function withWrongClock(run, machine, work) {
  return withFaults([machine], WRONG_CLOCKS[run.roll(WRONG_CLOCKS.length)], async () => {
    await work();
    await run.untilWritten("file", machine);

    const { id } = run.oracle.objects.findLast(({ kind }) => kind === "file");
    const { createdAt } = await run.fleet.until(`the file ${id}`, () => json(machine, "GET", `/v1/files/${id}`));
    const date = new Date(Number(createdAt));
    assert.ok(Math.abs(date - Date.now()) < HOUR_S * 1_000, `the file ${id} is dated ${date.toISOString()}`);
  });
}

async function withFaults(machines, faults, work) {
  for (const { hardware } of machines) hardware.set(faults);
  await work();
  for (const { hardware } of machines) hardware.set({});
}

async function move({ fleet }, target, other) {
  await target.end("SIGTERM");
  target.host = fleet.newHost();
  target.env.STOA_CLUSTER__PEERS = meshAddress(other);
  await target.start();
  await untilAddressesStored(fleet, other, [target]);
}

/** Each node is given the new address of one other. */
async function moveAll({ fleet }, target, other) {
  await Promise.all(fleet.machines.map((machine) => machine.end("SIGKILL")));
  for (const machine of fleet.machines) machine.host = fleet.newHost();
  for (const machine of fleet.machines) machine.env.STOA_CLUSTER__PEERS = meshAddress(machine === target ? other : target);
  await Promise.all(fleet.machines.map((machine) => machine.start()));

  // Until then the nodes may know only that one address, and have no majority without it.
  for (const machine of fleet.machines) {
    await fleet.untilStatus(machine, `${machine} to reach all nodes`, ({ nodes }) => {
      return fleet.machines.every(({ id }) => nodes.some(({ node, linked }) => node === id && linked));
    });
  }
  await untilAddressesStored(fleet, other, fleet.machines);
}

/** A move is over when no warning names the new address. Before that, an empty node there would replace nobody. */
function untilAddressesStored(fleet, asked, moved) {
  return fleet.untilStatus(asked, "the new addresses to be stored", ({ nodes, warnings }) => {
    const isStored = (address) => nodes.some((node) => node.address === address) && !warnings.join().includes(address);
    return moved.map(meshAddress).every(isStored);
  });
}

/** If the others have a majority, they take a file before the node is back. */
async function kill(run, target, other) {
  await target.end("SIGKILL");
  if (maySpareOne(run)) await run.untilWritten("file", other);
  await target.start();
}

async function killAll({ fleet }) {
  await Promise.all(fleet.machines.map((machine) => machine.end("SIGKILL")));
  await Promise.all(fleet.machines.map((machine) => machine.start()));
}

/** That costs the node's uploads and recordings, and not the node. */
async function fillToReserve(run, target, other) {
  const { fleet, writers } = run;
  await target.disk.leaveFree(BELOW_RESERVES_BYTES);

  for (const kind of ["file", "asset"]) {
    await fleet.until(`${target} to refuse a new ${kind} with 507`, async () => {
      await assert.rejects(writers.write(kind, target), { status: 507 });
      return true;
    });
  }
  await writers.attempt("recording", target);
  if (maySpareOne(run)) await run.untilWritten("file", other);

  await target.disk.leaveFree(DISK_BYTES);
}

/** Another program takes the reserve too. If the node ends with its log, it is started when there is room. */
async function fillToLastByte(run, target, other) {
  const { fleet, writers } = run;
  target.mayEnd = true;
  await target.disk.leaveFree(SHRINK_MARGIN_BYTES);
  await target.disk.fill();

  for (let upload = 0; upload < UPLOADS_WHILE_FULL && !target.hasEnded; upload += 1) await writers.attempt("file", other);
  if (maySpareOne(run)) await run.untilWritten("file", other);

  await target.disk.makeSpace();
  await target.disk.leaveFree(DISK_BYTES);
  await fleet.until(`${target} to take a file again`, async () => {
    if (target.hasEnded) await target.start();
    await writers.write("file", target);
    return true;
  });
  target.mayEnd = false;
}

async function backUp(run, target) {
  const { fleet, oracle, writers } = run;
  writers.readWebhooks();
  const acknowledged = oracle.objects.length;

  await fleet.command(target, "backup", "--to", backupFolder(fleet), "--keep", "2");
  await stoa("backup", "--check", backupFolder(fleet));
  run.backedUp = acknowledged;
}

/** All machines are lost, and a new cluster grows from the newest backup. */
async function restore(run) {
  const { fleet, oracle, writers } = run;
  // This is the last chance to check what the backup does not have.
  await oracle.check(fleet.machines, oracle.objects.slice(run.backedUp));
  await Promise.all(fleet.machines.map((machine) => fleet.erase(machine)));
  await writers.stop();

  const first = await fleet.provision();
  await stoa("restore", backupFolder(fleet), "--data", first.folder);
  writers.readWebhooks();
  oracle.rollBack(run.backedUp);

  await first.start();
  await oracle.check([first]);
  writers.start();
  while (fleet.machines.length < FIRST_NODES) await fleet.join(first);
}

/** The command may refuse for the moment, for instance while there is no leader. It is repeated, and never forced. */
function removeMember(run, id, asked) {
  return run.fleet.until(`the removal of node ${id}`, () => tryRemoval(run, id, asked));
}

/** Says whether the node is out of the cluster. A refusal goes into the history. */
async function tryRemoval(run, id, asked) {
  try {
    await run.fleet.command(asked, "cluster", "remove", "--node", `${id}`);
    return true;
  } catch (error) {
    const refusal = error.stderr.trim().split("\n").pop();
    // The cluster may have been quicker, or an attempt may have succeeded without an answer.
    if (refusal.endsWith(`node ${id} is not a member`)) return true;

    run.note(refusal);
    return false;
  }
}

function backupFolder(fleet) {
  return join(fleet.dir, "backup");
}
