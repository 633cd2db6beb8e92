// Tests of what the watch page says, shares and reads.

import assert from "node:assert/strict";
import { test } from "node:test";
import type { LiveMessage } from "@stoa/im";
import { readDetails } from "../watch/details";
import { giftLink, NO_GIFTS, withGifts, withoutDeleted } from "../watch/chat/gift_board";
import { plainName, resembles, withBatch } from "../watch/chat/lines";
import { secondsToWait } from "../watch/chat/slow_mode";
import { durationText, noticeOf } from "../watch/notice";
import { embedCode, parsePlace, sharedLink } from "../watch/place";
import { readCues, readQualities, readSegments } from "../watch/playlists";

const NOW = 1_800_000_000_000;
const MINUTE = 60_000;

test("a stream that is not live says when it starts, that it is late, or how long it lasted", () => {
  const advice = (times: Record<string, number>): string => {
    const wire = Object.fromEntries(
      Object.entries(times).map(([name, minutes]) => [name, String(NOW + minutes * MINUTE)]),
    );
    return noticeOf({ kind: "waiting" }, readDetails(wire), NOW)?.advice ?? "";
  };
  assert.match(advice({ startsAt: 20 }), /^Starts .*\(in 20 minutes\)\.$/);
  assert.match(advice({ startsAt: -20 }), /^Announced for /);
  assert.equal(advice({ startsAt: -600 }), "Playback starts automatically.");
  assert.equal(advice({ startedAt: -70, endedAt: -5 }), "It lasted 1 hr 5 min.");
  assert.match(advice({ startedAt: -7, endedAt: -5, startsAt: 20 }), /^Starts /, "after a rehearsal");
  assert.equal(durationText(0), "1 min");
});

test("a call's name outlasts its stream and its chat does not, and a stream that takes its name has neither", () => {
  const ofCall = readDetails({ call: true, chat: true, room: "hall", live: true });
  assert.equal(readDetails({ room: "stoa.stream.show" }, ofCall).room, "hall");
  assert.equal(readDetails({ room: "stoa.stream.show" }, ofCall).chat, false);
  assert.equal(readDetails({ room: "stoa.stream.show", live: true }, ofCall).chat, false);
});

test("what is shared has the signature but no ticket, and a title stays inside its attribute", () => {
  const place = parsePlace("/watch/show", "?txSecret=a&txTime=b&ticket=mine&way=hls");
  assert.equal(sharedLink("https://a.example", place), "https://a.example/watch/show?txSecret=a&txTime=b");
  assert.match(
    embedCode("", place, '" onload="x'),
    /^<iframe src="\/embed\/live\/show\?txSecret=a&amp;txTime=b" title="&quot; onload=&quot;x" /,
  );
});

test("qualities, files and cues are read from a stream's playlists", () => {
  const all =
    "#EXT-X-STREAM-INF:RESOLUTION=720x1280\nindex.m3u8?k\n#EXT-X-STREAM-INF:RESOLUTION=360x640\n360/index.m3u8?k\n";
  assert.deepEqual(readQualities(all), { source: 720, renditions: [360] });
  assert.deepEqual(readQualities("{}"), { source: undefined, renditions: [] });
  assert.deepEqual(readSegments("#EXTINF:2,\na-7.vtt?k=v\n#EXT-X-ENDLIST\n"), ["a-7.vtt"]);
  assert.deepEqual(readCues("WEBVTT\n\n00:01:02.500 --> 00:01:04.000\n&amp;lt; is\n&lt;\n\n"), [
    { start: 62.5, end: 64, text: "&lt; is\n<" },
  ]);
});

test("only the server deletes lines, and a replay adds none", () => {
  const said = (sender: string, at: number): LiveMessage => ({
    sender,
    at,
    offset: at,
    guest: true,
    content: { text: { text: `${sender} ${at}` } },
  });
  const deletion = (who: string, at: number, system: boolean): LiveMessage => {
    const data = Buffer.from(JSON.stringify({ who, guest: true, at })).toString("base64");
    return { system, offset: 9, content: { custom: { kind: "stoa.deleted", data } } };
  };
  const batch = [said("a", 1), said("ü", 2), said("ü", 3)];
  const after = (...more: LiveMessage[]): string[] =>
    withBatch(withBatch([], batch, ""), more, "").map(({ text }) => text);

  assert.deepEqual(after(...batch, deletion("a", 0, false)), ["a 1", "ü 2", "ü 3"]);
  assert.deepEqual(after(deletion("ü", 2, true)), ["a 1", "ü 3"]);
  assert.deepEqual(after(deletion("ü", 0, true), said("ü", 4)), ["a 1"]);
});

test("a name cannot turn what stands beside it, and one like a host's is noticed", () => {
  assert.equal(plainName("\u2069\u202eAda\u200f\n"), "Ada");
  for (const name of ["ada", "👑 A d a", "Ａｄａ", "Àda (host)", "\u0410da"]) assert.ok(resembles(name, ["Ada"]), name);
  for (const name of ["Bob", "Вера", "李明"]) assert.ok(!resembles(name, ["Ada", "👑"]), name);
});

test("slow mode counts down from its pause to nothing", () => {
  const after = (ms: number): number => secondsToWait(30, NOW, NOW + ms);
  assert.deepEqual([-2_000, 0, 10_500, 30_000, 31_000].map(after), [30, 30, 20, 1, 0]);
  assert.equal(secondsToWait(0, NOW, NOW), 0);
});

test("a run of gifts has one line, a ban removes its giver, and only an https page sells", () => {
  const rose = (count: number) => ({ id: "1", sender: "eve", guest: true, kind: "rose", count });
  const ranking = { count: 3, ranks: [{ sender: "eve", guest: true }, { sender: "bob" }] };
  const board = withGifts(withGifts(NO_GIFTS, { gifts: [rose(1)], ranking }), { gifts: [rose(3)] });
  assert.deepEqual(board, { newest: [rose(3)], ranking });

  const deletion = (at: number): LiveMessage => {
    const data = Buffer.from(JSON.stringify({ who: "eve", guest: true, at })).toString("base64");
    return { system: true, content: { custom: { kind: "stoa.deleted", data } } };
  };
  assert.deepEqual(withoutDeleted(board, [deletion(7)]), board);
  assert.deepEqual(withoutDeleted(board, [deletion(0)]), {
    newest: [],
    ranking: { count: 3, ranks: [{ sender: "bob" }] },
  });

  const buyer = { stream: "show", room: "hall", sender: "viewer-1", name: "A&B" };
  assert.equal(
    giftLink("https://a.example/?x=1", buyer)?.search,
    "?x=1&stream=show&room=hall&sender=viewer-1&name=A%26B",
  );
  for (const page of ["", "http://a.example/", "javascript:alert(1)"]) assert.equal(giftLink(page, buyer), undefined);
});
