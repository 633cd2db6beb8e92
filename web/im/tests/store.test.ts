// Tests of the stores, and of what the client keeps in one. The conformance scenarios kill it against a real server.

import assert from "node:assert/strict";
import { mkdir, mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import searchVectors from "../../../tests/conformance/search-vectors.json";
import { Client } from "../src/client";
import { FolderStore } from "../src/node";
import { words } from "../src/state/log";
import { MemoryStore, type Store } from "../src/store/store";
import type { Content } from "../src/wire";
import { FakeHost, type FakeSocket } from "./fake";
import { showEnd } from "./windows";

const CHAT = "c:ada:bob";
const DAY_MS = 86_400_000;

const text = (said: string) => ({ text: { text: said } });
const says = (seq: number, more = {}) => ({
  seq: String(seq),
  at: "1000000",
  sender: "bob",
  content: text(`secret ${seq}`),
  ...more,
});
const sentTexts = (socket: FakeSocket): string[] => socket.got("send").map(({ send }) => send.content.text.text);
/** Lets everything happen that waits only for a store in memory. */
const idle = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const everything = async (store: Store): Promise<string> => JSON.stringify(await store.list(""));

/** One store for several tabs, which get their claims in turn. */
class SharedStore extends MemoryStore {
  private claims: (() => void)[] = [];

  forTab(): Store {
    let own: (() => void) | undefined;
    const claim = (granted: () => void): void => {
      own = granted;
      if (this.claims.push(granted) === 1) granted();
    };
    const close = async (): Promise<void> => {
      const wasFirst = this.claims[0] === own;
      this.claims = this.claims.filter((other) => other !== own);
      if (wasFirst) this.claims[0]?.();
    };
    return Object.assign(Object.create(this), { claim, close });
  }
}

async function open(store: Store, host = new FakeHost()) {
  const client = new Client({
    host,
    url: "ws://x",
    user: "ada",
    tokens: async () => ({ token: "t", device: "d" }),
    store,
  });
  client.start();
  await client.restored;
  await idle();
  await host.pass(0);
  return { host, client, socket: host.socketNow };
}

/** A client that has synced an empty account, and was then pushed these messages. */
async function pushed(store: Store, messages: ReturnType<typeof says>[]) {
  const opened = await open(store);
  opened.socket.enter();
  opened.socket.answer("sync", { synced: { userSeq: "4", heads: "h1" } });
  await idle();

  for (const message of messages) opened.socket.tell({ message: { conversation: CHAT, message } });
  await idle();
  return opened;
}

async function temporaryFolder(context: TestContext): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), "stoa-store-"));
  context.after(() => rm(folder, { recursive: true }));
  return folder;
}

test("a message is neither shown nor sent before it is stored", async () => {
  const store = new MemoryStore();
  const { client, socket } = await pushed(store, []);
  const commit = store.commit.bind(store);
  let finish = () => {};
  store.commit = (changes) =>
    new Promise((done) => {
      finish = () => done(commit(changes));
    });

  const queued = client.channel(CHAT).queueMessage({ text: "hi" });
  await idle();
  assert.deepEqual([client.conversation(CHAT).outgoing.length, socket.got("send").length], [0, 0]);

  finish();
  await queued;
  assert.deepEqual([client.conversation(CHAT).outgoing.length, socket.got("send").length], [1, 1]);
});

test("after a failed commit the client goes on, and stores no position beyond what it has lost", async () => {
  const store = new MemoryStore();
  const { client, socket, host } = await pushed(store, []);
  const commit = store.commit.bind(store);
  store.commit = () => Promise.reject(new Error("the disk is full"));
  await client.channel(CHAT).queueMessage({ text: "hi" });
  assert.equal(client.storeFailure?.message, "the disk is full");
  assert.equal(socket.got("send").length, 1);

  store.commit = commit;
  socket.tell({ changed: {} });
  await host.pass(1_000);
  socket.answer("sync", { synced: { userSeq: "9", heads: "h2" } });
  await idle();

  const next = await open(store);
  next.socket.enter();
  assert.equal(next.socket.last("sync").sync.heads, "h1");
});

test("recall, trimming and expiry erase the text of a conversation that is not open", async () => {
  const store = new MemoryStore();
  const { socket, host } = await pushed(store, [says(1), says(2), says(3), says(4, { options: { ttlMs: "5000" } })]);
  const stored = async () => [...new Set((await everything(store)).match(/secret \d/g))].sort();
  assert.equal((await stored()).length, 4);

  socket.tell({ trimmed: { conversation: CHAT, first: "2" } });
  socket.tell({
    messageChanged: { conversation: CHAT, message: { seq: "2", revision: "1", gone: { how: "GONE_HOW_RECALLED" } } },
  });
  await host.pass(5_000);
  await idle();
  assert.deepEqual(await stored(), ["secret 3"]);
});

test("stored history has no hidden gap: what lies between two ranges is pulled", async () => {
  const store = new MemoryStore();
  await (await pushed(store, [says(1), says(2), says(5)])).client.close();

  const { client, socket } = await open(store);
  void showEnd(client, CHAT);
  await idle();
  assert.deepEqual(client.conversation(CHAT).timeline().map(words), ["secret 5"]);

  socket.enter();
  assert.equal(socket.last("pull").pull.from, "4");
});

test("search passes the vectors that the server passes", async () => {
  const { texts, contents } = searchVectors as unknown as {
    texts: [string, string, boolean][];
    contents: [string, Content, boolean][];
  };
  const rows = texts.map(([words, said, isFound]): [string, Content, boolean] => [words, text(said), isFound]);

  for (const [words, content, isFound] of [...rows, ...contents]) {
    const { client } = await pushed(new MemoryStore(), [says(1, { content })]);
    assert.equal((await client.searchOffline(words)).length, Number(isFound), `${words} in ${JSON.stringify(content)}`);
  }
});

test("a cache that cannot be read is dropped, and the outbox stays", async () => {
  const store = new MemoryStore();
  const first = await pushed(store, [says(1)]);
  await first.client.channel(CHAT).queueMessage({ text: "unsent" });
  await first.client.close();
  await store.commit(new Map([["cache/conversations/0", "{"]]));

  const { client, socket } = await open(store);
  socket.enter();
  assert.equal(client.storeFailure, undefined);
  assert.equal(socket.last("sync").sync.fromNow, true);
  assert.equal(socket.last("send").send.content.text.text, "unsent");
  assert.deepEqual(await store.list("cache/history/"), []);
});

test("a message that has waited for a week is sent only when the user asks", async () => {
  const store = new MemoryStore();
  const first = await open(store);
  const { cmid } = await first.client.channel(CHAT).queueMessage({ text: "old" });
  await first.client.close();

  const host = new FakeHost();
  await host.pass(7 * DAY_MS);
  const { client, socket } = await open(store, host);
  socket.enter();
  await idle();
  assert.deepEqual([client.conversation(CHAT).outgoing[0]?.failureName, socket.got("send").length], ["TooOld", 0]);

  void client.channel(CHAT).retryMessage(cmid);
  assert.equal(socket.last("send").send.cmid, cmid);
});

test("a send that an outage has held up for a week is not repeated", async () => {
  const { client, host } = await pushed(new MemoryStore(), []);
  await client.channel(CHAT).queueMessage({ text: "perhaps stored" });
  await client.suspend();
  await host.pass(7 * DAY_MS);

  client.resume();
  await host.pass(0);
  host.socketNow.enter();
  await idle();
  assert.deepEqual(
    [client.conversation(CHAT).outgoing[0]?.failureName, host.socketNow.got("send").length],
    ["TooOld", 0],
  );
});

test("after a reset, stored replies to a message of unknown time fail until the user resends them, and other messages do not wait", async () => {
  const store = new MemoryStore();
  const first = await pushed(store, [says(1)]);
  first.socket.drop();
  const { cmid } = await first.client.queueContent(CHAT, text("in a thread"), { thread: "9" });
  await first.client.queueContent(CHAT, text("quoting"), { replyTo: "9" });
  await first.client.channel("g:team").queueMessage({ text: "plain" });
  await first.client.close();

  const second = await open(store);
  second.socket.enter();
  assert.deepEqual(sentTexts(second.socket), ["plain"]);
  second.socket.answer("sync", { synced: { reset: true, userSeq: "2", heads: "h0" } });
  await idle();
  assert.deepEqual(sentTexts(second.socket), ["plain"]);
  await second.client.close();

  const { client, socket } = await open(store);
  socket.enter();
  socket.answer("sync", { synced: { reset: true, userSeq: "2", heads: "h0" } });
  await idle();
  assert.deepEqual(
    client.conversation(CHAT).outgoing.map(({ failureName }) => failureName),
    ["HistoryReset", "HistoryReset"],
  );
  void client.channel(CHAT).retryMessage(cmid);
  assert.deepEqual(sentTexts(socket), ["plain", "in a thread"]);
});

for (const [session, resumed, reset, atOnce, afterSync] of [
  ["a resumed session repeats it at once", true, false, ["yes"], ["yes"]],
  ["a new session repeats it after the sync", false, false, [], ["yes"]],
  ["a reset keeps it from being repeated", false, true, [], []],
] as const) {
  test(`when a reply to a message of unknown time has no response, ${session}`, async () => {
    const { client, socket, host } = await pushed(new MemoryStore(), [says(1)]);
    const reply = await client.queueContent(CHAT, text("yes"), { replyTo: "9" });
    assert.deepEqual(sentTexts(socket), ["yes"]);
    socket.drop();
    await host.pass(1_000);

    host.socketNow.enter(resumed);
    assert.deepEqual(sentTexts(host.socketNow), atOnce);
    if (!resumed) host.socketNow.answer("sync", { synced: { reset, userSeq: "4", heads: "h1" } });
    await idle();
    assert.deepEqual([sentTexts(host.socketNow), reply.failureName], [afterSync, reset ? "HistoryReset" : undefined]);
  });
}

test("a client's very first sync fails no reply", async () => {
  const { client, socket } = await open(new MemoryStore());
  await client.queueContent(CHAT, text("yes"), { thread: "1" });
  socket.enter();
  socket.answer("sync", { synced: { reset: true, userSeq: "4", heads: "h1" } });
  await idle();
  assert.deepEqual(sentTexts(socket), ["yes"]);
});

test("a stored message that fits no frame fails, and the next one is sent", async () => {
  const store = new MemoryStore();
  const first = await open(store);
  // Few enough characters, but too many bytes.
  await first.client.channel(CHAT).queueMessage({ text: "語".repeat(400) });
  await first.client.channel(CHAT).queueMessage({ text: "next" });
  await first.client.close();

  const { client, socket } = await open(store);
  socket.enter(false, { limits: { frameBytes: 1_000 } });
  await idle();
  const [large] = client.conversation(CHAT).outgoing;
  assert.deepEqual([large?.failureName, large?.failureCode], ["RequestTooLarge", 1011]);
  assert.deepEqual(sentTexts(socket), ["next"]);
});

test("a message that is queued before closing is stored, and one after it fails", async () => {
  const store = new MemoryStore();
  const client = new Client({ host: new FakeHost(), url: "ws://x", user: "ada", tokens: async () => undefined, store });
  void client.channel(CHAT).queueMessage({ text: "in time" });
  await client.close();

  assert.match(await everything(store), /in time/);
  assert.equal((await client.channel(CHAT).queueMessage({ text: "too late" })).failureName, "Ended");
});

test("a tab that takes the store over skips nothing that the other tab has synced", async () => {
  const shared = new SharedStore();
  const first = await pushed(shared.forTab(), [says(1)]);
  const second = await open(shared.forTab());

  first.socket.tell({ changed: {} });
  await first.host.pass(1_000);
  first.socket.answer("sync", {
    synced: { userSeq: "9", heads: "h2", conversations: [{ id: "g:new", head: "1", listed: true }] },
  });
  await first.client.close();
  await idle();

  second.socket.enter();
  assert.deepEqual(second.socket.last("sync").sync, { userSeq: "4", heads: "h1", limit: 100, peers: true });
  assert.match(await everything(shared), /h1/);
});

test("a tab that was replaced writes no more of the cache", async () => {
  const store = new MemoryStore();
  const { client, socket } = await pushed(store, [says(1)]);
  socket.drop(4409);
  await idle();

  const before = await store.list("cache/");
  client.settings.draft(CHAT, "too late");
  await idle();
  assert.deepEqual(await store.list("cache/"), before);
});

test("what a closed tab has left unsent goes before what another tab writes next", async () => {
  const shared = new SharedStore();
  const staying = await open(shared.forTab());
  const closing = await open(shared.forTab());
  await closing.client.channel(CHAT).queueMessage({ text: "first" });
  await closing.client.close();

  await staying.host.pass(1);
  await staying.client.channel(CHAT).queueMessage({ text: "second" });
  staying.socket.enter();
  assert.deepEqual(sentTexts(staying.socket), ["first"]);
});

test("a folder keeps text and bytes by their keys, for one client at a time", async (context) => {
  const folder = await temporaryFolder(context);
  const store = new FolderStore(folder, "..");
  await store.commit(
    new Map<string, string | Blob>([
      ["a/c:Zoe|x/1", "upper"],
      ["a/c:zoe|x/1", "lower"],
      ["b", new Blob(["bytes"])],
    ]),
  );
  await store.commit(new Map([["a/c:zoe|x/1", undefined]]));
  await assert.rejects(new FolderStore(folder, "..").get("b"), /is open in process/);
  await store.close();

  const again = new FolderStore(folder, "..");
  assert.deepEqual(await again.list("a/"), [["a/c:Zoe|x/1", "upper"]]);
  assert.equal(await ((await again.get("b")) as Blob).text(), "bytes");
  await again.erase();
  assert.deepEqual(await readdir(folder), []);
});

test("a folder takes the key of a conversation between the longest ids", async (context) => {
  const store = new FolderStore(await temporaryFolder(context), "ada");
  const key = `cache/history/messages/c:${"A".repeat(64)}:${"|Z".repeat(32)}/1000000`;
  await store.commit(new Map([[key, "hello"]]));
  assert.deepEqual(await store.list("cache/history/messages/c:A"), [[key, "hello"]]);
  assert.deepEqual(await store.list("cache/history/messages/c:a"), []);
});

test("a folder finishes a commit that a kill has interrupted, or has none of it", async (context) => {
  for (const [left, expected] of [
    [
      "staged",
      [
        ["a", "old"],
        ["b", "old"],
      ],
    ],
    ["committed", [["a", "new"]]],
  ] as const) {
    const folder = await temporaryFolder(context);
    const store = new FolderStore(folder, "ada");
    await store.commit(
      new Map([
        ["a", "old"],
        ["b", "old"],
      ]),
    );
    await store.close();

    const [account = ""] = await readdir(folder);
    await mkdir(join(folder, account, left));
    await writeFile(join(folder, account, left, "a.0.text"), "new");
    await writeFile(join(folder, account, left, "b.0.removed"), "");
    assert.deepEqual((await store.list("")).sort(), expected);
  }
});
