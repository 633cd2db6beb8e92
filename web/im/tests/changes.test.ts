// Tests of changes that wait for the server: what they show, and what becomes of them after restarts and in other tabs.

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Client } from "../src/client";
import type { HttpRequest } from "../src/files/transport";
import { words } from "../src/state/log";
import { MemoryStore, type Store } from "../src/store/store";
import { CHAT, Server, TabStores, text } from "./server";
import { showEnd } from "./windows";

const ignore = (): void => {};
const shown = (client: Client): string[] => client.conversation(CHAT).timeline().map(words);

async function entered(server: Server, store?: Store): Promise<Client> {
  const client = await server.open({ store });
  showEnd(client, CHAT).catch(ignore);
  await server.run();
  return client;
}

function serverWith(...said: string[]): Server {
  const server = new Server();
  for (const one of said) server.say(one);
  server.state = { unread: said.length };
  return server;
}

test("changes made offline show at once and after a restart, and then reach the server", async () => {
  const server = serverWith("wrong chat", "tpyo", "yes?");
  const store = new MemoryStore();
  const first = await entered(server, store);
  server.cut();

  const look = (client: Client): unknown[] => {
    const { last, pinned, unread, draft } = client.conversation(CHAT);
    return [shown(client), last?.reactions, pinned, client.muted(CHAT), unread, draft];
  };
  const expected = [["Message withdrawn", "typo", "yes?"], { "+1": 1 }, true, true, 0, "half a"];
  const { settings, scheduled } = first;
  const made = [
    first.channel(CHAT).recallMessage(1),
    first.channel(CHAT).updateMessage(2, { text: "typo" }),
    first.channel(CHAT).sendReaction(3, "+1"),
    settings.pin(CHAT, true),
    settings.mute(CHAT, true),
  ];
  for (const change of [...made, scheduled.add(CHAT, 9_000_000, text("later"))]) change.catch(ignore);
  first.receipts.read(CHAT);
  settings.draft(CHAT, "half a");
  assert.deepEqual(look(first), expected);
  await first.close();

  const second = await entered(server, store);
  assert.deepEqual([look(second), second.scheduled.messages.length], [expected, 1]);
  assert.deepEqual(await second.searchOffline("wrong"), []);

  await server.heal(second);
  assert.deepEqual(look(second), expected);
  assert.deepEqual([second.changes.list(), await store.list("outbox/"), server.got("schedule").length], [[], [], 1]);
  assert.deepEqual(look(await entered(server)), expected);
});

test("a refused change is rolled back, and its refusal goes to who awaits it or else stays in the list", async () => {
  const server = serverWith("old");
  server.responses.set("edit", { error: { code: 3027, name: "TooLate" } });
  const store = new MemoryStore();
  const first = await entered(server, store);

  const refusal = assert.rejects(first.channel(CHAT).updateMessage(1, { text: "new" }), { name: "TooLate" });
  assert.deepEqual(shown(first), ["new"]);
  await server.run();
  await refusal;
  assert.deepEqual([shown(first), first.changes.list()], [["old"], []]);

  server.cut();
  first.channel(CHAT).updateMessage(1, { text: "newer" }).catch(ignore);
  await first.close();
  await server.heal();
  const second = await entered(server, store);
  assert.deepEqual(
    [shown(second), second.changes.list(CHAT).map(({ failureName }) => failureName)],
    [["old"], ["TooLate"]],
  );
});

test("edits that the server keeps deferring hold up neither a recall nor other changes, and go out later", async () => {
  const server = serverWith("one", "two");
  server.responses.set("edit", { error: { code: 3061, name: "CallbackUnavailable", retryAfterMs: 500 } });
  const client = await entered(server, new MemoryStore());

  const made = [
    client.channel(CHAT).updateMessage(1, { text: "a" }),
    client.channel(CHAT).updateMessage(2, { text: "b" }),
    client.channel(CHAT).updateMessage(2, { text: "c" }),
  ];
  made.push(client.channel(CHAT).recallMessage(1), client.settings.mute(CHAT, true));
  await server.run(15_000);
  assert.deepEqual(
    [server.got("withdraw").length, server.got("conversationSet").length, client.changes.list().length],
    [1, 1, 2],
  );

  server.responses.delete("edit");
  server.heard.length = 0;
  await server.run(15_000);
  assert.deepEqual(
    [server.got("edit").map(({ content }) => content.text.text), shown(client)],
    [
      ["b", "c"],
      ["Message withdrawn", "c"],
    ],
  );
  await Promise.all(made);
});

test("what waits can be taken back, and what the server may have says so", async () => {
  const server = serverWith("hello");
  server.responses.set("send", undefined);
  const client = await entered(server, new MemoryStore());
  const tried = await client.channel(CHAT).queueMessage({ text: "perhaps sent" });
  await server.run();
  server.cut();

  const { cmid } = await client.channel(CHAT).queueMessage({ text: "angry words" });
  void client.channel(CHAT).recallMessage(1);
  client.receipts.read(CHAT);
  void client.scheduled.add(CHAT, 1, text("overdue"), {}, "a2V5");
  void client.scheduled.cancel("a2V5");
  assert.deepEqual(
    [client.channel(CHAT).discardMessage(cmid), client.channel(CHAT).discardMessage(tried.cmid)],
    [true, false],
  );
  for (const { id, kind } of client.changes.list()) assert.ok(kind === "cancelScheduled" || client.changes.discard(id));
  assert.deepEqual([shown(client), client.unread(), client.scheduled.messages], [["hello"], 1, []]);

  await server.heal(client);
  assert.deepEqual(
    ["send", "withdraw", "read", "schedule"].map((name) => server.got(name).length),
    [1, 0, 0, 0],
  );
});

test("a change keeps its key and the time of its message over a cut, and does not show on the message that has its number after a restore", async () => {
  const server = serverWith("mine");
  const at = String(server.messages[0]?.at);
  server.responses.set("withdraw", undefined);
  const client = await entered(server);
  client.channel(CHAT).recallMessage(1).catch(ignore);
  await server.run();

  server.cut();
  server.messages.length = 0;
  server.say("another");
  server.wasRestored = true;
  await server.heal(client);

  const [first, second] = server.heard.filter((frame) => "withdraw" in frame);
  assert.deepEqual([first?.asOf, second?.asOf, second?.key, shown(client)], [at, at, first?.key, ["another"]]);
});

test("after a restore, a change of a message whose time is unknown fails and a setting goes on", async () => {
  const server = serverWith("mine");
  const client = await entered(server);
  server.cut();
  const refusal = assert.rejects(client.channel(CHAT).recallMessage(2), { name: "HistoryReset" });
  void client.settings.pin(CHAT, true);

  server.wasRestored = true;
  await server.heal(client);
  await refusal;
  assert.deepEqual([server.got("withdraw"), client.conversation(CHAT).pinned], [[], true]);
});

test("a conversation that was hidden offline stays listed if something has come meanwhile", async () => {
  const server = serverWith("one");
  const client = await entered(server);
  server.cut();
  void client.settings.hide(CHAT);
  assert.equal(client.list().length, 0);

  server.say("two");
  await server.heal(client);
  assert.deepEqual([client.list().length, server.got("conversationHide")], [1, []]);
});

test("a conversation that was hidden offline stays listed if a restored server has a new message under a known number", async () => {
  const server = serverWith("kept", "lost", "lost too");
  const client = await entered(server);
  server.cut();
  void client.settings.hide(CHAT);

  server.messages.length = 1;
  server.say("never seen");
  server.wasRestored = true;
  await server.heal(client);
  assert.deepEqual([client.list().length, server.got("conversationHide")], [1, []]);
});

test("a hiding names the time of the last message, so that it spares one that crosses it", async () => {
  const server = serverWith("one");
  const client = await entered(server);
  const { at } = client.conversation(CHAT);
  void client.settings.hide(CHAT);
  await server.run();

  const hiding = server.heard.find((frame) => "conversationHide" in frame);
  assert.equal(hiding?.asOf, String(at));
});

/** The messages and changes that the server has got, in order. */
function writesOf({ heard }: Server): string[] {
  const names = ["threadFollow", "conversationHide", "conversationSet", "withdraw", "read"];
  return heard.flatMap((frame) => frame.send?.content.text.text ?? names.filter((name) => name in frame));
}

test("hiding and unfollowing keep their place among the waiting messages, also after a restart", async () => {
  const server = serverWith("root");
  const store = new MemoryStore();
  const first = await entered(server, store);
  server.cut();

  for (const reply of ["one", "I am out"]) void first.queueContent(CHAT, text(reply), { thread: 1 });
  first.threads.follow(CHAT, 1, false).catch(ignore);
  void first.channel(CHAT).queueMessage({ text: "bye" });
  first.settings.hide(CHAT).catch(ignore);
  void first.queueContent(CHAT, text("back"), { thread: 1 });
  await first.close();

  await server.heal(await entered(server, store));
  assert.deepEqual(
    writesOf(server).filter((one) => one !== "bye"),
    ["one", "I am out", "threadFollow", "conversationHide", "back"],
  );
});

test("a hiding behind own messages does not hide another's message before them", async () => {
  const server = serverWith("one");
  const client = await entered(server);
  server.cut();
  await client.channel(CHAT).queueMessage({ text: "bye" });
  void client.settings.hide(CHAT);

  server.say("wait");
  await server.heal(client);
  assert.deepEqual(writesOf(server), ["bye", "conversationSet"]);
});

test("a message that is stuck holds up a hiding and its pin, but no recall, mute or read mark", async () => {
  const server = serverWith("one");
  server.responses.set("send", { error: { code: 3061, name: "CallbackUnavailable", retryAfterMs: 500 } });
  const client = await entered(server);
  const { cmid } = await client.channel(CHAT).queueMessage({ text: "stuck" });
  const made = [
    client.settings.hide(CHAT),
    client.settings.pin(CHAT, true),
    client.channel(CHAT).recallMessage(1),
    client.settings.mute(CHAT, true),
  ];
  client.receipts.read(CHAT);
  await server.run();
  assert.deepEqual(
    client.changes.list().map(({ kind }) => kind),
    ["unlist", "settings"],
  );

  server.heard.length = 0;
  client.channel(CHAT).discardMessage(cmid);
  await server.run();
  assert.deepEqual(writesOf(server).slice(-2), ["conversationHide", "conversationSet"]);
  await Promise.all(made);
});

test("a hiding that the server keeps deferring lets later messages pass", async () => {
  const server = serverWith("one");
  server.responses.set("conversationHide", { error: { code: 3061, name: "CallbackUnavailable", retryAfterMs: 500 } });
  const client = await entered(server);
  void client.settings.hide(CHAT);
  await client.channel(CHAT).queueMessage({ text: "later" });
  await server.run(9_000);
  assert.equal(server.got("send").length, 1);
});

test("a long draft stays whole on its device until another one changes it, and the server gets its beginning", async () => {
  const server = serverWith("one");
  const store = new MemoryStore();
  const first = await entered(server, store);
  const draft = `a${"😀".repeat(2_000)}`;
  first.settings.draft(CHAT, draft);
  await server.run();
  await first.close();

  const second = await entered(server, store);
  assert.deepEqual([server.state?.draft, second.conversation(CHAT).draft], [`a${"😀".repeat(1_023)}`, draft]);

  server.cut();
  server.state = { draft: "elsewhere" };
  await server.heal(second);
  assert.equal(second.conversation(CHAT).draft, "elsewhere");
});

test("the outcome of an untried change is unknown at the end only if a store keeps it for the next run", async () => {
  for (const store of [new MemoryStore(), undefined]) {
    const server = serverWith("one");
    const client = await entered(server, store);
    server.cut();
    const refusal = assert.rejects(client.channel(CHAT).recallMessage(1), {
      name: "Ended",
      isOutcomeUnknown: store !== undefined,
    });
    await client.close();
    await refusal;

    await server.heal(await entered(server, store));
    assert.equal(server.got("withdraw").length, store === undefined ? 0 : 1);
  }
});

test("a waiting file is uploaded again only if the server has lost it", async () => {
  for (const store of [new MemoryStore(), undefined]) {
    const server = serverWith("hello");
    const files = new Set<string>();
    let uploads = 0;
    const transport = async ({ method, url }: HttpRequest) => {
      if (method === "POST") {
        uploads += 1;
        files.add(`f${uploads}`);
      }
      const id = method === "POST" ? `f${uploads}` : (url.split("/").at(-1) ?? "");
      return {
        status: files.has(id) ? 200 : 404,
        header: (name: string) => (name === "location" ? id : "5"),
        text: JSON.stringify({ content: { file: { file: { id } } } }),
      };
    };
    Object.assign(server.host, { transport });
    server.responses.set("send", undefined);
    const client = await entered(server, store);
    await client.channel(CHAT).queueMessage({ files: [{ blob: new Blob(["bytes"]), name: "a.txt" }] });
    await server.run();
    server.cut();
    await server.heal(client);

    server.cut();
    files.clear();
    if (store !== undefined) await client.close();
    await server.heal(store === undefined ? client : await entered(server, store));
    assert.deepEqual(
      server.got("send").map(({ content }) => content.file.file.id),
      ["f1", "f1", "f2"],
    );
  }
});

test("a message says what its writer had seen, and reads no more than the server says", async () => {
  const server = serverWith("see you there");
  server.state = { read: 1 };
  const client = await entered(server);
  server.cut();
  await client.channel(CHAT).queueMessage({ text: "on my way" });
  server.say("do not come");
  server.state = { read: 1, unread: 1 };

  await server.heal(client);
  assert.deepEqual([server.got("send")[0]?.seen, client.unread(), client.conversation(CHAT).read], ["1", 1, 1]);
});

test("tabs show each other's changes, take them back, and send each once and in order", async () => {
  const server = serverWith("zero");
  const stores = new TabStores();
  const tabs = [await entered(server, stores.forTab()), await entered(server, stores.forTab())] as const;
  server.cut();

  void tabs[0].channel(CHAT).updateMessage(1, { text: "one" });
  const { cmid } = await tabs[0].channel(CHAT).queueMessage({ text: "angry words" });
  await server.run();
  assert.deepEqual([shown(tabs[1]), tabs[1].channel(CHAT).discardMessage(cmid)], [["one"], true]);
  void tabs[1].channel(CHAT).updateMessage(1, { text: "two" });
  await server.run();

  await server.heal(...tabs);
  assert.deepEqual(
    server.got("edit").map(({ content }) => content.text.text),
    ["one", "two"],
  );
  assert.deepEqual(
    [server.got("send"), tabs.map(shown), await stores.values.list("outbox/")],
    [[], [["two"], ["two"]], []],
  );
});

test("a tab shows another tab's message once, also if the push overtakes the news of the store", async () => {
  const server = serverWith("one");
  const stores = new TabStores();
  const [writing, reading] = [stores.forTab(), stores.forTab()];
  let tellLate = (): void => {};
  reading.watchOthers = (listener) => {
    tellLate = () => listener("outboxChanged");
    return () => {};
  };
  const [writer, reader] = [await entered(server, writing), await entered(server, reading)];

  await writer.channel(CHAT).queueMessage({ text: "two" });
  // The writer's store is slow, so the sent message is still in the outbox.
  writing.commit = () => new Promise(() => {});
  await server.run();
  tellLate();
  await server.run();
  assert.deepEqual([shown(reader), reader.conversation(CHAT).unsent()], [["one", "two"], []]);
});

test("of two tabs, one uploads a queued file", async () => {
  const server = serverWith("hello");
  const methods: string[] = [];
  const transport = async ({ method }: HttpRequest) => {
    methods.push(method);
    return {
      status: 200,
      header: (name: string) => (name === "location" ? "/f1" : "5"),
      text: '{"content":{"file":{"file":{"id":"f1"}}}}',
    };
  };
  Object.assign(server.host, { transport });
  const stores = new TabStores();
  const tabs = [await entered(server, stores.forTab()), await entered(server, stores.forTab())] as const;

  server.cut();
  await tabs[0].channel(CHAT).queueMessage({ files: [{ blob: new Blob(["bytes"]), name: "a.txt" }] });
  await server.run();
  await server.heal(...tabs);
  assert.deepEqual([methods.filter((method) => method !== "GET"), server.got("send").length], [["POST", "PATCH"], 1]);
});

test("a store of 0.3.0 opens whole, sends what it had left unsent, and loses the options of removed messages", async () => {
  const server = serverWith("one", "two");
  const gone = {
    seq: 2,
    at: 5,
    sender: "bob",
    cmid: "",
    gone: "GONE_HOW_RECALLED",
    options: { data: "door code" },
    revision: 1,
    reactions: {},
    ownReactions: [],
  };
  const row = {
    head: 2,
    first: 1,
    read: 2,
    hasUnsentRead: true,
    draft: "half a",
    drafting: true,
    listed: true,
    pinned: true,
    title: "Bob",
    last: gone,
  };
  const rows = {
    "cache/account": {
      format: 1,
      position: { userSeq: 1, heads: "h" },
      roster: { friends: [], incoming: [], outgoing: [], blocked: [] },
      scheduled: [],
    },
    "cache/conversations/0": [
      [CHAT, row],
      ["c:ada:cy", { head: 0, listed: true, draft: "hello" }],
    ],
    [`cache/history/coverage/${CHAT}`]: { ranges: [{ low: 2, high: 2 }], revision: 1 },
    [`cache/history/messages/${CHAT}/0`]: [gone],
    "outbox/messages/a2V5": {
      conversation: CHAT,
      order: server.host.now(),
      outgoing: { cmid: "a2V5", content: text("unsent"), options: {}, at: 6 },
    },
  };
  const store = new MemoryStore();
  await store.commit(new Map(Object.entries(rows).map(([key, value]) => [key, JSON.stringify(value)])));

  server.isReachable = false;
  const client = await server.open({ store });
  const { title, pinned, draft, outgoing } = client.conversation(CHAT);
  assert.deepEqual([title, pinned, draft, outgoing.length], ["Bob", true, "half a", 1]);
  assert.deepEqual([client.list().map(({ id }) => id), client.directChannel("cy").state.draft], [[CHAT], "hello"]);
  assert.doesNotMatch(JSON.stringify(await store.list("")), /door code/);
  assert.equal(outgoing[0]?.isTried, true, "that version did not note its attempts");

  await server.heal(client);
  assert.deepEqual(
    [server.got("read")[0]?.seq, server.got("conversationSet")[0]?.draft, server.got("send").length],
    ["2", "half a", 1],
  );
});

test("a draft from before its conversation began gives way to that of another device", async () => {
  for (const draft of ["newer", ""]) {
    const server = new Server();
    server.state = undefined;
    const store = new MemoryStore();
    const first = await server.open({ store });
    first.settings.draft(CHAT, "early");
    await server.run();
    await first.close();

    server.state = { draft };
    server.say("hello");
    const next = await entered(server, store);
    const expected = draft || "early";
    assert.deepEqual(
      [server.state.draft, next.conversation(CHAT).draft, next.changes.list()],
      [expected, expected, []],
    );
  }
});
