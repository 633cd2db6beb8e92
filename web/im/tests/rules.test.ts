// Tests of what the client decides by itself, and of how it reads: counts, lists, jumps and the event of new messages.

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Client } from "../src/client";
import { words } from "../src/state/log";
import { MemoryStore } from "../src/store/store";
import { CHAT, Server } from "./server";
import { mainWindow, showEnd } from "./windows";

const GROUP = "g:team";
const HOUR_MS = 3_600_000;

async function entered(server: Server, options = {}): Promise<Client> {
  const client = await server.open(options);
  void showEnd(client, server.id);
  await server.run();
  return client;
}

test("nothing is unread in a meeting, but a mention shows", async () => {
  const server = new Server(GROUP);
  server.state = { noUnread: true };
  server.say("welcome");
  const client = await server.open();

  server.say("hello", { options: { mentionAll: true } });
  assert.deepEqual([client.unread(), client.conversation(GROUP).mentioned], [0, true]);
});

test("a mention counts neither in a private conversation nor from a blocked user", async () => {
  for (const id of [CHAT, GROUP]) {
    const server = new Server(id);
    server.say("hello");
    const client = await server.open();
    if (id === GROUP) client.roster.blocked.set("bob", true);

    server.say("@ada", { options: { mentions: ["ada"] } });
    assert.deepEqual([client.unread(), client.conversation(id).mentioned], [Number(id === CHAT), false]);
  }
});

test("a group that the user has left goes, although a listener looks at it", async () => {
  const server = new Server(GROUP);
  const client = await server.open({}, (one) => one.on("messages", (id) => one.conversation(id)));
  assert.equal(client.list().length, 1);

  server.state = undefined;
  server.push({ changed: {} });
  await server.run();
  assert.deepEqual([client.list(), client.conversations.size], [[], 0]);
});

test("a group without messages is listed after a restart", async () => {
  const server = new Server(GROUP);
  const store = new MemoryStore();
  await (await server.open({ store })).close();
  server.cut();
  assert.equal((await server.open({ store })).list().length, 1);
});

test("joining a group again brings back the history that was cleared", async () => {
  const server = new Server(GROUP);
  server.say("before");
  server.state = { firstVisible: 2 };
  const client = await entered(server);

  server.state = { firstVisible: 1 };
  server.push({ changed: {} });
  await server.run();
  assert.deepEqual(client.conversation(GROUP).timeline().map(words), ["before"]);
});

test("a message that is recalled or expires leaves none of its options on the device", async () => {
  const server = new Server();
  const store = new MemoryStore();
  const options = { data: "door code" };
  const recalled = server.say("one", { options });
  server.say("two", { options: { ...options, ttlMs: 10_000 } });
  await entered(server, { store });

  Object.assign(recalled, { revision: 1, content: undefined, gone: { how: "GONE_HOW_RECALLED" } });
  server.push({ messageChanged: { conversation: CHAT, message: recalled } });
  await server.run(10_000);
  assert.doesNotMatch(JSON.stringify(await store.list("")), /door code/);
});

test("mutes end by the server's clock, and what a wrong clock has erased is fetched again", async () => {
  const server = new Server();
  await server.host.pass(3 * HOUR_MS);
  const serverNow = server.host.now() - 2 * HOUR_MS;
  server.say("for an hour", { at: serverNow, options: { ttlMs: HOUR_MS } });
  server.state = { mutedUntil: serverNow + HOUR_MS };
  const client = await entered(server);
  assert.deepEqual([client.muted(CHAT), client.conversation(CHAT).timeline().map(words)], [false, []]);

  server.cut();
  server.connected = { serverTime: serverNow };
  await server.heal(client);
  assert.deepEqual([client.muted(CHAT), client.conversation(CHAT).timeline().map(words)], [true, ["for an hour"]]);
});

test("a reply is read in its thread, and not with the conversation", async () => {
  const server = new Server();
  server.say("question");
  server.say("answer", { sender: "ada", options: { thread: "1" } });
  const conversation = (await entered(server)).conversation(CHAT);

  server.push({ receipt: { conversation: CHAT, user: "bob", read: 2, delivered: 2 } });
  assert.deepEqual(conversation.receipts(2), { read: 0, delivered: 1 });
  server.push({ receipt: { conversation: CHAT, user: "bob", read: 2, delivered: 2, thread: 1, threadRead: 2 } });
  assert.deepEqual(conversation.receipts(2), { read: 1, delivered: 1 });
});

test("a thread is read without being loaded, and leaves the total at once", async () => {
  const server = new Server();
  server.say("question");
  server.say("answer", { options: { thread: "1" } });
  server.state = { threadUnread: 1 };
  const client = await server.open();
  client.threads.saw({ conversation: CHAT, root: 1, summary: { replies: 1, lastSeq: 2 }, unread: 1, following: true });
  assert.equal(client.threads.unread(), 1);

  void client.threads.read(CHAT, 1);
  assert.equal(client.threads.unread(), 0);
  await server.run();
  assert.deepEqual(server.got("read"), [{ conversation: CHAT, seq: "2", thread: "1" }]);
});

test("a jump shows the messages around one, pages both ways, and follows again at the end", async () => {
  const server = new Server();
  for (let seq = 1; seq <= 400; seq += 1) server.say(`m${seq}`);
  const client = await entered(server, { store: new MemoryStore() });
  const conversation = client.conversation(CHAT);
  const after = async <T>(work: Promise<T>): Promise<unknown[]> => {
    await server.run();
    const seqs = conversation.timeline().map(({ seq }) => seq);
    assert.ok(seqs.every((seq, index) => seq === (seqs[0] ?? 0) + index));
    return [await work, seqs[0], seqs.at(-1)];
  };

  assert.deepEqual(
    await after(
      mainWindow(client, CHAT)
        .jump(250)
        .then((message) => message?.seq),
    ),
    [250, 225, 274],
  );
  server.say("m401");
  assert.deepEqual(await after(mainWindow(client, CHAT).older()), [true, 175, 274]);
  assert.deepEqual(await after(mainWindow(client, CHAT).newer()), [true, 175, 324]);
  assert.deepEqual(await after(mainWindow(client, CHAT).newer()), [true, 175, 374]);
  assert.deepEqual(await after(mainWindow(client, CHAT).newer()), [false, 175, 401]);
  server.say("m402");
  assert.deepEqual(await after(mainWindow(client, CHAT).jump(999)), [undefined, 175, 402]);

  await after(mainWindow(client, CHAT).jump(3));
  assert.deepEqual(await after(showEnd(client, CHAT)), [undefined, 353, 402]);
});

test("each new message of others is announced once: unread ones, replies, and those that came while the client was closed", async () => {
  const server = new Server();
  server.say("read before");
  server.say("unread reply", { options: { thread: "1" } });
  server.say("read too");
  server.say("waiting");
  server.state = { read: 3, unread: 1, threadUnread: 1 };
  server.responses.set("threadList", {
    threads: { threads: [{ conversation: CHAT, root: "1", unread: 1, following: true }] },
  });

  const store = new MemoryStore();
  const heard: string[] = [];
  const listen = (client: Client): unknown =>
    client.on("message", (id, message) => heard.push(words(message)) && client.receipts.read(id));
  const first = await server.open({ store }, listen);
  server.say("pushed");
  await first.channel(CHAT).queueMessage({ text: "own" });
  await server.run();
  await first.close();

  server.say("while closed");
  server.say("reply while closed", { options: { thread: "1" } });
  const second = await server.open({ store }, listen);
  server.cut();
  server.wasRestored = true;
  server.state = { read: 1, unread: 6 };
  server.say("after a reset");
  await server.heal(second);
  assert.deepEqual(heard, ["unread reply", "waiting", "pushed", "while closed", "reply while closed", "after a reset"]);
});

test("a conversation that appears while the client is closed is announced though it was read, without its older messages", async () => {
  for (const [id, expected] of [
    [CHAT, ["before joining", "order", "reply"]],
    [GROUP, ["order", "reply"]],
  ] as const) {
    const server = new Server(id);
    server.say("before the first run");
    server.state = undefined;
    const store = new MemoryStore();
    const heard: string[] = [];
    const listen = (client: Client): unknown => client.on("message", (_, message) => heard.push(words(message)));
    await server.run();
    await (await server.open({ store }, listen)).close();

    server.say("before joining");
    server.responses.set("groupGet", {
      group: { id: "team", member: { user: "ada", joinedAt: server.say("order").at } },
    });
    server.responses.set("threadGet", { thread: { root: "3", read: "4" } });
    server.say("reply", { options: { thread: "3" } });
    server.state = { read: 4 };
    await (await server.open({ store }, listen)).close();
    await server.open({ store }, listen);
    assert.deepEqual(heard, expected);
  }
});
