// Tests of whose session it is, why there is none, when its token is renewed, what is repeated in it, and how it ends.

import assert from "node:assert/strict";
import { test } from "node:test";
import { type LogIn, tokensOf } from "../src/account";
import type { Client } from "../src/client";
import type { Host } from "../src/host";
import { MemoryStore } from "../src/store/store";
import { claimsOf } from "../src/tokens";
import { CHAT, Server, TabStores, text, tokenOf } from "./server";

const DAY_MS = 86_400_000;
const failureOf = ({ state }: Client) => ("failure" in state ? state.failure : undefined);

/** Has the host answer REST requests with one status, and returns the list of them. */
function recordRequests(host: Host, status: number, body = "{}"): string[] {
  const requests: string[] = [];
  host.fetch = async (url, { method, headers }) => {
    requests.push(`${method} ${url} ${headers.authorization}`);
    return { ok: status === 200, status, text: async () => body };
  };
  return requests;
}

for (const [how, token] of [
  ["its claims", tokenOf({ sub: "bob" })],
  ["the server", "opaque"],
] as const) {
  test(`a client ends when ${how} say that a token is another user's, and keeps its outbox`, async () => {
    const server = new Server();
    server.connected = { user: "bob" };
    const store = new MemoryStore();
    const client = await server.open({ store, tokens: async () => ({ token, device: "d" }) }, (one) =>
      one.channel(CHAT).queueMessage({ text: "Ada's words" }),
    );

    assert.deepEqual(
      [client.state.kind, failureOf(client)?.name, server.got("send"), server.got("sync")],
      ["ended", "WrongUser", [], []],
    );
    assert.equal((await store.list("outbox/")).length, 1);
  });
}

test("no REST request is made with another user's token", async () => {
  const server = new Server();
  const requests = recordRequests(server.host, 200);
  let sub = "ada";
  const client = await server.open({ tokens: async () => ({ token: tokenOf({ sub }), device: "d" }) });

  sub = "bob";
  await assert.rejects(client.channel(CHAT).flagMessage(1, { reason: "spam" }));
  assert.deepEqual([requests, client.state.kind], [[], "ended"]);
});

test("a token's user is read as the server reads it", () => {
  const claims = [
    { sub: 42 },
    { sub: 0, jti: "x" },
    { sub: "", jti: "bob" },
    { sub: "ada", jti: "x" },
    { identity: "bob" },
  ];
  assert.deepEqual(
    claims.map((one) => claimsOf(tokenOf(one)).user),
    ["42", "0", "bob", "ada", undefined],
  );
});

test("the state says why there is no connection", async () => {
  const server = new Server();
  assert.equal(
    failureOf(await server.open({ tokens: () => Promise.reject(new Error("no cookie")) }))?.message,
    "no cookie",
  );

  server.responses.set("connect", undefined);
  const client = await server.open();
  for (const [code, name, kind] of [
    [4401, "TokenForged", "connecting"],
    [1006, "Unreachable", "connecting"],
    [4403, "AccountNotFound", "ended"],
  ] as const) {
    client.hurry();
    await server.host.pass(0);
    if (code > 4000) server.host.socketNow.tell({ closing: { code, reason: { name } } });
    server.host.socketNow.drop(code);
    assert.deepEqual([client.state.kind, failureOf(client)?.name], [kind, name]);
  }
});

for (const [clock, aheadMs, lifeMs] of [
  ["right", 0, 30 * DAY_MS],
  ["a day ahead", DAY_MS, 900_000],
  ["a day behind", -DAY_MS, 900_000],
] as const) {
  test(`a token of ${lifeMs} ms is renewed a minute before its end, on a clock that is ${clock}`, async () => {
    const server = new Server();
    const { host } = server;
    await host.pass(2 * DAY_MS);
    const serverTime = host.now() - aheadMs;
    server.connected = { serverTime, tokenExpiresAt: (serverTime + lifeMs) / 1_000 };

    // The timers are only noted, since a month of pings would take long.
    const delays: number[] = [];
    const after = host.after.bind(host);
    let renew = (): void => {};
    host.after = (ms, work) => {
      if (ms < 60_000) return after(ms, work);
      delays.push(ms);
      renew = work;
      return () => {};
    };
    await server.open();
    if (lifeMs > 2 ** 31) renew();

    assert.ok(delays.every((ms) => ms < 2 ** 31));
    assert.equal(Math.round(delays.reduce((sum, ms) => sum + ms) / 10_000) * 10_000, lifeMs - 60_000);
    assert.deepEqual(server.got("renew"), []);
  });
}

test("a clock that is far ahead does not have a login refreshed for every request", async () => {
  const { host } = new Server();
  const requests = recordRequests(
    host,
    200,
    JSON.stringify({ accessToken: tokenOf({ iat: 10 }), accessExpiresAt: 910 }),
  );
  let login: LogIn | undefined = { user: "ada", device: "d", accessToken: "a", accessExpiresAt: 0, refreshToken: "r" };
  const tokens = tokensOf(host, "", { get: () => login, set: (next) => (login = next) });

  for (let turn = 0; turn < 3; turn += 1) await tokens(false);
  assert.equal(requests.length, 1);
});

test("after a cut, the server gets a request again only with the key of its first attempt", async () => {
  const server = new Server();
  const client = await server.open();
  for (const name of ["groupLeave", "groupCount", "liveSend"]) server.responses.set(name, undefined);
  const requests = [
    client.request("groupLeave", { group: "a" }),
    client.request("groupCount", { group: "a" }),
    client.live.send("room", text("hi")),
  ];
  const outcomes = Promise.all(
    requests.map((request) =>
      request.then(
        () => "done",
        ({ name }) => name,
      ),
    ),
  );
  await server.run();

  server.cut();
  server.responses.clear();
  await server.heal(client);
  assert.deepEqual(await outcomes, ["done", "done", "OutcomeUnknown"]);

  const keys = server.heard.filter((frame) => "groupLeave" in frame).map(({ key }) => key);
  const [first, second] = server.got("groupCount");
  assert.deepEqual([keys.length, new Set(keys).size, keys[0] !== undefined], [2, 1, true]);
  assert.deepEqual([first?.key.length, second?.key], [24, first?.key]);
});

test("a server that is too old gets no request, and gets what has waited once it is upgraded", async () => {
  const server = new Server();
  server.connected = { featureLevel: 5 };
  const client = await server.open();
  await client.channel(CHAT).queueMessage({ text: "hello" });
  await server.run();
  assert.equal(client.state.kind === "connecting" && client.state.failure?.name, "FeatureNotYet");
  assert.deepEqual([server.got("sync"), server.got("send")], [[], []]);

  server.connected = {};
  await server.heal(client);
  assert.equal(server.got("send").length, 1);
});

test("a logout removes the push target although the application's session is over, and ends the other tabs", async () => {
  const server = new Server();
  const requests = recordRequests(server.host, 200);
  const stores = new TabStores();
  let access: { token: string; device: string } | undefined = { token: "t", device: "d" };
  const leaving = await server.open({ store: stores.forTab(), tokens: async () => access });
  const other = await server.open({ store: stores.forTab() });

  access = undefined;
  assert.deepEqual(await leaving.erase(), { isPushTargetRemoved: true });
  await server.run();
  await other.channel(CHAT).queueMessage({ text: "too late" });
  assert.deepEqual(
    [requests, other.state, await stores.values.list("")],
    [["DELETE http://x/v1/push/targets/d Bearer t"], { kind: "ended", reason: "loggedOut" }, []],
  );
});

test("a logout without a network erases the store, and says that the server was not told", async () => {
  const server = new Server();
  const store = new MemoryStore();
  const client = await server.open({ store });
  assert.deepEqual([await client.erase(), await store.list("")], [{ isPushTargetRemoved: false }, []]);
});
