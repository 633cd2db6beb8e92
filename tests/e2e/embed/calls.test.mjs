// Calls in a frame of another site: by a room token, and from a conversation.

import { strict as assert } from "node:assert";

import { RoomServiceClient } from "livekit-server-sdk";

import { assertAccessible } from "../../harness/accessibility.mjs";
import { chatToken, enroll, ok, privately } from "../../harness/chat.mjs";
import { EmbeddingSite, FrameUser, inChatCall, listOrigins, NODE_CONFIG, seesVideo } from "../../harness/embedding.mjs";
import { KEY, SECRET } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { joinToken } from "../../harness/token.mjs";
import { until } from "../../harness/wait.mjs";

const PHONE = { width: 390, height: 700 };

const shared = stage({ node: { config: NODE_CONFIG }, chromium: true });

const rooms = () => new RoomServiceClient(shared.node.http, KEY, SECRET);

async function listedSite(body, later) {
  const site = later(await EmbeddingSite.start(shared.node, body));
  await listOrigins(shared.node, [site.origin]);
  return site;
}

/** Waits until the server has these participants in the room, each as `IDENTITY` or `IDENTITY heard`. */
function roomHas(room, expected) {
  const describe = ({ identity, tracks }) =>
    tracks.some(({ mimeType, muted }) => mimeType.startsWith("audio") && !muted) ? `${identity} heard` : identity;

  return until(`the room to have ${expected}`, async () => {
    assert.deepEqual((await rooms().listParticipants(room)).map(describe).sort(), expected);
    return true;
  });
}

/** Two users at the frames of their conversation, the second on a phone's screen. */
async function twoInConversation({ room, later }, more = "") {
  const users = [`ada-${room}`, `bob-${room}`];
  await enroll(shared.node, users);
  const site = await listedSite(`<stoa-messages id="chat"></stoa-messages>${more}`, later);
  const chat = privately(...users);

  const frames = [];
  for (const [user, size] of new Map([
    [users[0], { width: 1200, height: 700 }],
    [users[1], PHONE],
  ])) {
    site.tokens = { chat: () => chatToken({ sub: user }), call: () => joinToken(room, user) };
    const frame = await FrameUser.at(await site.visit(shared.chromium, later, size), "#chat");
    await frame.reads("People");
    if (more) await (await FrameUser.at(frame.site, "#call")).reports("joined");
    await frame.command("open", chat);
    frames.push(frame);
  }
  return { users, chat, frames };
}

const callIsGone = (user) => until(`${user.name} to lose its call`, async () => !(await user.page.$(".chat-call")));

scenario("a site mutes and ends its call, and each join has a new token", shared, async ({ room, later }) => {
  const site = await listedSite('<stoa-call id="call" camera="0"></stoa-call>', later);
  site.tokens.call = () => joinToken(room, "ada", {}, { metadata: "first" });
  const page = await site.visit(shared.chromium, later);
  const entries = await page.evaluate(() => history.length);
  const user = await FrameUser.at(page, "#call");
  await user.reads("Your name");
  await assertAccessible(user.page);

  await user.command("mute");
  await user.press("Join");
  await user.reports("joined", { room });
  await roomHas(room, ["ada"]);
  assert.equal(await user.page.evaluate(() => window.stoa.room.localParticipant.isMicrophoneEnabled), false);
  await user.command("mute", false);
  await roomHas(room, ["ada heard"]);
  await user.command("mute");
  await roomHas(room, ["ada"]);

  await user.command("leave");
  await user.reports("left", { room, reason: "left" });
  await roomHas(room, []);
  assert.equal(await page.evaluate(() => history.length), entries);

  site.tokens.call = () => joinToken(room, "ada", {}, { metadata: "second" });
  await user.press("Join again");
  await until("the second join", async () => (await user.events("joined")).length === 2);
  assert.equal((await rooms().getParticipant(room, "ada")).metadata, "second");
  await rooms().removeParticipant(room, "ada");
  await user.reports("left", { reason: "removed" });
});

extended("a call's next user gets the lobby, and nothing of the one before", shared, async ({ room, later }) => {
  const site = await listedSite('<stoa-call id="call" camera="0" join></stoa-call>', later);
  site.tokens.call = () => joinToken(room, "ada");
  const page = await site.visit(shared.chromium, later);
  const user = await FrameUser.at(page, "#call");
  await roomHas(room, ["ada heard"]);

  site.tokens.call = () => joinToken(room, "bob");
  await user.command("refresh");
  await until("Bob's lobby", () => user.page.$eval("[name=name]", ({ value }) => value === "bob"));
  await roomHas(room, []);
  const kept = await user.page.evaluate(() => JSON.stringify([location.href, localStorage, sessionStorage]));
  assert.doesNotMatch(kept, /eyJ/);

  await user.press("Join");
  await roomHas(room, ["bob heard"]);
  const guests = JSON.stringify([{ room: "earlier", secret: "secret", names: ["bob"] }]);
  await user.page.evaluate((guests) => sessionStorage.setItem("stoa.guests", guests), guests);
  await user.command("logOut");
  await user.reports("loggedOut");
  assert.equal(await user.page.evaluate(() => sessionStorage.getItem("stoa.guests")), "[]");
  await roomHas(room, []);

  await page.$eval("#call", (element) => {
    element.refresh();
    element.mute();
  });
  await until("a muted lobby", () => user.page.$(".join [aria-label=Microphone][aria-pressed=false]"));
  await user.command("mute", false);
  await user.press("Join");
  await roomHas(room, ["bob heard"]);
  await page.$eval("#call", (element) => element.remove());
  await roomHas(room, []);
});

extended("a site can take its user out of the waiting room", shared, async ({ room, later }) => {
  const token = await joinToken(room, "host", { roomAdmin: true });
  const admission = `/rooms/${room}/admission`;
  const waiting = async () => (await ok(shared.node, "GET", admission, { token })).waiting?.length ?? 0;
  await rooms().createRoom({ name: room });
  await ok(shared.node, "PATCH", admission, { token, body: { waitingRoom: true } });

  const site = await listedSite('<stoa-call id="call" camera="0" join></stoa-call>', later);
  site.tokens.call = () => joinToken(room, "ada");
  const user = await FrameUser.at(await site.visit(shared.chromium, later), "#call");
  await user.reads("Waiting for a host");
  assert.equal(await waiting(), 1);

  await user.command("leave");
  await user.reads("You left the room");
  await until("nobody to wait", async () => (await waiting()) === 0);
});

scenario("a call that begins in a conversation stays in its frame, and ends for both", shared, async (run) => {
  const { chat, frames } = await twoInConversation(run);
  const [ada, bob] = frames;

  await ada.press("Video call");
  await bob.reports("ringing", { conversation: chat });
  await bob.press("Answer");
  await bob.reports("ringing", { conversation: null });
  const calls = await Promise.all(frames.map(inChatCall));
  for (const call of calls) await seesVideo(call);
  await ada.reports("joined", { conversation: chat });

  // Ada's conversation stands beside the call, and Bob's is covered.
  await ada.say("Can you see me?");
  await bob.reports("unread", { count: 1 });
  await calls[0].press("Leave");
  for (const user of frames) await user.reports("left", { conversation: chat, reason: "left" });
  for (const user of frames) await callIsGone(user);
  await bob.hears("Can you see me?");
  await bob.reports("unread", { count: 0 });
});

extended(
  "a conversation's call mutes the site's meeting, and ends with a refusal or the login",
  shared,
  async (run) => {
    const { users, frames } = await twoInConversation(run, '<stoa-call id="call" camera="0" join></stoa-call>');
    const [ada, bob] = frames;
    await roomHas(run.room, [`${users[0]} heard`, `${users[1]} heard`]);

    await ada.press("Call", ".thread-head");
    await roomHas(run.room, [users[0], `${users[1]} heard`]);
    await bob.press("Decline");
    await callIsGone(ada);

    await ada.press("Call", ".thread-head");
    await bob.press("Answer");
    const { room } = await bob.reports("joined");
    await roomHas(room, [`${users[0]} heard`, `${users[1]} heard`]);
    await ada.command("logOut");
    await callIsGone(ada);
    await bob.reports("left");
    await callIsGone(bob);
  },
);
