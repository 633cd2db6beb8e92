// The limits that need a real listener: tokens that are too long for most HTTP libraries, and clients behind a proxy.

import { strict as assert } from "node:assert";

import { rest } from "../harness/chat.mjs";
import { scenario, stage } from "../harness/scenario.mjs";
import { Signal } from "../harness/signal.mjs";
import { joinToken } from "../harness/token.mjs";

const METADATA_BYTES_MAX = 512 * 1024;

const shared = stage({ node: { config: "behind_proxy = true\nchat.limits.failed_logins_per_minute = 3\n" } });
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

scenario("behind a proxy, wrong passwords are counted for each client that it names", shared, async () => {
  const guess = async (user, address) => {
    const body = { user, password: "not the password", device: "phone" };
    return (await rest(shared.node, "POST", "/sessions", { body, headers: { "x-forwarded-for": address } })).status;
  };
  const statuses = await times(5, (number) => guess(`user${number}`, "192.0.2.1"));
  assert.deepEqual(statuses.toSorted(), [401, 401, 401, 429, 429]);
  assert.equal(await guess("user5", "192.0.2.2"), 401);
});
