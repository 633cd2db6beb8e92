// Tests of what is visible, of each view's own window, and of channels.

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Client } from "../src/client";
import { type Message, words } from "../src/state/log";
import type { TimelineWindow } from "../src/state/window";
import { MemoryStore } from "../src/store/store";
import type { WireMessage } from "../src/wire";
import { CHAT, Server } from "./server";
import { mainWindow } from "./windows";

const GROUP = "g:team";
const BLOCKED = "Message from a blocked user";

const gone = (how: string): Partial<WireMessage> =>
  ({ content: undefined, gone: { how: `GONE_HOW_${how}` } }) as Partial<WireMessage>;
const replyTo = (root: number): Partial<WireMessage> => ({ options: { thread: String(root) } });
const textsOf = ({ messages }: TimelineWindow): string[] => messages.map(words);
const rangeOf = (messages: Message[]): unknown[] => [messages[0]?.seq, messages.at(-1)?.seq];

function previewOf(client: Client): string | undefined {
  const { last } = client.conversation(GROUP);
  return last && words(last);
}

function fill(server: Server, count: number, fields: Partial<WireMessage> = {}): void {
  for (let said = 0; said < count; said += 1) server.say(`m${server.messages.length + 1}`, fields);
}

async function settled<T>(server: Server, work: T): Promise<Awaited<T>> {
  await server.run();
  return await work;
}

test("a removed message has a row only if it was recalled, or leads to replies", async () => {
  const server = new Server(GROUP);
  for (const how of ["RECALLED", "DELETED", "EXPIRED"]) server.say("", gone(how));
  server.say("", { ...gone("DELETED"), thread: { replies: 1 } });
  server.say("an answer", replyTo(4));
  server.say("", { ...gone("DELETED"), ...replyTo(4) });
  const client = await server.open();

  const main = client.openTimeline(GROUP);
  const thread = await settled(server, client.openTimeline(GROUP, { thread: 4 }));
  assert.deepEqual(
    main.messages.map(({ seq, replies }) => [seq, replies]),
    [
      [1, 0],
      [4, 1],
    ],
  );
  assert.deepEqual(
    [thread.root?.gone, textsOf(thread), previewOf(client)],
    ["GONE_HOW_DELETED", ["an answer"], "an answer"],
  );
});

test("a blocked member shows nowhere in a group, and is back after unblocking", async () => {
  const server = new Server(GROUP);
  server.say("a rude question", { sender: "pest", thread: { replies: 1 } });
  server.say("an answer", replyTo(1));
  server.say("hello");
  const heard: string[] = [];
  const client = await server.open({ store: new MemoryStore() });
  const view = client.openTimeline(GROUP);
  client.on("message", (_, message) => heard.push(words(message)));
  await settled(server, client.roster.block("pest", true));
  heard.length = 0;

  server.say("a rude remark", { sender: "pest", options: { mentionAll: true } });
  server.push({ typing: { conversation: GROUP, user: "pest", typing: true } });
  const { unread, mentioned } = client.conversation(GROUP);
  assert.deepEqual([unread, mentioned, client.writing(GROUP), previewOf(client)], [0, false, [], "hello"]);
  assert.deepEqual([textsOf(view), await client.searchOffline("rude"), heard], [[BLOCKED, "hello"], [], []]);
  assert.equal(client.conversation(GROUP).message(4)?.content, undefined);

  server.state = { unread: 1 };
  await settled(server, client.roster.block("pest", false));
  assert.deepEqual(textsOf(view), ["a rude question", "hello", "a rude remark"]);
  assert.deepEqual(
    [client.unread(), previewOf(client), (await client.searchOffline("rude")).length],
    [1, "a rude remark", 2],
  );
});

test("a private conversation keeps the history of a blocked peer", async () => {
  const server = new Server();
  server.say("evidence");
  const client = await server.open();
  const view = client.openTimeline(CHAT);

  await settled(server, client.roster.block("bob", true));
  assert.deepEqual(textsOf(view), ["evidence"]);
});

test("the stored list never shows a blocked member's message, also without a network", async () => {
  const server = new Server(GROUP);
  const store = new MemoryStore();
  server.say("hello");
  server.say("rude", { sender: "pest" });
  const first = await server.open({ store });
  await settled(server, first.roster.block("pest", true));
  await first.close();

  server.cut();
  const previews = new Set<string | undefined>();
  await server.open({ store }, (client) => client.on("conversations", () => previews.add(previewOf(client))));
  assert.deepEqual([...previews], [undefined, "hello"]);
});

test("a new device does not show a blocked member's message while it fetches its lists", async () => {
  const server = new Server(GROUP);
  server.say("rude", { sender: "pest" });
  server.responses.set("blockList", { users: { users: ["pest"] } });

  const previews = new Set<string | undefined>();
  const client = await server.open({}, (one) => one.on("conversations", () => previews.add(previewOf(one))));
  assert.deepEqual([client.list().length, [...previews]], [1, [undefined]]);
});

test("a window pages past a wall of removed spam, and each call only so far", async () => {
  const server = new Server(GROUP);
  fill(server, 10);
  fill(server, 3_500, gone("DELETED"));
  const client = await server.open();

  const view = await settled(server, client.openTimeline(GROUP));
  assert.deepEqual([view.messages, view.isLoaded, view.log?.confirmed.length], [[], true, 2_000]);
  assert.deepEqual([await settled(server, view.older()), view.log?.confirmed.length], [true, 3_000]);
  assert.deepEqual([await settled(server, view.older()), rangeOf(view.messages)], [false, [1, 10]]);
});

test("a window whose messages are removed while it is open fetches earlier ones", async () => {
  const server = new Server(GROUP);
  fill(server, 10);
  fill(server, 60, { sender: "pest" });
  const client = await server.open();
  const view = await settled(server, client.openTimeline(GROUP));

  await settled(server, client.roster.block("pest", true));
  assert.deepEqual(rangeOf(view.messages), [1, 10]);
});

test("windows of one conversation do not move each other, and all take its changes", async () => {
  const server = new Server();
  fill(server, 400);
  const client = await server.open({ store: new MemoryStore() });
  const end = client.openTimeline(CHAT);
  const hit = client.openTimeline(CHAT, { at: 100 });
  const same = client.openTimeline(CHAT, { at: 100 });
  await settled(server, mainWindow(client, CHAT).jump(250));

  await settled(server, hit.older());
  server.say("new");
  await settled(server, client.channel(CHAT).updateMessage(100, { text: "edited" }));
  const ranges = [end, hit, same].map(({ messages }) => rangeOf(messages));
  assert.deepEqual(
    [...ranges, rangeOf(client.conversation(CHAT).timeline())].flat(),
    [351, 401, 25, 124, 75, 124, 225, 274],
  );
  assert.ok([hit, same].every((view) => textsOf(view).includes("edited")));

  for (const view of [hit, same]) view.close();
  client.conversation(CHAT).shared?.close();
  server.cut();
  fill(server, 2);
  await server.heal(client);
  assert.deepEqual([rangeOf(end.messages), hit.messages], [[351, 403], []]);
});

test("windows that open before the first sync get their thread, and keep their place", async () => {
  const server = new Server(GROUP);
  fill(server, 100);
  fill(server, 3, replyTo(100));
  fill(server, 600);
  fill(server, 1, replyTo(100));
  server.responses.set("threadGet", { thread: { conversation: GROUP, root: "100", message: server.messages[99] } });

  let views: TimelineWindow[] = [];
  await server.open({}, (client) => {
    views = [client.openTimeline(GROUP, { thread: 100 }), client.openTimeline(GROUP, { at: 300 })];
    assert.ok(views.every(({ isLoaded }) => !isLoaded));
  });
  const [thread, hit] = views as [TimelineWindow, TimelineWindow];
  assert.deepEqual([thread.root?.seq, textsOf(thread)], [100, ["m101", "m102", "m103", "m704"]]);
  assert.deepEqual([rangeOf(hit.messages), hit.hasNewer], [[275, 324], true]);
});

test("a long thread opens at a reply, pages both ways, and then takes only its own", async () => {
  const server = new Server(GROUP);
  fill(server, 1);
  fill(server, 200, replyTo(1));
  const client = await server.open();
  const view = await settled(server, client.openTimeline(GROUP, { thread: 1, at: 100 }));
  assert.deepEqual(rangeOf(view.messages), [75, 124]);

  while (await settled(server, view.older()));
  while (await settled(server, view.newer()));
  server.say("outside");
  server.say("inside", replyTo(1));
  assert.deepEqual([rangeOf(view.messages), view.messages.length], [[2, 203], 201]);
});

test("a view that follows jumps keeps its place when it is taken away and brought again at once", async () => {
  const server = new Server();
  fill(server, 300);
  const client = await server.open();
  const open = (): TimelineWindow => client.openTimeline(CHAT, { followsJumps: true });
  const view = open();
  await settled(server, view.jump(100));

  view.close();
  const [first, second] = await settled(server, [open(), open()] as const);
  assert.deepEqual([first.at, rangeOf(first.messages), rangeOf(second.messages)], [100, [75, 124], [251, 300]]);

  first.close();
  await server.run();
  assert.deepEqual(rangeOf((await settled(server, open())).messages), [251, 300]);
});

test("a channel is muted with its community, which a store of an earlier release learns", async () => {
  const server = new Server(GROUP);
  const store = new MemoryStore();
  server.say("hello");
  server.state = { unread: 1 };
  await (await server.open({ store })).close();

  // The rows of that release lack this field.
  const rows = (await store.list("")).filter(([, row]) => typeof row === "string" && row.includes("knowsCommunity"));
  await store.commit(new Map(rows.map(([key, row]) => [key, String(row).replaceAll('"knowsCommunity":true,', "")])));

  server.state = { unread: 1, community: "club", communityTitle: "The club" };
  server.responses.set("sync", { synced: { heads: "h" } });
  const client = await server.open({ store });
  assert.deepEqual([client.muted(GROUP), client.unread()], [false, 1]);

  const club = { id: "g:club", listed: true, mutedUntil: server.host.now() + 60_000 };
  server.responses.set("sync", { synced: { heads: "h", conversations: [club] } });
  server.push({ changed: {} });
  await server.run();
  await client.close();

  server.cut();
  const again = await server.open({ store });
  assert.deepEqual(
    [again.conversation(GROUP).communityTitle, again.muted(GROUP), again.unread()],
    ["The club", true, 0],
  );
  await server.run(60_000);
  assert.equal(again.unread(), 1);
});

test("a text's files are found by name, and stay while its edit waits", async () => {
  const server = new Server();
  const attachments = [{ image: {} }, { file: { file: { name: "plan.pdf" } } }];
  server.say("", { sender: "ada", content: { text: { attachments } } });
  const client = await server.open();
  const view = await settled(server, client.openTimeline(CHAT));
  assert.deepEqual([textsOf(view), (await client.searchOffline("plan")).length], [["Image, plan.pdf"], 1]);

  void client.channel(CHAT).updateMessage(1, { text: "the plan" });
  assert.deepEqual(view.messages[0]?.content, { text: { text: "the plan", attachments } });
});
