// A rolling upgrade from the previous release, back, and up again, under chat and a call.

import { strict as assert } from "node:assert";
import { execFile } from "node:child_process";
import { cp, readFile, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

import { RoomServiceClient } from "livekit-server-sdk";

import { Cluster, stoa } from "../harness/cluster.mjs";
import { Crowd } from "../harness/crowd.mjs";
import { KEY, ROOT, SECRET, STOA } from "../harness/node.mjs";
import { scenario, stage } from "../harness/scenario.mjs";
import { until } from "../harness/wait.mjs";

/** The previous release, and its feature level. */
const COMMIT = "47990e7f4";
const LEVEL = 6;
/** Built by `cargo xtask released COMMIT`. */
const RELEASED = process.env.RELEASED ?? join(ROOT, "target/released", COMMIT, "stoa");
const shared = stage({ node: false, chromium: true });

const api = (node) => new RoomServiceClient(node.http, KEY, SECRET);
const backupOf = (node) => join(node.data, "rows.backup");

/** Returns a function that runs some work while the crowd's writers wait. */
function pausable(crowd) {
  let paused;
  for (const { writer } of crowd.people) {
    for (const name of ["send", "refusedOr"]) {
      const method = writer[name].bind(writer);
      writer[name] = (...args) => Promise.allSettled([paused]).then(() => method(...args));
    }
  }
  return (work) => (paused = work());
}

async function compareRows(cluster, phase) {
  const index = await until("backups at one index", async () => {
    const indexes = await Promise.all(cluster.all.map(async (node) => {
      await rm(backupOf(node), { force: true });
      return /up to entry (\d+)/.exec(await stoa("backup", "--url", node.http, backupOf(node)))[1];
    }));
    return new Set(indexes).size === 1 && indexes[0];
  });
  const [first, ...others] = await Promise.all(cluster.all.map((node) => readFile(backupOf(node))));
  for (const other of others) {
    const at = first.findIndex((byte, at) => byte !== other[at]);
    assert.ok(first.equals(other), `${phase}: backups of ${first.length} and ${other.length} bytes differ at ${at}`);
  }
  console.log(`${phase}: ${first.length} equal bytes at entry ${index}`);
}

async function startCall(node, room, later) {
  const ada = later(await shared.chromium.join(node, room, "ada", { publish: ["camera", "microphone"] }));
  const bob = later(await shared.chromium.join(node, room, "bob"));
  await bob.sees("ada");
  return { node, room, ada, bob };
}

scenario(`three nodes of ${COMMIT} go up, back and up again with equal rows, and the raise keeps the old program out`, shared, async ({ room, later }) => {
  const cluster = later(await Cluster.start(3, () => ({ program: RELEASED })));
  for (const [identity, { log }] of cluster.nodes) later({ identity, log, close: async () => {} });
  const crowd = later(await Crowd.gather(cluster));
  const paused = pausable(crowd);
  const [first, , third] = cluster.all;
  const [data, stale] = ["data", "stale"].map((name) => join(third.data, name));
  let call = await startCall(third, room, later);

  for (const [round, program] of [["up", STOA], ["back", RELEASED], ["again", STOA]]) {
    for (const [id, node] of cluster.nodes) {
      const phase = `${round}-${id}`;
      // A call's media stays on one node, so it moves before that one restarts.
      if (call.node === node) {
        const before = cluster.all.at(id - 2);
        await api(before).removeParticipant(call.room, "bob");
        await call.bob.event("disconnected");
        await Promise.all([call.ada.close(), call.bob.close()]);
        call = await startCall(before, `${room}-${phase}`, later);
      }
      assert.equal(await node.end("SIGTERM"), 0);
      if (phase === "again-3") await cp(data, stale, { recursive: true });
      node.program = program;
      await node.spawn();
      await crowd.progress(phase, crowd.people, 20);
      await api(node).updateRoomMetadata(call.room, phase);
      await call.bob.event("roomMetadataChanged", ({ metadata }) => metadata === phase);
      await Promise.all([call.bob.sees("ada"), call.bob.hears("ada")]);
      assert.deepEqual(await call.bob.events("reconnecting"), []);
      await paused(() => compareRows(cluster, phase));
      if (phase === "up-2") await assert.rejects(stoa("cluster", "level", "raise", "--url", first.http), /node 3 runs/);
    }
  }

  assert.match(await cluster.status(first), new RegExp(`level ${LEVEL} of \\d+: level \\d+ comes in`));
  assert.match(await stoa("cluster", "level", "raise", "--url", first.http), /level (\d+) of \1:/);
  await crowd.progress("after the raise", crowd.people, 20);
  await call.bob.sees("ada");
  await paused(() => compareRows(cluster, "raised"));

  // At its data.
  await third.end("SIGKILL");
  third.program = RELEASED;
  assert.match((await third.failsToStart()).printed, new RegExp(`needs feature level \\d+, and this program knows up to ${LEVEL}`));
  // At a link, with data from before the raise.
  await rename(data, `${data}-raised`);
  await rename(stale, data);
  await third.spawn(false);
  await until("the link to be refused", async () => /node 3 is not reached: .*too old/.test(await cluster.status(first)));
  await third.end("SIGKILL");
  // At a restore.
  const restore = ["restore", "--dev", "--data", join(third.data, "restored"), backupOf(first)];
  await assert.rejects(promisify(execFile)(RELEASED, restore), /needs feature level/);

  await rm(data, { recursive: true });
  await rename(`${data}-raised`, data);
  third.program = STOA;
  await third.spawn();
  await crowd.progress("with the data that the old program refused");
  console.log(`${(await crowd.check()).messages} acknowledged messages are on every node`);
  await compareRows(cluster, "end");
});
