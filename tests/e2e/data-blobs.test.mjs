// Data blobs: stored through one node of a cluster, and fetched through the others.

import { strict as assert } from "node:assert";

import { DataBlobKey, RequestResponse_Reason } from "@livekit/protocol";
import { RoomServiceClient } from "livekit-server-sdk";

import { enter } from "../harness/agents.mjs";
import { Cluster } from "../harness/cluster.mjs";
import { KEY, SECRET } from "../harness/node.mjs";
import { scenario, stage } from "../harness/scenario.mjs";
import { joinToken } from "../harness/token.mjs";
import { until } from "../harness/wait.mjs";

const turnedOff = stage({ node: { config: "room.enable_data_blobs = false" } });

let lastRequestId = 0;

/** Resolves with the response, or with the name of the reason for a refusal. */
async function ask(client, name, fields) {
  const requestId = ++lastRequestId;
  client.say({ case: name, value: { requestId, ...fields } });
  const answer = await until(`the answer to ${name}`, () =>
    client.messages.find(({ value }) => value?.requestId === requestId),
  );
  return answer.case === "requestResponse" ? RequestResponse_Reason[answer.value.reason] : answer.value;
}

const schema = (encoding) => ({ name: "pose", encoding: { value: { case: "custom", value: encoding } } });
const keyOf = (value) => new DataBlobKey({ key: { case: typeof value === "string" ? "generic" : "schemaId", value } });

async function store(client, key, text) {
  const answer = await ask(client, "storeDataBlobRequest", { blob: { key: keyOf(key), contents: Buffer.from(text) } });
  return answer.key?.equals(keyOf(key)) ? "stored" : answer;
}

async function get(client, participantIdentity, key) {
  const answer = await ask(client, "getDataBlobRequest", { participantIdentity, key: keyOf(key) });
  return answer.blob ? Buffer.from(answer.blob.contents).toString() : answer;
}

scenario(
  "every node serves a participant's blobs, within its limits and until it leaves",
  {},
  async ({ room, later }) => {
    const [first, second, third] = later(await Cluster.start()).all;
    const ada = later(await enter(first, await joinToken(room, "ada")));
    const ben = later(await enter(second, await joinToken(room, "ben")));
    const viewer = later(await enter(third, await joinToken(room, "viewer", { canPublishData: false })));
    const neighbour = later(await enter(third, await joinToken(`${room}-2`, "neighbour")));

    const large = "x".repeat(60_000);
    assert.equal(await store(ada, "map", large), "stored");
    assert.equal(await get(viewer, "ada", "map"), large);
    assert.equal(await get(viewer, "ada", "other"), "NOT_FOUND");
    assert.equal(await get(neighbour, "ada", "map"), "NOT_FOUND");
    assert.equal(await store(viewer, "map", "mine"), "NOT_ALLOWED");

    assert.equal(await store(ada, schema("text"), "x y z"), "stored");
    assert.equal(await get(ben, "ada", schema("text")), "x y z");
    assert.equal(await get(ben, "ada", schema("binary")), "NOT_FOUND");

    assert.equal(await store(ada, "other", large), "LIMIT_EXCEEDED");
    assert.match(await (await fetch(`${first.http}/metrics`)).text(), /^stoa_gateway_data_blobs_refused_total 1$/m);
    assert.equal(await store(ben, "other", large), "stored");
    assert.deepEqual(await Promise.all([store(ada, "map", "small"), get(ada, "ada", "map")]), ["stored", "small"]);
    assert.equal(await get(ben, "ada", "map"), "small");

    await new RoomServiceClient(second.http, KEY, SECRET).moveParticipant(room, "ada", `${room}-2`);
    assert.equal(await get(neighbour, "ada", "map"), "small");
    assert.equal(await get(ben, "ada", "map"), "NOT_FOUND");

    later(await enter(first, await joinToken(room, "ben")));
    assert.equal(await get(viewer, "ben", "other"), "NOT_FOUND", "the blobs of a replaced session are gone");
  },
);

scenario("an operator can turn blobs off", turnedOff, async ({ room, later }) => {
  const ada = later(await enter(turnedOff.node, await joinToken(room, "ada")));
  assert.equal(await store(ada, "map", "text"), "NOT_ALLOWED");
});
