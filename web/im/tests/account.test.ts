// Tests of login and token refresh.

import assert from "node:assert/strict";
import { test } from "node:test";
import { ApiError, logIn, logOut, refresh, tokensOf, type LogIn } from "../src/account";
import type { Host } from "../src/host";

/** A host whose server gives one answer, and what it was asked. */
function answering(status: number, body: string) {
  const asked: { url: string; method: string; headers: Record<string, string>; body?: string }[] = [];
  const host = {
    fetch: async (url: string, init: { method: string; headers: Record<string, string>; body?: string }) => {
      asked.push({ url, ...init });
      if (status === 0) throw new TypeError("no network");
      return { ok: status === 200, status, text: async () => body };
    },
  } as unknown as Host;
  return { host, asked };
}

const PAIR = { user: "ada", session: "s", accessToken: "a", accessExpiresAt: "1800000900", refreshToken: "r" };
const LOGIN = { user: "ada", device: "d", accessToken: "a", accessExpiresAt: 1_800_000_900_000, refreshToken: "r" };

test("a login keeps its device and knows when its token ends", async () => {
  const { host, asked } = answering(200, JSON.stringify(PAIR));
  assert.deepEqual(await logIn(host, "http://x", { user: "ada", password: "secret12", device: "d" }), LOGIN);
  assert.deepEqual(JSON.parse(asked[0]?.body ?? ""), { user: "ada", password: "secret12", device: "d", platform: "PLATFORM_WEB" });
});

test("refreshing hands in the refresh token, logging out the access token", async () => {
  const { host, asked } = answering(200, JSON.stringify({ ...PAIR, accessToken: "b", refreshToken: "q" }));
  const next = await refresh(host, "http://x", LOGIN);
  assert.deepEqual([next.accessToken, next.refreshToken, next.device], ["b", "q", "d"]);
  assert.equal(asked[0]?.body, '{"refreshToken":"r"}');
  await logOut(host, "http://x", LOGIN);
  assert.equal(asked[1]?.headers["authorization"], "Bearer a");
});

test("a refusal is told in the server's words, and no server as such", async () => {
  const problem = { code: 3040, title: "t", detail: "the user or the password is wrong", action: "Check both." };
  const wrong = answering(401, JSON.stringify(problem));
  await assert.rejects(refresh(wrong.host, "http://x", LOGIN), (error) => error instanceof ApiError && error.status === 401 && error.code === 3040 && error.message === problem.detail);
  const broken = answering(502, "<html>");
  await assert.rejects(refresh(broken.host, "http://x", LOGIN), { message: "HTTP 502" });
  const away = answering(0, "");
  await assert.rejects(refresh(away.host, "http://x", LOGIN), { status: 0 });
});

test("tokens come from the kept login, which is refreshed when it has to be, and forgotten when it is over", async () => {
  const { host, asked } = answering(200, JSON.stringify({ ...PAIR, accessToken: "b" }));
  let now = 1_800_000_000_000;
  let kept: LogIn | undefined = LOGIN;
  const keeper = { get: () => kept, set: (login: LogIn | undefined) => void (kept = login) };
  const tokens = tokensOf({ ...host, now: () => now }, "http://x", keeper);
  assert.deepEqual(await tokens(false), { token: "a", device: "d" });
  assert.equal(asked.length, 0);
  assert.deepEqual(await tokens(true), { token: "b", device: "d" });
  now = 1_800_000_880_000;
  assert.deepEqual(await tokens(false), { token: "b", device: "d" });
  assert.equal(asked.length, 2, "it was about to end");
  const over = answering(401, "{}");
  assert.equal(await tokensOf({ ...over.host, now: () => now }, "http://x", keeper)(false), undefined);
  assert.equal(kept, undefined);
  assert.equal(await tokens(false), undefined);
});
