// A call that must not notice what others do to its node.

import { strict as assert } from "node:assert";

import { PythonParticipant } from "./puppet.mjs";

/** What a node may grow by under any attack of these tests. */
const GROWTH_BYTES_MAX = 96 << 20;
/** Share of a call's packets that may be lost beside a flood on a machine of two cores. */
const LOSS_MAX = 0.02;

/** A call whose undisturbed course is proved after `attack`, which gets the participant in the browser. */
export async function besideACall({ node, chromium }, room, later, attack) {
  const py = later(await PythonParticipant.join(node, room, "py", { publish: ["camera", "microphone"] }));
  const ana = later(await chromium.join(node, room, "ana", { publish: ["microphone"] }));
  await ana.sees("py");
  await ana.hears("py");
  await py.hears("ana");
  const [before, memory, pid] = [await ana.received(), await node.memory(), node.pid];
  await attack(ana);
  await ana.sees("py");
  await ana.hears("py");
  await py.hears("ana");
  const after = await ana.received();
  for (const source of ["camera", "microphone"]) {
    const packets = after.py[source].packets - before.py[source].packets;
    const lost = after.py[source].lost - before.py[source].lost;
    assert.ok(lost <= packets * LOSS_MAX, `${source}: ${lost} of ${packets} packets were lost`);
  }
  assert.deepEqual(await ana.events("signalReconnecting"), []);
  assert.deepEqual(await ana.events("reconnecting"), []);
  const grown = (await node.memory()) - memory;
  assert.ok(grown < GROWTH_BYTES_MAX, `the node grew by ${grown >> 20} MiB`);
  assert.equal(node.pid, pid);
  assert.equal(node.child.exitCode, null, node.tail());
  const panics = node.log.filter((line) => line.includes("panicked"));
  assert.deepEqual(panics, []);
  return { before, after };
}
