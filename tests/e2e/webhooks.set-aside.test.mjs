// Webhook events that their receiver always fails at, as an operator sees and handles them.

import { strict as assert } from "node:assert";

import { RoomServiceClient } from "livekit-server-sdk";

import { chatToken, ok, rest } from "../harness/chat.mjs";
import { KEY, SECRET } from "../harness/node.mjs";
import { scenario, stage } from "../harness/scenario.mjs";
import { until } from "../harness/wait.mjs";
import { Webhooks } from "../harness/webhook.mjs";

const PATH = "/webhooks/set-aside";
const OPERATOR = { token: chatToken({ sub: "operator", im: undefined, nodeAdmin: true }) };

const shared = stage({
  node: async (stage) => {
    stage.webhooks = await Webhooks.listen();
    return { env: { STOA_WEBHOOK__URLS: JSON.stringify([stage.webhooks.url]), STOA_WEBHOOK__API_KEY: KEY } };
  },
});

scenario(
  "an event that always fails holds up no other, and an operator sends it again or gives it up",
  shared,
  async () => {
    const { node, webhooks } = shared;
    const list = async (query = "") => (await ok(node, "GET", PATH + query, OPERATOR)).events;
    const isWarned = async () => JSON.stringify(await ok(node, "GET", "/health", OPERATOR)).includes("set aside");
    webhooks.failureStatus = 500;
    webhooks.fails = ({ event }) => event === "room_started";

    const rooms = new RoomServiceClient(node.http, KEY, SECRET);
    for (const name of ["weekly", "daily"]) {
      await rooms.createRoom({ name });
      await rooms.deleteRoom(name);
    }
    await until("both rooms to finish", () => webhooks.of("room_finished").length === 2);
    await until("both starts to be listed", async () => (await list()).length === 2);
    await until("the health to warn", isWarned);

    const [weekly, daily] = await list();
    assert.deepEqual([weekly.event, weekly.room, weekly.status], ["room_started", "weekly", 500]);
    assert.deepEqual(await list(`?after=${weekly.id}`), [daily]);
    assert.equal((await rest(node, "GET", `${PATH}?after=weekly`, OPERATOR)).status, 400);
    assert.match(await (await fetch(`${node.http}/metrics`)).text(), /stoa_webhooks_total\{result="set_aside"\} 2/);

    assert.equal((await rest(node, "DELETE", `${PATH}/${weekly.id}`, OPERATOR)).status, 204);
    assert.equal((await rest(node, "DELETE", `${PATH}/${weekly.id}`, OPERATOR)).status, 404);
    webhooks.fails = () => false;
    assert.equal((await rest(node, "POST", `${PATH}/resend`, OPERATOR)).status, 204);
    await until("the warning to end", async () => !(await isWarned()));
    assert.deepEqual(await list(), []);
    assert.deepEqual(
      webhooks.of("room_started").map(({ id }) => id),
      [daily.eventId],
    );
  },
);
