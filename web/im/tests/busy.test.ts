// Tests of the client with many messages and many conversations, against a server that has rate limits.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Client } from "../src/client";
import type { Body } from "../src/wire";
import { FakeHost } from "./fake";

const LIMITS = { framesPerSecond: 20, framesBurst: 60, sendsPerSecond: 5, sendsBurst: 20 };
const STEP_MS = 50;

const range = (count: number): number[] => Array.from({ length: count }, (_, n) => n);

/** Answers a client's requests in steps of time, and refuses those beyond the rate limits. */
class Server {
  readonly host = new FakeHost();
  readonly client = new Client({ host: this.host, url: "ws://x", user: "ada", tokens: async () => ({ token: "t", device: "d" }) });
  readonly stored: string[] = [];
  readonly delivered = new Set<string>();
  readonly read = new Set<string>();
  rateLimited = 0;
  /** Errors for the next attempts to send a text. */
  readonly errors = new Map<string, Body[]>();
  private answered = 0;
  private frames = LIMITS.framesBurst;
  private sends = LIMITS.sendsBurst;

  /** Each of the account's conversations has one unread message. */
  constructor(private readonly conversations = 0) {}

  async connect(): Promise<void> {
    this.client.start();
    await this.host.pass(0);
    this.host.socketNow.enter(false, { limits: LIMITS });
    this.answered = 1;
    while (!this.client.ready) await this.run(STEP_MS);
  }

  async run(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += STEP_MS) {
      const socket = this.host.socketNow;
      const frames = socket.heard.slice(this.answered);
      this.answered += frames.length;
      for (const frame of frames) socket.tell({ rid: frame.rid, ...this.answer(frame) });

      await this.host.pass(STEP_MS);
      this.frames = Math.min(LIMITS.framesBurst, this.frames + (LIMITS.framesPerSecond * STEP_MS) / 1_000);
      this.sends = Math.min(LIMITS.sendsBurst, this.sends + (LIMITS.sendsPerSecond * STEP_MS) / 1_000);
    }
  }

  private answer({ send, sync, conversationList, delivered, deliveredMany, read, conversationGet }: Record<string, any>): Body {
    if (this.frames < 1 || (send !== undefined && this.sends < 1)) {
      this.rateLimited += 1;
      return { error: { name: "RateLimited", retryAfterMs: 200 } };
    }
    this.frames -= 1;

    if (send !== undefined) return this.store(send.content.text.text);
    if (sync !== undefined) return { synced: { reset: sync.fromNow === true, heads: "now" } };
    if (conversationList !== undefined) return this.list(Number(conversationList.after ?? 0));
    if (conversationGet !== undefined) return { conversation: { id: conversationGet.conversation, head: "1", listed: true } };
    if (delivered !== undefined) this.delivered.add(delivered.conversation);
    for (const { conversation } of deliveredMany?.conversations ?? []) this.delivered.add(conversation);
    if (read !== undefined) this.read.add(read.conversation);
    return { done: {} };
  }

  private store(words: string): Body {
    this.sends -= 1;
    const error = this.errors.get(words)?.shift();
    return error === undefined ? { sent: { seq: String(this.stored.push(words) + 1), at: "5" } } : { error };
  }

  private list(from: number): Body {
    const page = range(Math.min(100, this.conversations - from));
    const conversations = page.map((n) => ({ id: `c:ada:peer${from + n}`, head: "1", unread: "1", listed: true }));
    return { conversations: { conversations, next: from + page.length < this.conversations ? String(from + page.length) : "" } };
  }
}

test("messages that were written offline are stored in order, and none is refused for its rate", async () => {
  const server = new Server();
  for (const n of range(60)) void server.client.channel("c:ada:bob").sendMessage({ text: String(n) });
  await server.connect();
  await server.run(10_000);
  assert.deepEqual(server.stored, range(60).map(String));
  assert.equal(server.rateLimited, 0);
});

test("a message that is repeated holds up its own conversation only, and one that is refused for good holds up nothing", async () => {
  const server = new Server();
  server.errors.set("first", [{ retryAfterMs: 1_000 }, { unknown: true }]);
  server.errors.set("refused", [{ message: "no ads" }]);
  await server.connect();
  for (const words of ["first", "refused", "last"]) void server.client.channel("c:ada:bob").queueMessage({ text: words });
  void server.client.channel("g:team").sendMessage({ text: "elsewhere" });
  await server.run(3_000);
  assert.deepEqual(server.stored, ["elsewhere", "first", "last"]);
});

test("after a first sync of many conversations a message leaves at once, and every receipt follows", async () => {
  const server = new Server(700);
  await server.connect();
  await server.run(5_000);
  void server.client.channel("c:ada:peer0").sendMessage({ text: "on it" });
  await server.run(STEP_MS);
  assert.deepEqual(server.stored, ["on it"]);

  await server.run(40_000);
  assert.deepEqual([server.delivered.size, server.rateLimited], [700, 0]);
});

test("reading many conversations at once loses no receipt", async () => {
  const server = new Server(700);
  await server.connect();
  for (const { id } of server.client.list()) server.client.receipts.read(id);
  await server.run(40_000);
  assert.equal(server.read.size, 700);
});

test("the list and the unread total are complete with as many conversations as an account can have", async () => {
  const server = new Server(10_000);
  await server.connect();
  assert.deepEqual([server.client.list().length, server.client.unread()], [10_000, 10_000]);
});

test("an unread message that is recalled or trimmed stops counting", async () => {
  const server = new Server(3);
  await server.connect();
  const socket = server.host.socketNow;
  socket.tell({ messageChanged: { conversation: "c:ada:peer0", message: { seq: "1", revision: "1", gone: { how: "GONE_HOW_RECALLED" } } } });
  socket.tell({ trimmed: { conversation: "c:ada:peer1", first: "2" } });
  await server.run(200);
  assert.equal(server.client.unread(), 1);
});
