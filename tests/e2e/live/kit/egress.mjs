// Egress by REST.

import { strict as assert } from "node:assert";

import { joinToken } from "../../../harness/token.mjs";
import { until } from "../../../harness/wait.mjs";

/** A request about a room's newest mix, with a token that a client could have. */
async function ask(node, room, request = {}) {
  const headers = { authorization: `Bearer ${await joinToken(room, "host", { roomRecord: true })}`, "content-type": "application/json" };
  const answer = await fetch(`${node.http}/v1/rooms/${room}/egress`, { headers, ...request });
  return { status: answer.status, body: await answer.json() };
}

/** What there is to know of a room's newest mix. */
export const mixOf = async (node, room) => (await ask(node, room)).body;

/** Ends a room's newest mix. */
export const endMix = async (node, room) => (await ask(node, room, { method: "DELETE" })).body;

/** Has a room mixed, and waits until something comes of it. */
export async function goLive(node, room, spec = {}) {
  const begun = await ask(node, room, { method: "POST", body: JSON.stringify(spec) });
  assert.equal(begun.status, 201, JSON.stringify(begun.body));
  return until("the mix to be live", async () => {
    const mix = await mixOf(node, room);
    return mix.state === "live" && mix;
  });
}
