// Tests of the typed methods: what they refuse, and how they deal with errors, bytes, pages, files and links.

import assert from "node:assert/strict";
import { test } from "node:test";
import type { HttpRequest, HttpResponse } from "../src/files/transport";
import {
  ChatError,
  type Client,
  connectUser,
  createClient,
  customBytes,
  customText,
  errorOf,
  MemoryStore,
} from "../src/index";
import { FILES, OUTBOX } from "../src/store/store";
import { CHAT, Server, TabStores } from "./server";

const HOUR_MS = 3_600_000;

function newServer(id?: string): Server {
  const server = new Server(id);
  return server;
}

/** Lets the server answer until a call has ended. */
async function served<Result>(server: Server, call: Promise<Result>): Promise<Result> {
  call.catch(() => {});
  await server.run();
  return call;
}

/** The uploads of a server. A file's id is its name, and one that ends in `.png` is an image. */
class FileServer {
  readonly files = new Map<string, string>();
  readonly uploads: string[] = [];
  /** The file whose upload gets no response. */
  stalls = "";

  constructor(server: Server) {
    Object.assign(server.host, { transport: (request: HttpRequest) => this.respond(request) });
  }

  private async respond({ method, url, headers, body, signal }: HttpRequest): Promise<HttpResponse> {
    const name = method === "POST" ? atob(headers["upload-metadata"]?.slice(9) ?? "") : (url.split("/").at(-1) ?? "");
    if (method === "PATCH" && name === this.stalls)
      await new Promise((_, fail) => signal.addEventListener("abort", fail));
    if (method === "POST") this.uploads.push(name);
    if (method === "POST" || method === "PATCH") this.files.set(name, (await body?.text()) ?? "");

    const stored = this.files.get(name);
    const content = { [name.endsWith(".png") ? "image" : "file"]: { file: { id: name } } };
    return {
      status: stored === undefined ? 404 : 200,
      header: (header) => (header === "location" ? `/v1/uploads/${name}` : String(stored?.length)),
      text: JSON.stringify({ id: name, content }),
    };
  }
}

test("wrong input neither compiles nor reaches the server", async () => {
  const server = newServer("g:club");
  const client = await server.open();
  const club = client.channel("club");
  const before = server.heard.length;

  const calls: (() => Promise<unknown>)[] = [
    // @ts-expect-error: a misspelt field.
    () => club.sendMessage({ txt: "hi" }),
    // @ts-expect-error: no body.
    () => club.sendMessage({ thread: 1 }),
    // @ts-expect-error: two bodies.
    () => club.sendMessage({ text: "hi", custom: { kind: "order" } }),
    // @ts-expect-error: files go with a text only.
    () => club.sendMessage({ files: [{ blob: new Blob([]), name: "a" }], location: { latitude: 1, longitude: 2 } }),
    // @ts-expect-error: a file without a name.
    () => club.sendMessage({ files: [new Blob([])] }),
    // @ts-expect-error: Stream's option, which must not ban for ever.
    () => club.banUser("bob", { timeout: 60 }),
    // @ts-expect-error: a time is no string.
    () => club.mute({ until: "tomorrow" }),
    // @ts-expect-error: nor null, which must not be a ban that has ended.
    () => club.banUser("bob", { until: null }),
    // @ts-expect-error: no user, which must not be the user "undefined".
    () => client.directChannel().sendMessage({ text: "hi" }),
    () => club.sendMessage({ custom: { kind: "order", data: new Map([["number", 42]]) } }),
    // @ts-expect-error: two ends.
    () => club.mute({ until: 1, durationMs: 1 }),
    // @ts-expect-error: a misspelt rule.
    () => club.updateRules({ slowMode: 5 }),
    // @ts-expect-error: a misspelt filter.
    () => club.queryMembers({ name: "bob" }),
    // @ts-expect-error: no such decision.
    () => club.reviewFlag("1", "delete"),
    // @ts-expect-error: a misspelt kind.
    () => client.createChannel({ name: "Club", kind: "comunity" }),
    // @ts-expect-error: no group.
    () => client.channel().join(),
    () => client.directChannel("bob").banUser("bob"),
  ];
  for (const call of calls) await assert.rejects(async () => call(), { name: "InvalidInput" }, String(call));
  assert.deepEqual(server.heard.slice(before), []);
});

test("a group's id is that of its conversation too, and a ban in a channel goes to its community", async () => {
  const server = newServer("g:general");
  server.state = { community: "club" };
  const client = await server.open();
  assert.equal(client.channel("general").state, client.conversation("g:general"));

  const now = server.host.now();
  await served(server, client.channel("general").banUser("bob", { durationMs: HOUR_MS }));
  await served(server, client.channel("g:general").banUser("cyd"));
  await served(server, client.channel("general").muteMember("dan", { until: new Date(5_000_000) }));
  assert.deepEqual(server.got("groupBan"), [
    { group: "club", user: "bob", until: String(now + HOUR_MS) },
    { group: "club", user: "cyd" },
  ]);
  assert.deepEqual(server.got("groupMute"), [{ group: "club", user: "dan", until: "5000000" }]);

  await served(server, client.channel("general").mute());
  assert.deepEqual(client.channel("general").muteStatus(), { muted: true, until: Number.POSITIVE_INFINITY });
});

test("the socket, REST, an upload and the outbox fail with one class of errors", async () => {
  const server = newServer("g:club");
  const refusal = { code: 3035, name: "SlowMode", message: "too early", remedy: "Wait.", waitMs: 7_000 };
  const problem = { code: 3035, name: "SlowMode", detail: "too early", action: "Wait.", retry: { after_ms: 7_000 } };
  const text = JSON.stringify(problem);
  Object.assign(server.host, {
    fetch: async () => ({ status: 400, text: async () => text }),
    transport: async () => ({ status: 400, text }),
  });
  for (const name of ["groupLeave", "send", "react"]) server.responses.set(name, { error: refusal });
  server.say("hello");
  const club = (await server.open()).channel("club");

  const calls = [
    club.leave(),
    club.flagMessage(1),
    club.sendReaction(1, "👍"),
    club.sendMessage({ text: "hi" }),
    club.sendMessage({ files: [{ blob: new Blob(["a"]), name: "a" }] }),
  ];
  const errors = await served(server, Promise.all(calls.map((call) => call.catch((error) => error))));
  for (const error of [...errors, ...club.state.outgoing.map(errorOf)]) {
    assert.ok(error instanceof ChatError);
    const { name, code, message, remedy, retryAfterMs } = error;
    assert.deepEqual([name, code, message, remedy, retryAfterMs], ["SlowMode", 3035, "too early", "Wait.", 7_000]);
  }

  await server.run(20_000);
  assert.equal(server.got("send").length, 1, "a message that came too early is not sent again");
  server.responses.clear();
  assert.equal((await served(server, club.retryMessage(club.state.outgoing[0]?.cmid ?? ""))).seq, 2);
});

test("connectUser rejects when the server cannot be reached, and stops trying", async () => {
  const { host } = newServer();
  const connecting = connectUser({ url: "https://x", user: "ada", token: "t", host });
  const refused = assert.rejects(connecting, { name: "Unreachable" });
  await host.pass(200_000);
  await refused;
  assert.equal(host.sockets.length, 3);
});

test("a token function that fails, or returns no token, is a ChatError of the method that needed it", async () => {
  const { host } = newServer();
  const tokens = [() => Promise.reject(new TypeError("fetch failed")), () => ({ token: "t" }) as unknown as string];
  for (const token of tokens) {
    const client = createClient({ url: "https://x", user: "ada", token, host });
    await assert.rejects(
      client.getDevices(),
      (error) => error instanceof ChatError && error.name === "TokenUnavailable",
    );
    await client.close();
  }
});

test("watchPresence rejects if the server refuses, or if there is no room for all", async () => {
  const server = newServer("g:club");
  const client = await server.open();
  server.responses.set("presenceSubscribe", { error: { code: 1010, name: "MalformedRequest" } });
  await assert.rejects(served(server, client.watchPresence(["a b"])), { name: "MalformedRequest" });

  server.responses.clear();
  await served(server, client.watchPresence(["bob"]));
  const crowd = Array.from({ length: 5_000 }, (_, index) => `user${index}`);
  await assert.rejects(served(server, client.watchPresence(crowd)), { name: "TooMuch" });
});

test("custom data goes as text unless it is bytes", async () => {
  const server = new Server();
  const client = await server.open();
  for (const data of ["abcd", { é: 1 }, Uint8Array.of(255, 0).buffer, Uint8Array.of(1, 255, 0).subarray(1)])
    await served(server, client.channel(CHAT).sendMessage({ custom: { kind: "k", data } }));
  for (const data of ["/wA=", "order_42"])
    await served(server, client.channel(CHAT).sendMessage({ content: { custom: { kind: "k", data } } }));

  const sent = server.got("send").map(({ content }) => content.custom);
  assert.deepEqual(
    sent.map(({ data, isText }) => `${isText ? "text" : "bytes"} ${data}`),
    ["text abcd", 'text {"é":1}', "bytes /wA=", "bytes /wA=", "bytes /wA=", "text order_42"],
  );
  assert.deepEqual([...customBytes(sent[2])], [255, 0]);
  assert.equal(customText(sent[2]), undefined);
  assert.deepEqual(sent.slice(0, 2).map(customText), ["abcd", '{"é":1}']);
});

test("a list has one page or all of them, and goes past empty ones", async () => {
  const server = newServer();
  const client = await server.open();
  const pages: Record<string, object> = {
    "": { next: "a" },
    a: { members: [{ user: "bob", role: "ROLE_ADMIN", mutedUntil: "18446744073709551615" }], next: "b" },
    b: { next: "c" },
    c: { members: [{ user: "cyd" }] },
  };
  Object.assign(client, { request: async (_: string, { after }: { after: string }) => pages[after] });

  const { items, next } = await client.channel("club").queryMembers();
  assert.deepEqual(items, [
    { user: "bob", role: "admin", mutedUntil: Number.POSITIVE_INFINITY, joinedAt: 0, nickname: "", custom: {} },
  ]);
  assert.equal((await client.channel("club").queryMembers({ after: next })).next, undefined);

  const users = [];
  for await (const { user } of client.channel("club").queryMembers()) users.push(user);
  assert.deepEqual(users, ["bob", "cyd"]);
});

test("a text with files is one message, which goes on after a restart and uploads again what was lost", async () => {
  const server = newServer();
  const fileServer = new FileServer(server);
  const store = new MemoryStore();
  const files = ["a.png", "b.txt", "c.txt"].map((name) => ({ blob: new Blob([`of ${name}`]), name }));

  fileServer.stalls = "c.txt";
  const first = await server.open({ store });
  const outgoing = await served(server, first.channel(CHAT).queueMessage({ text: "Look", files }));
  assert.deepEqual([outgoing.upload?.name, outgoing.upload?.sentBytes], ["c.txt", 16]);
  await served(server, first.close());
  assert.deepEqual(await store.list("outbox/messages/"), [], "a tab of 0.4.0 would send its first file alone");

  fileServer.stalls = "";
  fileServer.files.delete("a.png");
  await server.open({ store });
  assert.deepEqual(fileServer.uploads, ["a.png", "b.txt", "c.txt", "a.png"]);
  assert.ok([...fileServer.files].every(([name, bytes]) => bytes === `of ${name}`));

  const attachments = [
    { image: { file: { id: "a.png" } } },
    { file: { file: { id: "b.txt" } } },
    { file: { file: { id: "c.txt" } } },
  ];
  assert.deepEqual(
    server.got("send").map(({ content }) => content),
    [{ text: { text: "Look", attachments } }],
  );
  assert.deepEqual(await store.list(OUTBOX), []);
});

test("another tab shows a text with files, and can take it back", async () => {
  const server = newServer();
  const stores = new TabStores();
  const one = await server.open({ store: stores.forTab() });
  const other = await server.open({ store: stores.forTab() });
  server.cut();

  const files = [{ blob: new Blob(["a"]), name: "a" }];
  const { cmid } = await served(server, one.channel(CHAT).queueMessage({ text: "Look", files }));
  assert.ok(other.channel(CHAT).discardMessage(cmid));
  await server.heal(one, other);
  assert.deepEqual(
    [one.conversation(CHAT).outgoing, server.got("send"), await stores.values.list(OUTBOX)],
    [[], [], []],
  );
});

test("a file that 0.4.0 has left in the store is sent", async () => {
  const server = new Server();
  const fileServer = new FileServer(server);
  fileServer.files.set("a.png", "");
  const content = { file: { file: { name: "a.png", mime: "image/png", bytes: "3" } } };
  const upload = { name: "a.png", id: "a.png", sentBytes: 0 };
  const outgoing = { cmid: "AA==", content, options: {}, at: 1, seen: 0, upload };
  const row = JSON.stringify({ conversation: CHAT, order: server.host.now(), outgoing });
  const store = new MemoryStore();
  await store.commit(
    new Map<string, string | Blob>().set("outbox/messages/AA==", row).set(`${FILES}AA==`, new Blob(["png"])),
  );

  await server.open({ store });
  assert.deepEqual(fileServer.uploads, []);
  assert.deepEqual(
    server.got("send").map((send) => send.content),
    [{ image: { file: { id: "a.png" } } }],
  );
});

test("links are renewed when they come from the store, and before they end while the client runs", async () => {
  const server = newServer("g:club");
  server.connected.pingEveryMs = 100 * HOUR_MS;
  const id = "0123456789abcdef".repeat(2);
  const linkOf = (variant = ""): string =>
    `/v1/files/${id}/a?${variant}until=${Math.floor((server.host.now() + 24 * HOUR_MS) / 1_000)}&sig=s`;
  const imageOf = () => ({ image: { file: { id, url: linkOf() }, thumbnail: linkOf("variant=small&") } });
  let lookUps = 0;
  const transport = async () => {
    lookUps += 1;
    return { status: 200, text: JSON.stringify({ files: [{ id, url: linkOf(), content: imageOf() }] }) };
  };
  Object.assign(server.host, { transport });

  const pasted = linkOf();
  server.state = { avatar: `https://chat.example${linkOf()}` };
  server.say("", { content: { text: { text: pasted, attachments: [imageOf()] } } });
  server.say("the last");
  const store = new MemoryStore();
  const first = await server.open({ store });
  await served(server, first.channel("club").watch());
  await served(server, first.close());
  assert.equal(lookUps, 0);

  const hoursLeft = (client: Client): number[] => {
    const { avatar } = client.conversation("club");
    const { text, attachments = [] } = client.conversation("club").timeline()[0]?.content?.text ?? {};
    const { file, thumbnail = "" } = attachments[0]?.image ?? {};
    assert.ok(text === pasted && avatar.startsWith("https://chat.example/v1") && thumbnail.includes("variant=small"));

    const ends = [avatar, file?.url ?? "", thumbnail].map((link) => Number(/until=(\d+)/.exec(link)?.[1]) * 1_000);
    return ends.map((end) => Math.round((end - server.host.now()) / HOUR_MS));
  };
  await server.host.pass(72 * HOUR_MS);
  const client = await server.open({ store });
  await served(server, client.channel("club").watch());
  assert.deepEqual([hoursLeft(client), lookUps], [[24, 24, 24], 1]);

  await server.host.pass(19 * HOUR_MS);
  await server.run();
  assert.deepEqual([hoursLeft(client), lookUps], [[23, 23, 23], 2]);
});
