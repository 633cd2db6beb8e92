// Tests of what the console derives from the history of calls.

import assert from "node:assert/strict";
import { test } from "node:test";
import { type Call, incidentsOf, participantsOf, pointsOf, resolutionOf, type Session } from "../console/calls/model";
import { beganAfter, isInLastMinute, meetingsOf, recordingsOf } from "../console/calls/related";
import { trace } from "../console/kit/trace";

function lost(identity: string, node: number, at: number): Session {
  return {
    id: `PA_${identity}${at}`,
    identity,
    joinedAt: "1",
    stays: [],
    findings: [{ kind: "node_lost", value: node, from: String(at) }],
  };
}

test("the death of a node is told once, with all whom it hit", () => {
  const sessions = [
    lost("pupil", 2, 9_000),
    lost("teacher", 2, 1_000),
    lost("guest", 3, 2_000),
    lost("teacher", 2, 500_000),
  ];
  const told = incidentsOf(participantsOf(sessions)).map(({ value, names }) => `${value}: ${names}`);
  assert.deepEqual(told, ["2: teacher,pupil", "3: guest", "2: teacher"]);
});

test("a chart's line runs through a long sample, and breaks where there is none", () => {
  const span = { from: 0, to: 3_600_000 };
  const { stepMs, gapMs } = resolutionOf(span);
  const samples = [
    { at: "0", durationMs: "600000" },
    { at: "600000", durationMs: "5000" },
    { at: "700000", durationMs: "5000" },
  ];

  const path = trace(
    pointsOf(samples, () => 1, stepMs),
    { ...span, top: 1, gapMs },
  );
  assert.equal(path.match(/M/g)?.length, 2);
});

test("a leave that a join follows at once is a lost connection, and no hang-up", () => {
  const left = (joinedAt: string, leftAt: string): Session => {
    return { id: `PA_${joinedAt}`, identity: "pupil", joinedAt, leftAt, leaveReason: "left", stays: [] };
  };
  const participants = participantsOf([left("0", "9000"), left("9300", "20000"), left("30000", "40000")]);

  const reasons = participants[0]?.sessions.map(({ leaveReason }) => leaveReason);
  assert.deepEqual(reasons, ["reconnected", "left", "left"]);
  assert.deepEqual(incidentsOf(participants), [
    { kind: "connection_lost", from: "9000", until: "9300", names: ["pupil"] },
  ]);
});

function call(id: string, room: string, start: string, end?: string): Call {
  const at = (time: string) => String(Date.parse(`2027-01-04T${time}Z`));
  return { id, room, startedAt: at(start), endedAt: end && at(end) };
}

test("a breakout stands under the meeting that it came from, or alone if that is on another page", () => {
  const breakout = (room: string) => `${room}~breakout-0123456789abcdef`;
  const newestFirst = [
    call("afternoon", "maths", "14:00"),
    call("second", breakout("maths"), "09:40"),
    call("lookalike", "maths~breakout-notes", "09:35"),
    call("first", breakout("maths"), "09:30"),
    call("orphan", breakout("music"), "09:10"),
    call("morning", "maths", "09:00", "09:30"),
    call("early", "maths", "08:00", "08:45"),
  ];

  const rows = meetingsOf(newestFirst).map(({ id, breakouts }) => [id, ...breakouts.map((one) => one.id)].join(" "));
  assert.deepEqual(rows, ["afternoon", "lookalike", "orphan", "morning first second", "early"]);
});

test("a call's recordings are those of its room that began during it", () => {
  const names = [
    "maths 2027-01-04 08:59 UTC",
    "maths 2027-01-04 09:00 UTC",
    "maths 2 2027-01-04 09:10 UTC",
    "maths 2027-01-04 09:45 UTC",
    "maths 2027-01-04 09:46 UTC",
    "maths",
  ];
  const assets = names.map((name) => ({ name }));
  const found = (one: Call) => recordingsOf(one, assets).map(({ name }) => names.indexOf(name));

  assert.deepEqual(found(call("ended", "maths", "09:00:30", "09:45:10")), [1, 3]);
  assert.deepEqual(found(call("open", "maths", "09:20")), [3, 4]);
});

test("in a call's last minute, the pieces of a recording tell whether it is of the next call", () => {
  const at = (time: string) => Date.parse(`2027-01-04T${time}Z`);
  const piece = (time: string) => ({ role: "original", name: `stoa.rec.a_1_${at(time) / 1_000}.mp4` });
  const ended = call("ended", "maths", "09:00", "09:45:10");

  assert.deepEqual([isInLastMinute(ended, at("09:44")), isInLastMinute(ended, at("09:45"))], [false, true]);
  assert.equal(isInLastMinute(call("open", "maths", "09:00"), at("09:45")), false);
  assert.equal(beganAfter(ended, [piece("09:45:40"), { role: "cover", name: "cover.jpg" }]), true);
  assert.equal(beganAfter(ended, [piece("09:45:40"), piece("09:45:05")]), false);
  assert.equal(beganAfter(ended, []), false);
});
