import { strict as assert } from "node:assert";
import { test } from "node:test";
import { type Lookup, ownLink } from "../messages/links/own_link";
import { Previews } from "../messages/links/previews";

const BASE = "https://example.org/stoa";
const read = (address: string) => ownLink(new URL(address, `${BASE}/`), BASE);
const lookupOf = (code: number): Lookup => ({ path: "/open", code: String(code) });

function serverAnswering(status: number) {
  const server = { requests: 0, now: 0 };
  const send = async (): Promise<Response> => {
    server.requests += 1;
    return new Response('{"title": "Physics"}', { status });
  };
  return { server, previews: new Previews(send, () => server.now) };
}

test("links are recognised below the server's path, and nowhere else", () => {
  assert.deepEqual(read("m/ABCdefghjk/")?.lookup, { path: "/v1/short-links/open", code: "abc-defg-hjk" });
  assert.equal(read("s/abc-defg-hjk")?.kind, "stream");
  assert.equal(read("r/abc-defg-hjk")?.kind, "recording");
  assert.equal(read("watch/show?way=hls&txTime=1#token=x")?.lookup?.path, "/v1/streams/show/details?txTime=1");

  const others = ["//example.net/stoa/m/abc-defg-hjk", "/m/abc-defg-hjk", "/stoa2/?room=a", "m/short", "watch/a/b", ""];
  for (const address of others) assert.equal(read(address), undefined, address);
});

test("a room's token and a viewer's ticket are never tried", () => {
  assert.deepEqual(read("?room=demo#token=x"), { kind: "meeting", room: "demo" });
  assert.deepEqual(read("watch/show?ticket=once"), { kind: "stream" });
});

test("a link is looked up once in five minutes, and a dead one only once", async () => {
  for (const [status, requests] of [
    [200, 2],
    [403, 2],
    [404, 1],
  ] as const) {
    const { server, previews } = serverAnswering(status);
    const [, preview] = await Promise.all([previews.load(lookupOf(1)), previews.load(lookupOf(1))]);
    assert.deepEqual(preview, { title: status === 200 ? "Physics" : undefined, isDead: status === 404 });
    server.now += 5 * 60_000;
    await previews.load(lookupOf(1));
    assert.equal(server.requests, requests);
  }
});

test("a stream that has refused is asked again", async () => {
  const { server, previews } = serverAnswering(403);
  assert.equal((await previews.load({ path: "/card" })).isDead, true);
  server.now += 5 * 60_000;
  await previews.load({ path: "/card" });
  assert.equal(server.requests, 2);
});

test("a flood of links costs two wrong codes a minute, and those left out are not called dead", async () => {
  for (const [status, perMinute] of [
    [200, 30],
    [404, 2],
    [429, 2],
  ] as const) {
    const { server, previews } = serverAnswering(status);
    for (const minutes of [1, 2]) {
      const all = await Promise.all(Array.from({ length: 100 }, (_, code) => previews.load(lookupOf(code))));
      assert.equal(server.requests, minutes * perMinute);
      assert.deepEqual(all.at(-1), {});
      server.now += 60_000;
    }
  }
});
