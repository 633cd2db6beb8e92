// Threads, over the socket and over REST.

import { strict as assert } from "node:assert";

import { Chatter, backendToken, chatToken, enroll, newCmid, ok, privately, rest, text, words } from "../../harness/chat.mjs";
import { codeBlocks, shell } from "../../harness/guide.mjs";
import { StoaNode } from "../../harness/node.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";

const shared = stage();
const as = (user, method, path, body) => ok(shared.node, method, path, { token: chatToken({ sub: user }), body });

scenario("a reply reaches everybody, and is unread only for those who follow its thread", shared, async ({ later }) => {
  await enroll(shared.node, ["ann", "ben", "cyd"]);
  await as("ann", "POST", "/groups", { id: "team", members: ["ben", "cyd"] });
  const [ann, ben, cyd] = await Promise.all(["ann", "ben", "cyd"].map(async (user) => later(await Chatter.connect(shared.node, user))));
  const conversation = "g:team";
  const { seq: root } = await ann.send(conversation, "Lunch?");
  await cyd.ask({ read: { conversation, seq: root } });
  const before = await cyd.ask({ pull: { conversation } });

  const { seq } = await ben.send(conversation, "Noon", { options: { thread: root } });
  await cyd.push("message", ({ message }) => message.seq === seq && message.options.thread === root);
  await cyd.push("hint", ({ changed }) => changed);
  const [revised] = (await cyd.ask({ revisionsGet: { conversation, after: before.revision } })).messages;
  assert.deepEqual([revised.seq, revised.thread.replies, revised.thread.lastSender], [root, 1, "ben"]);
  assert.deepEqual((await cyd.ask({ pull: { conversation, thread: root } })).messages.map(words), ["Noon"]);

  const unread = async (device) => {
    const state = await device.ask({ conversationGet: { conversation } });
    return [state.unread ?? "0", state.threadUnread ?? "0"];
  };
  assert.deepEqual([await unread(ann), await unread(cyd)], [["0", "1"], ["0", "0"]]);
  await cyd.ask({ threadFollow: { conversation, root } });
  assert.deepEqual(await unread(cyd), ["0", "1"]);

  const { userSeq, heads } = await ann.ask({ sync: { fromNow: true } });
  await ann.ask({ read: { conversation, thread: root, seq } });
  const { thread } = (await ann.ask({ sync: { userSeq, heads } })).changes.find(({ entity }) => entity === "ENTITY_THREAD");
  assert.deepEqual([thread.read, thread.unread, thread.following, words(thread.message)], [seq, undefined, true, "Lunch?"]);

  const nested = await ben.refused({ send: { conversation, cmid: newCmid(), content: text("x"), options: { thread: seq } } });
  assert.equal(nested.text, `thread: message ${seq} is a reply; name the root of its thread, ${root}`);
});

scenario("threads are listed, read and followed over REST", shared, async () => {
  await enroll(shared.node, ["dan", "eve", "fay"]);
  const conversation = privately("dan", "eve");
  const path = `/conversations/${conversation}`;
  for (const [said, thread] of [["one"], ["two"], ["about two", 2], ["about one", 1]]) {
    await as("dan", "POST", "/messages", { user: "eve", content: text(said), options: { thread } });
  }

  const first = await as("eve", "GET", "/threads?limit=1");
  const second = await as("eve", "GET", `/threads?${new URLSearchParams({ after: first.next })}`);
  assert.deepEqual([...first.threads, ...second.threads].map(({ root, unread }) => [root, unread]), [["1", "1"], ["2", "1"]]);
  const replies = await ok(shared.node, "GET", `${path}/messages?thread=2`, { token: backendToken() });
  assert.deepEqual(replies.messages.map(words), ["about two"]);

  await as("eve", "PUT", `${path}/read`, { thread: 1, seq: 4 });
  await as("eve", "DELETE", `${path}/threads/2/follow`);
  assert.equal((await as("eve", "GET", `${path}/threads/1`)).read, "4");
  assert.equal((await as("eve", "GET", path)).threadUnread, undefined);
  assert.equal((await as("eve", "GET", `/threads?conversation=${conversation}`)).threads.length, 2);

  const stranger = await rest(shared.node, "GET", `${path}/threads/1`, { token: chatToken({ sub: "fay" }) });
  assert.equal(stranger.body.name, "ConversationNotFound");
});

scenario("the example of the manual's page runs", shared, async ({ later }) => {
  // It makes its token with `stoa token --dev`.
  const node = await StoaNode.start({ dev: true });
  later({ log: node.log, close: () => node.stop() });
  const [example] = codeBlocks("docs/chat/threads.md", "sh");
  const printed = await shell(`curl() { command curl --fail-with-body --silent "$@" && echo; }\n${example}`, node);
  assert.match(printed, /"lastSender":"bob".*"unread":"1"/);
  assert.match(printed, /"text":"Coming\?"/);
});
