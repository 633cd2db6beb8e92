// A single node that started with its clock a year ahead, which was then corrected. Its log time stays ahead, and all
// work goes on, also after its operator has set the time back.

import { strict as assert } from "node:assert";
import { once } from "node:events";
import { copyFile, mkdir, rename } from "node:fs/promises";
import { createServer } from "node:http";
import { join } from "node:path";
import { after } from "node:test";

import { RoomServiceClient } from "livekit-server-sdk";

import { backendToken, chatToken, enroll, logIn, newCmid, ok, rest, signUp, text } from "../harness/chat.mjs";
import { FakeClock } from "../harness/clock.mjs";
import { EAGER, LibraryClient, film, scratch } from "../harness/library.mjs";
import { KEY, SECRET } from "../harness/node.mjs";
import { scenario, stage } from "../harness/scenario.mjs";
import { SMS_SECRET, admin, approve, reaches, requestCode, send, smsSection } from "../harness/sms.mjs";
import { startSmsc } from "../harness/sms/smsc.mjs";
import { until } from "../harness/wait.mjs";

const YEAR_S = 365 * 86_400;
const HOUR_MS = 3_600_000;
const FOLDER = join(scratch, "drop");

/** A push webhook that fails until it is up. */
const pushes = { isUp: false, failed: 0, taken: [] };
const pushService = createServer(async (request, response) => {
  const body = Buffer.concat(await request.toArray()).toString();
  if (pushes.isUp) pushes.taken.push(body);
  else pushes.failed += 1;
  response.writeHead(pushes.isUp ? 200 : 503).end("{}");
});

let clock, smsc;
const shared = stage({
  async node(shared) {
    [clock, smsc, shared.video] = await Promise.all([FakeClock.make(), startSmsc(), film("clip.mp4", { seconds: 1, size: "96x54" })]);
    await Promise.all([mkdir(join(FOLDER, "in"), { recursive: true }), once(pushService.listen(0, "127.0.0.1"), "listening")]);
    const config = `
      chat.sign_up = true
      push = { delay_ms = 100, webhook.url = "http://127.0.0.1:${pushService.address().port}" }
      library.sources = { settle_s = 1, folders = [{ name = "drop", path = "${FOLDER}" }] }
      ${smsSection({ secret: SMS_SECRET, countries: ["DE"], codes: { resend_after_s: 1 }, carriers: [smsc.carrier("only")] })}`;
    return { config, env: { ...EAGER, ...clock.env } };
  },
});
after(() => Promise.all([clock.close(), smsc.close(), pushService.close()]));

/** Starts the node again with the wrong clock, has a push fail meanwhile, and corrects the clock. */
async function jumpAndCorrect({ node }) {
  await enroll(node, ["ada", "bob"]);
  const takesToken = async () => (await rest(node, "GET", "/accounts/ada", { token: backendToken() })).status === 200;
  // A running node would hold out against the jump for half a minute.
  await node.end("SIGTERM");
  clock.set(YEAR_S);
  await node.spawn();
  await until("the node to follow its clock", async () => !(await takesToken()));

  const [ada, bob] = ["ada", "bob"].map((sub) => chatToken({ sub, exp: Math.floor(Date.now() / 1000) + 2 * YEAR_S }));
  await ok(node, "PUT", "/push/targets/phone", { token: bob, body: { kind: "PUSH_KIND_WEBHOOK", token: "the-token-of-the-phone" } });
  await ok(node, "POST", "/messages", { token: ada, body: { user: "bob", cmid: newCmid(), content: text("Sent next year.") } });
  await until("the push to fail", () => pushes.failed);

  clock.set(0);
  await until("the node to follow its clock back", takesToken);
}

/** A scenario on the node after the correction. */
function afterCorrection(sentence, work) {
  scenario(sentence, shared, async (given) => {
    await (shared.corrected ??= jumpAndCorrect(shared));
    await work(shared.node, given);
  });
}

afterCorrection("the node warns that log time is ahead, and an empty room still times out", async (node, { room }) => {
  await until("the warning", () => node.log.some((line) => line.includes("log time is ahead of the clock")));
  const rooms = new RoomServiceClient(node.http, KEY, SECRET);
  const { creationTime } = await rooms.createRoom({ name: room, emptyTimeout: 1 });
  assert.ok(Number(creationTime) > Date.now() / 1000 + YEAR_S / 2, "log time has not gone back");
  await until("the room to close", async () => (await rooms.listRooms([room])).length === 0);
});

afterCorrection("a push that failed during the jump is retried, and a new login can be refreshed", async (node) => {
  pushes.isUp = true;
  await until("the push", () => pushes.taken.some((body) => body.includes("Sent next year.")));
  await signUp(node, "cleo");
  const { refreshToken } = await logIn(node, "cleo");
  await ok(node, "POST", "/sessions/refresh", { body: { refreshToken } });
});

afterCorrection("SMS are sent and counted, scheduled ones wait for their time, and a rate limit lifts", async (node) => {
  await approve(node, "parcel", { kind: "notice", text: "Your parcel is here." });
  const inAnHour = await send(node, "+4915110000001", "parcel", { at: Date.now() + HOUR_MS });
  const soon = await send(node, "+4915110000002", "parcel", { at: Date.now() + 1_000 });
  const atOnce = await send(node, "+4915110000003", "parcel");
  await Promise.all([atOnce, soon].map((id) => reaches(node, id, "delivered")));
  assert.equal((await admin(node, "GET", `/sms/messages/${inAnHour}`)).status, "scheduled");
  const { rows } = await admin(node, "GET", "/sms/statistics");
  assert.equal(rows.reduce((sum, row) => sum + (row.attempts ?? 0), 0), 2);

  for (const count of [1, 2]) {
    await until(`code ${count} to be granted`, async () => (await requestCode(node, "+4915110000004")).status === 200);
    await smsc.textTo("+4915110000004", count);
  }
});

afterCorrection("a watched folder starts the tasks of new files, also after a failure's back-off", async (node) => {
  const client = new LibraryClient(node);
  await copyFile(shared.video, join(FOLDER, "in/old.mp4"));
  const trigger = { object: { location: "drop", path: "/in/" } };
  await client.ask("POST", "/v1/orchestrations", { name: "watch", trigger, steps: [{ kind: "probe" }] });
  const done = async () => (await client.ask("GET", "/v1/tasks")).tasks.filter((task) => task.state === "done").flatMap((task) => task.input.object?.path ?? []);
  await copyFile(shared.video, join(FOLDER, "in/first.mp4"));
  await until("the first task", async () => (await done()).includes("in/first.mp4"));

  await rename(FOLDER, `${FOLDER}-unmounted`);
  await until("the watch to fail", () => node.log.some((line) => /job attempt failed.*orchestration_trigger/.test(line)));
  await rename(`${FOLDER}-unmounted`, FOLDER);
  await copyFile(shared.video, join(FOLDER, "in/second.mp4"));
  await until("the second task", async () => (await done()).includes("in/second.mp4"));
  assert.deepEqual(await done(), ["in/second.mp4", "in/first.mp4"]);
});

afterCorrection("an asset expires when its caller said, and not before", async (node) => {
  const client = new LibraryClient(node);
  const inMs = (ms) => new Date(Date.now() + ms).toISOString();
  const lasting = await client.upload(shared.video, { expiresAt: inMs(HOUR_MS) });
  const brief = await client.ask("POST", "/v1/assets", {});
  await until("an expiry in a second to be taken", async () => (await client.send("PATCH", `/v1/assets/${brief.id}`, { expiresAt: inMs(1_000) })).status !== 400);
  await until("the brief asset to expire", async () => (await client.send("GET", `/v1/assets/${brief.id}`)).status === 404);
  assert.equal((await client.ask("GET", `/v1/assets/${lasting.id}`)).state, "ready");
});

afterCorrection("after a reset of the time, messages are dated today and pushed, and an empty room times out", async (node, { room }) => {
  const token = chatToken({ sub: "ops", im: undefined, nodeAdmin: true });
  const warnings = async () => (await ok(node, "GET", "/nodes", { token })).warnings?.join() ?? "";
  await until("the finding", async () => /36\d days ahead of the clock/.test(await warnings()));
  const { backSeconds } = await ok(node, "POST", "/time/reset", { token });
  assert.ok(backSeconds > YEAR_S / 2, `it went back by ${backSeconds} s`);
  await until("the finding to end", async () => !(await warnings()).includes("ahead of the clock"));

  pushes.isUp = true;
  const body = { user: "bob", cmid: newCmid(), content: text("Sent today.") };
  const { at } = await ok(node, "POST", "/messages", { token: chatToken({ sub: "ada" }), body });
  assert.ok(Number(at) < Date.now() + HOUR_MS, `it is dated ${new Date(Number(at))}`);
  await until("the push", () => pushes.taken.some((pushed) => pushed.includes("Sent today.")));

  const rooms = new RoomServiceClient(node.http, KEY, SECRET);
  const { creationTime } = await rooms.createRoom({ name: room, emptyTimeout: 1 });
  assert.ok(Number(creationTime) * 1000 < Date.now() + HOUR_MS, "the room is dated today");
  await until("the room to close", async () => (await rooms.listRooms([room])).length === 0);
});
