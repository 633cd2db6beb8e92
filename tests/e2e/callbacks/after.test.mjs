// After-callbacks on one node: the events, and an address that fails while the node is killed.

import { strict as assert } from "node:assert";

import { Backend, UNLIMITED, configure, status, subscription } from "../../harness/callbacks.mjs";
import { Chatter, backendToken, chatToken, enroll, newCmid, ok, privately, text, words } from "../../harness/chat.mjs";
import { download, upload } from "../../harness/files.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";

const shared = stage({ node: { config: UNLIMITED } });
let setUps = 0;

/** A back end with a subscription of its own, and three new users with sockets. */
async function setUp(later, keys = {}, answer = undefined) {
  const { node } = shared;
  const [backend, name] = [later(await Backend.start(answer)), `address${(setUps += 1)}`];
  const address = { name, url: backend.url, events: ["message_sent"], ...keys };
  await configure(node, UNLIMITED, { after: [address] });
  const users = ["ada", "bob", "cy"].map((user) => `${user}${setUps}`);
  await enroll(node, users);
  const [ada, bob, cy] = await Promise.all(users.map(async (user) => later(await Chatter.connect(node, user))));
  return { node, backend, name, address, ada, bob, cy, conversation: privately(ada.user, bob.user) };
}

const said = (events) => events.map(({ message }) => words(message));

/** Waits until the back end has these kinds of events among those that pass the test, and returns them. */
async function told(backend, test, kinds) {
  await until(`${kinds.length} events`, () => backend.events.filter(test).length >= kinds.length).catch(() => {});
  const events = backend.events.filter(test);
  assert.deepEqual(events.map(({ event }) => event), kinds);
  assert.deepEqual(events.slice(1).map(({ previous }) => previous), events.slice(0, -1).map(({ id }) => id));
  return events;
}

scenario("a back end is told of messages, their changes, receipts and relations, in order and with the context", shared, async ({ later }) => {
  const { node, backend, ada, bob, conversation } = await setUp(later, { events: ["*"] });
  await ada.ask({ friendRequest: { user: bob.user } });
  await bob.ask({ friendAnswer: { user: ada.user } });
  await ada.ask({ friendRequest: { user: bob.user } });
  await bob.ask({ friendAnswer: { user: ada.user, accept: true } });
  await ok(node, "POST", `/messages?as=${ada.user}`, { token: backendToken(), body: { user: bob.user, content: text("one"), context: "order 7" } });
  const { id, at, previous, message, ...first } = await backend.event("message_sent");
  assert.deepEqual(first, { event: "message_sent", conversation, seq: "1", user: ada.user, byBackend: true, context: "order 7", dropped: 0 });
  assert.deepEqual(message, (await bob.has(conversation, 1))[0]);
  await ada.send(bob.user, "two");
  const about = (seq, more) => ({ conversation, seq, ...more });
  await bob.ask({ delivered: about("2") });
  await bob.ask({ read: about("2") });
  await ada.ask({ edit: about("1", { content: text("uno") }) });
  assert.equal(words((await backend.event("message_edited")).message), "uno");
  await bob.ask({ react: about("1", { reaction: "👍" }) });
  await bob.ask({ pinMessage: about("2") });
  await ada.ask({ withdraw: about("1") });
  await ada.ask({ withdraw: about("2", { how: "GONE_HOW_DELETED" }) });
  await ada.ask({ friendRemove: { user: bob.user } });
  for (const unblock of [false, false, true]) await bob.ask({ block: { user: ada.user, unblock } });
  const events = await told(backend, (event) => event.conversation === conversation, [
    "friend_requested", "friend_refused", "friend_requested", "friend_added", "message_sent", "message_sent", "messages_delivered", "messages_read",
    "message_edited", "reaction_changed", "pin_changed", "message_recalled", "message_deleted", "friend_removed", "user_blocked", "user_unblocked",
  ]);
  assert.deepEqual([events[0].previous, events[3].peer, events[5].context, events[9].reaction, events[9].user], [undefined, ada.user, undefined, "👍", bob.user]);
});

// Signing a link reads a row. Under a second lock on the rows, a commit in between would stop the node for good.
scenario("events carry working links to files while further messages are stored", shared, async ({ later }) => {
  const { node, backend, ada, bob } = await setUp(later);
  const { content } = await upload(node, chatToken({ sub: ada.user }), Buffer.from("minutes"));
  const write = async () => {
    for (let count = 0; count < 100; count += 1) await ada.ask({ send: { user: bob.user, cmid: newCmid(), content } });
  };
  await Promise.all([write(), write(), write(), write()]);
  await until("all events", () => backend.events.length >= 400);
  assert.equal(`${(await download(node, backend.events.at(-1).message.content.file.file.url)).bytes}`, "minutes");
});

scenario("an event that always fails holds up its own conversation and address only, and survives a crash", shared, async ({ later }) => {
  const fussy = ({ events }) => (said(events).includes("poison") ? 422 : 200);
  const { node, backend, name, address, ada, bob, cy } = await setUp(later, {}, fussy);
  const other = later(await Backend.start());
  await configure(node, UNLIMITED, { after: [address, { ...address, name: `${name}-other`, url: other.url }] });
  await Promise.all(["before", "poison", "behind"].map((words) => ada.send(bob.user, words)));
  await ada.send(cy.user, "elsewhere");
  const stuck = await subscription(node, name, ({ delivered }) => delivered === "2");
  await until("the other address to have all", () => other.events.length === 4);
  assert.deepEqual(said(backend.events).sort(), ["before", "elsewhere"]);
  assert.ok(stuck.backlog === "2" && Number(stuck.oldestMs) > 0);
  assert.match((await status(node)).calls.find((call) => call.name === name && call.outcome === "failed").cause, /status 422/);
  await until("the age in the metrics", async () => /^stoa_callbacks_oldest_seconds (?!0$)/m.test(await (await fetch(`${node.http}/metrics`)).text()));

  const poison = backend.calls.flatMap(({ events }) => events).find(({ seq }) => seq === "2");
  await node.end();
  backend.answer = () => {};
  await node.spawn();
  await backend.event("message_sent", ({ seq }) => seq === "3");
  assert.deepEqual(backend.events.at(-2), poison);
});
