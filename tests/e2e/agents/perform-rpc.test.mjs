// A back end calls a method of a participant, through the participant's node and through another.

import { strict as assert } from "node:assert";

import { Cluster } from "../../harness/cluster.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { adminToken } from "../../harness/token.mjs";

const shared = stage({ node: false, chromium: true });

scenario("PerformRpc returns the participant's answer or error at any node", shared, async ({ room, later }) => {
  const [host, other] = later(await Cluster.start(2)).all;
  const ana = later(await shared.chromium.join(host, room, "ana"));
  await ana.run(() => {
    window.room.registerRpcMethod("shout", async ({ payload }) => payload.toUpperCase());
    window.room.registerRpcMethod("throw", () => Promise.reject(new Error("no")));
    window.room.registerRpcMethod("hang", () => new Promise(() => {}));
  });

  const headers = { authorization: `Bearer ${await adminToken(room)}`, "content-type": "application/json" };
  const perform = async (node, fields) => {
    const body = JSON.stringify({ room, destinationIdentity: "ana", ...fields });
    const url = `${node.http}/twirp/livekit.RoomService/PerformRpc`;
    return (await fetch(url, { method: "POST", headers, body })).json();
  };
  for (const node of [host, other]) {
    assert.deepEqual(await perform(node, { method: "shout", payload: "hello" }), { payload: "HELLO" });
    const unknown = await perform(node, { method: "whisper" });
    assert.deepEqual([unknown.code, unknown.meta.rpc_code], ["invalid_argument", "1400"]);
  }
  assert.equal((await perform(other, { method: "throw" })).meta.rpc_code, "1500");
  assert.equal((await perform(other, { method: "hang", responseTimeoutMs: 300 })).code, "deadline_exceeded");
  assert.equal((await perform(other, { method: "shout", destinationIdentity: "nobody" })).code, "not_found");
  assert.match((await perform(other, { method: "shout", payload: "x".repeat(16_000) })).msg, /^payload/);
});
