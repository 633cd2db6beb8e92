// Tests of calls: what rings when pushes and answers cross, or get lost.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Calls, callSummary } from "../src/calls";
import { Events } from "../src/events";
import type { Rest } from "../src/rest";
import type { Call } from "../src/wire";
import { FakeHost } from "./fake";

const RINGING: Call = { conversation: "c:pupil:teacher", seq: "1", caller: "teacher", ringing: true };

/** Calls whose requests wait in `asked` for their answers. */
function listening() {
  const host = new FakeHost();
  const events = new Events();
  const asked: ((answer: { calls?: Call[] }) => void)[] = [];
  const rest = { ask: () => new Promise((answer) => asked.push(answer)) } as unknown as Rest;
  const stop = events.on("calls", () => {});
  return { host, asked, stop, calls: new Calls(host, rest, events) };
}

test("a call stops ringing on a device that never hears of its end", async () => {
  const { host, calls } = listening();
  calls.saw(RINGING);
  await host.pass(45_000);
  assert.equal(calls.ringing().length, 1);
  await host.pass(5_000);
  assert.deepEqual(calls.ringing(), []);
});

test("a late answer does not ring again for a call that was pushed as answered", async () => {
  const { asked, calls } = listening();
  const caughtUp = calls.catchUp();
  calls.saw({ ...RINGING, ringing: false, state: "CHAT_CALL_STATE_ANSWERED" });
  asked[0]?.({ calls: [RINGING] });
  await caughtUp;
  assert.deepEqual(calls.ringing(), []);
});

test("catching up silences what ended meanwhile, but not what began during the request", async () => {
  const { asked, calls } = listening();
  calls.saw(RINGING);
  const caughtUp = calls.catchUp();
  const later = { ...RINGING, conversation: "g:class" };
  calls.saw(later);
  asked[0]?.({});
  await caughtUp;
  assert.deepEqual(calls.ringing(), [later]);
});

test("a client that does not listen to calls asks nothing", async () => {
  const { asked, stop, calls } = listening();
  stop();
  await calls.catchUp();
  assert.equal(asked.length, 0);
});

test("a forged message of a call is no call", () => {
  const summary = (json: string) => callSummary({ custom: { kind: "stoa.call", data: btoa(json) } });
  assert.deepEqual(summary('{"video":true,"outcome":"ended","durationMs":900}'), {
    video: true,
    outcome: "ended",
    durationMs: 900,
  });
  for (const json of ["", "null", "{"]) assert.equal(summary(json), undefined);
});
