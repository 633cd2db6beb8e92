// The limit of a room in bytes, with tokens that are too long for most HTTP libraries.

import { strict as assert } from "node:assert";

import { scenario, stage } from "../harness/scenario.mjs";
import { Signal } from "../harness/signal.mjs";
import { joinToken } from "../harness/token.mjs";

const METADATA_BYTES_MAX = 512 * 1024;

const shared = stage({});
const times = (count, work) => Promise.all(Array.from({ length: count }, (_, number) => work(number)));

async function joined(later, room, identity, grants = {}, options = {}) {
  const signal = later(await Signal.open(shared.node, await joinToken(room, identity, grants, options)));
  await signal.told("join");
  return signal;
}

scenario("participants with the largest metadata join each other", shared, async ({ room, later }) => {
  const metadata = "m".repeat(METADATA_BYTES_MAX);
  const large = await times(6, (number) => joined(later, room, `large-${number}`, {}, { metadata }));
  const small = await joined(later, room, "small");
  assert.equal((await small.told("join")).value.otherParticipants.length, large.length);
  for (const signal of [...large, small]) await signal.answers();
});
