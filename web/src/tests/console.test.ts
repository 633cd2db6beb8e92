// Tests of the console's logic.

import { strict as assert } from "node:assert";
import { test } from "node:test";
import { keepServerWords, refusal } from "../core/api";
import { clusterState, roleOf, type Status } from "../console/cluster";
import { type Figures, latest, pointsOf, withLastKnown } from "../console/figures/model";
import { wordsOf } from "../console/health/model";
import { short } from "../console/kit/format";
import { HOUR_MS, rangeText, readRange } from "../console/kit/range";
import { matches, nextOrder, sorted } from "../console/kit/rows";
import { areaBelow, trace } from "../console/kit/trace";
import { readLinks } from "../console/links";
import { rowsFrom } from "../console/kit/search";

const members = [1, 2, 3].map((node) => ({ node, address: `10.0.0.${node}:7890`, http: `http://10.0.0.${node}:7880`, role: "voter", leads: false, linked: false }));
const status = (node: number, more: Partial<Status>): Status => ({ node, leader: 1, term: 5, last: 100, applied: 100, logBytes: 1, storeBytes: 1, nodes: members, ...more });

test("who leads is what the highest term says, and who is behind is seen", () => {
  const state = clusterState([status(3, { leader: 3, term: 4, applied: 90, last: 95 }), status(1, {})]);
  assert.equal(state?.leader, 1);
  assert.deepEqual(state?.nodes.map(({ node, leads, state, lag }) => [node, leads, state, lag]), [[1, true, "up", 0], [2, false, "gone", undefined], [3, false, "up", 10]]);
  assert.equal(clusterState([]), undefined);
});

test("of equal terms the one that knows a leader is believed", () => {
  assert.equal(clusterState([status(2, { leader: null }), status(3, { leader: 3 })])?.leader, 3);
});

test("errors of both kinds have a sentence, a code and what to do", () => {
  keepServerWords();
  const problem = refusal(403, '{"title":"forbidden","detail":"the access token does not grant nodeAdmin","action":"Issue a token with it.","code":1006}');
  assert.deepEqual([problem.message, problem.code, problem.advice], ["The access token does not grant nodeAdmin.", "1006", "Issue a token with it."]);
  const twirp = refusal(401, '{"code":"unauthenticated","msg":"no token","meta":{"code":"1001"}}');
  assert.deepEqual([twirp.message, twirp.code], ["No token.", "1001"]);
  assert.match(twirp.advice, /token/);
  assert.match(refusal(502, "<html>").message, /HTTP 502/);
});

test("a search ends where the letters end", () => {
  const id = (text: string) => text;
  assert.deepEqual(rowsFrom(["anna", "anton"], id, "an"), { rows: ["anna", "anton"], over: false });
  assert.deepEqual(rowsFrom(["anna", "ben"], id, "an"), { rows: ["anna"], over: true });
  assert.deepEqual(rowsFrom([], id, ""), { rows: [], over: false });
});

test("a link shows what was sent and lost since the reading before, and no rate after a restart", () => {
  const metrics = (n: number) =>
    [
      'up{node="3"} 0',
      'up{node="2"} 1',
      `bytes_total{node="2",direction="out"} ${n * 500_000}`,
      'bytes_total{node="2",direction="in"} 7',
      `packets_total{node="2",direction="out"} ${n * 400}`,
      `lost_total{node="2"} ${n * 20}`,
      'rtt_seconds{node="2"} 0.02',
      'shed_encodings{node="2"} 3',
    ].map((line) => `stoa_relay_${line}\n`).join("");
  const links = readLinks(metrics(2), 2_000, readLinks(metrics(1), 0));
  assert.deepEqual(links.map(({ to, up }) => [to, up]), [[2, true], [3, false]]);
  assert.deepEqual([links[0]?.recent, links[0]?.roundTripS, links[0]?.shed], [{ bitsPerSecond: 2e6, loss: 0.05 }, 0.02, 3]);
  assert.equal(readLinks(metrics(1), 4_000, links)[0]?.recent, undefined);
});

test("numbers have about three digits", () => {
  assert.deepEqual([0, 7, 0.123, 12.34, 1234, 12_345, 2_345_678].map(short), ["0", "7", "0.12", "12.3", "1,234", "12.3K", "2.35M"]);
});

test("rows are found by all words, whatever their case and accents", () => {
  assert.ok(matches(["Café", undefined, "room-2"], " ROOM cafe "));
  assert.ok(!matches(["Café", "room-2"], "cafe hall"));
  assert.ok(!matches([1_700_000_000], "17"), "a time's number is not what the cell shows");
});

test("rows sort by number and by name, the empty ones last, and a third press ends it", () => {
  assert.deepEqual(sorted(["room 10", "", "Room 2"], (name) => name, false, "en"), ["Room 2", "room 10", ""]);
  assert.deepEqual(sorted([[0.25], [], [0.5]], ([value]) => value, true, "en"), [[0.5], [0.25], []]);
  assert.equal(nextOrder(nextOrder(nextOrder(undefined, 1), 1), 1), undefined);
});

test("a line breaks where nothing is known", () => {
  const points = [0, 10, 90, 100].map((at) => ({ at, value: 0 }));
  assert.equal(trace(points, { from: 0, to: 100, top: 0, gapMs: 15 }), "M0.0,72.0h0L30.0,72.0M270.0,72.0h0L300.0,72.0");
});

test("the area below a line has the line's gaps", () => {
  assert.equal(areaBelow("M0,9h0L30,5M270,7h0L300,2"), "M0,9h0L30,5V72H0zM270,7h0L300,2V72H270z");
});

test("a range survives its address, and nonsense is the last hour", () => {
  const chosen = { ms: HOUR_MS, end: 1_800_000_000_000 };
  assert.deepEqual(readRange(rangeText(chosen)), chosen);
  for (const text of ["", "0", "1441", "60-x"]) assert.deepEqual(readRange(text), { ms: HOUR_MS, end: undefined });
});

test("a node that stops answering keeps its line, and counts no more", () => {
  const node = (id: number, answers: boolean, values: (number | null)[]) => ({ node: id, answers, at: values.map((_, index) => 90 + index * 10), figures: { people: values } });
  const before: Figures = { from: 0, to: 100, step: 10, nodes: [node(1, true, [1, 2]), node(2, true, [null, 5])] };
  assert.deepEqual([latest(before, "people", "sum"), latest(before, "people", "max")], [7, 5]);

  const after = withLastKnown({ ...before, nodes: [node(1, true, [1, 2]), node(2, false, [])] }, before);
  assert.deepEqual(after.nodes.map((one) => pointsOf(one, "people", after).length), [2, 1]);
  assert.equal(latest(after, "people", "sum"), 2);
  assert.equal(latest({ ...before, to: 500 }, "people", "sum"), undefined, "an old value is not the present one");
});

test("a finding of a newer node keeps the server's words", () => {
  const finding = { severity: "warning", text: "The roof leaks.", action: "Mend it.", manual: "/docs/", node: 1_000 } as const;
  assert.deepEqual(wordsOf({ ...finding, kind: "roof" }), ["The roof leaks.", "Mend it."]);
  assert.equal(wordsOf({ ...finding, kind: "unreachable" })[0], "Node 1000 cannot be reached.");
});

test("standbys and learners that never vote are told from other learners", () => {
  const learner = { node: 4, address: "", http: "", role: "learner", leads: false, linked: true };
  const roles = [{}, { standby: true }, { neverVotes: true }, { role: "voter" }].map((fields) => roleOf({ ...learner, ...fields }));
  assert.deepEqual(roles, ["learner", "standby", "neverVotes", "voter"]);
});
