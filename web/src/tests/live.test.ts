// Tests of the egress model and live chat events.

import assert from "node:assert/strict";
import { test } from "node:test";
import { ASK, ASKED_MS, count, NO_COUNTS, readDeletion, readSignal, readText, stand, type Signal, type Standing } from "../chat/live_events";
import { peaks, summary } from "../console/live/history";
import { rightsOf } from "../live/broadcast";
import { lasted, readTargets, TARGETS_MAX } from "../live/model";
import { Requests } from "../live/requests";

const data = (told: object) => btoa(JSON.stringify(told));

test("viewers speak for themselves, and only the server answers them", () => {
  const asked = { sender: "viewer-1", name: "Ben", guest: true, at: "5", content: { custom: { kind: ASK, summary: "asks to join" } } };
  assert.deepEqual(readSignal(asked), { kind: "asked", identity: "viewer-1", name: "Ben", at: 5 });
  assert.equal(readSignal({ ...asked, guest: false }), undefined);
  assert.equal(readText(asked, "viewer-1"), undefined, "it is nothing to read");
  const invited = { system: true, at: "6", content: { custom: { kind: "stoa.invited", data: data({ identity: "viewer-1", invitation: "ey.." }) } } };
  assert.deepEqual(readSignal(invited), { kind: "invited", identity: "viewer-1", invitation: "ey..", at: 6 });
  assert.equal(readSignal({ ...invited, system: false, guest: true, sender: "viewer-2" }), undefined, "anybody could have said it");
  for (const garbage of ["", "%", data([]), data({ identity: 7 })]) {
    assert.equal(readSignal({ system: true, content: { custom: { kind: "stoa.declined", data: garbage } } }), undefined);
  }
});

test("a viewer stands where the last thing told about it leaves it, unless that is long ago", () => {
  const now = 10_000_000;
  const from = (signals: Signal[]) => signals.reduce<Standing>((before, signal) => stand(before, signal, "me", now), { kind: "watching" });
  const asked = (at: number, identity = "me"): Signal => ({ kind: "asked", identity, name: "", at });
  const invited = (at: number): Signal => ({ kind: "invited", identity: "me", invitation: "x", at });
  assert.equal(from([asked(now - 1)]).kind, "asked");
  assert.equal(from([asked(now - 1, "another")]).kind, "watching");
  assert.equal(from([asked(now - ASKED_MS)]).kind, "watching");
  assert.deepEqual(from([asked(now - 2), invited(now - 1)]), { kind: "invited", invitation: "x" });
  assert.equal(from([invited(now - 6 * 60_000)]).kind, "watching");
  assert.deepEqual(from([asked(now - 2), { kind: "declined", identity: "me", at: now }]), { kind: "watching", declined: true });
  assert.deepEqual(from([asked(now - 2), { kind: "withdrew", identity: "me", name: "", at: now }]), { kind: "watching", declined: false });
});

test("a viewer's message is marked, and only the server's deletion of it counts", () => {
  const said = { sender: "viewer-1", name: "Host", guest: true, viewer: true, at: "5", content: { text: { text: "hello" } } };
  const message = readText(said, "host");
  assert.ok(message?.viewer);

  const deletion = (at: number) => ({ system: true, content: { custom: { kind: "stoa.deleted", data: data({ who: "viewer-1", guest: true, at }) } } });
  assert.deepEqual([5, 0, 6].map((at) => readDeletion(deletion(at))?.(message)), [true, true, false]);
  assert.equal(readDeletion({ ...deletion(5), system: false }), undefined);
});

test("hosts see who waits, the first first, until somebody answered", () => {
  const requests = new Requests();
  const ask = (identity: string, at: number): Signal => ({ kind: "asked", identity, name: identity, at });
  for (const signal of [ask("b", 2), ask("a", 1), ask("a", 1), ask("c", 3)]) requests.take(signal);
  const names = (now: number) => requests.waiting(now).map(({ identity }) => identity);
  assert.deepEqual(names(5), ["a", "b", "c"]);
  requests.take({ kind: "withdrew", identity: "a", name: "a", at: 4 });
  requests.take({ kind: "invited", identity: "b", invitation: "", at: 4 });
  assert.deepEqual(names(5), ["c"]);
  assert.deepEqual(names(3 + ASKED_MS), []);
  for (let n = 0; n < 300; n += 1) requests.take(ask(`crowd ${n}`, n));
  assert.equal(requests.waiting(300).length, 100);
});

test("likes never become less, and what was overtaken is not counted", () => {
  const at = (epoch: number, likes: number, audience: number) => ({ epoch: String(epoch), likes: String(likes), audience: String(audience) });
  const counts = [at(1, 5, 3), at(1, 4, 2), at(2, 1, 9), at(1, 99, 99)].reduce(count, NO_COUNTS);
  assert.deepEqual(counts, { epoch: 2, audience: 9, likes: 1 });
  assert.deepEqual(count({ epoch: 1, audience: 3, likes: 5 }, at(1, 4, 2)), { epoch: 1, audience: 2, likes: 5 });
});

test("addresses to send to are read one a line, and a wrong one is named", () => {
  assert.deepEqual(readTargets(" rtmp://a.example/app/key\n\nRTMPS://b.example:443/x/y?z=1 \n"), ["rtmp://a.example/app/key", "RTMPS://b.example:443/x/y?z=1"]);
  assert.deepEqual(readTargets(""), []);
  for (const wrong of ["https://a.example/app/key", "rtmp://", "rtmp://a.example", "a.example/app/key"]) assert.throws(() => readTargets(wrong), (error: Error) => error.message.includes(wrong));
  assert.throws(() => readTargets("rtmp://a/b ".repeat(TARGETS_MAX + 1)), /10/);
});

test("how long it lasts is told as on a clock", () => {
  const table: [number, string][] = [[-5, "0:00"], [7_900, "0:07"], [247_000, "4:07"], [3_847_000, "1:04:07"], [36_000_000, "10:00:00"]];
  for (const [ms, text] of table) assert.equal(lasted(ms), text);
});

test("who may go live and who may let others in stands in the token", () => {
  const token = (video: object) => `h.${btoa(JSON.stringify({ video }))}.s`;
  assert.deepEqual(rightsOf(token({ roomAdmin: true })), { direct: true, admit: true });
  assert.deepEqual(rightsOf(token({ roomRecord: true })), { direct: true, admit: false });
  assert.deepEqual(rightsOf(token({ roomJoin: true })), { direct: false, admit: false });
  for (const text of ["", "no token", "a.b.c"]) assert.deepEqual(rightsOf(text), { direct: false, admit: false });
});

test("a stream's history has every whole minute, also those without viewers", () => {
  const minutes = [{ at: "120000", peakViewers: 3, averageViewers: 2.5, bytes: "2048" }];
  assert.deepEqual(peaks(minutes, 30_000, 250_000), [
    { at: 60_000, value: 0 },
    { at: 120_000, value: 3 },
    { at: 180_000, value: 0 },
  ]);
  assert.equal(summary(minutes), "3 min watched · 2.0 KiB sent");
});
