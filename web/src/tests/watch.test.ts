// Tests of the watch page's logic.

import assert from "node:assert/strict";
import { test } from "node:test";
import { readAnswer } from "../watch/availability";
import { titleOf } from "../watch/details";
import { delayText, droppedText, pictureText } from "../watch/stats";
import { behindText } from "../watch/past";
import { attempts, parsePlace, recordedUrl, signed, streamUrl, watchLink, WAYS, waysToTry } from "../watch/place";
import { withStereo } from "../watch/ways/whep";

const SIGNATURE = "txSecret=0a1b&txTime=69E1A2B3&txSince=69E05133&txSinceSecret=2c3d";

test("a page's signature goes to every address of its stream, and nothing else of its query does", () => {
  const place = parsePlace("/watch/evening-talk", `?way=hls&name=Ana&${SIGNATURE}`);
  assert.deepEqual(place, { stream: "evening-talk", signature: SIGNATURE, way: "hls" });
  assert.deepEqual(WAYS.map((way) => streamUrl("https://a.example", place, way)), [
    `https://a.example/whep/live/evening-talk?${SIGNATURE}`,
    `https://a.example/live/evening-talk.flv?${SIGNATURE}`,
    `https://a.example/live/evening-talk.m3u8?${SIGNATURE}`,
  ]);
  assert.equal(streamUrl("", parsePlace("/watch/a", ""), "flv"), "/live/a.flv");
  assert.equal(streamUrl("/stoa", parsePlace("/stoa/watch/a", ""), "flv"), "/stoa/live/a.flv");
  assert.deepEqual(parsePlace("/watch/%", "?way=pigeon"), { stream: "%", signature: "", way: undefined });
});

test("what was recorded has an address of its own, and how far back it is reads as a clock", () => {
  const place = parsePlace("/watch/talk", `?${SIGNATURE}`);
  assert.equal(recordedUrl("https://a.example", place, 1_797_487_057), `https://a.example/live/talk/recorded/index.m3u8?start=1797487057&${SIGNATURE}`);
  assert.deepEqual([0, 9.6, 65, 3_725].map(behindText), ["−0:00", "−0:10", "−1:05", "−62:05"]);
});

test("an address is signed once", () => {
  assert.equal(signed("/a?_HLS_msn=4", SIGNATURE), `/a?_HLS_msn=4&${SIGNATURE}`);
  assert.equal(signed(`/a?${SIGNATURE}`, "txSecret=other"), `/a?${SIGNATURE}`);
  assert.equal(signed("/a?txSerect=1&txTime=2", SIGNATURE), "/a?txSerect=1&txTime=2");
});

test("the link to the page is signed as the stream is", () => {
  assert.equal(watchLink("https://a.example", "talk", `http://10.0.0.1:7880/live/talk.flv?${SIGNATURE}`), `https://a.example/watch/talk?${SIGNATURE}`);
  const { stream, signature } = parsePlace(new URL(watchLink("https://a.example", "a.b", "/live/a.b.flv")).pathname, "");
  assert.deepEqual([stream, signature], ["a.b", ""]);
});

test("what worked is tried first, and what somebody chose alone", () => {
  assert.deepEqual(waysToTry(WAYS, undefined, undefined), ["whep", "flv", "hls"]);
  assert.deepEqual(waysToTry(WAYS, undefined, "flv"), ["flv", "whep", "hls"]);
  assert.deepEqual(waysToTry(WAYS, "hls", "flv"), ["hls"]);
});

test("a door's answer tells not yet, over, and not for you apart", () => {
  assert.equal(readAnswer(200, "").kind, "live");
  assert.equal(readAnswer(404, "{}").kind, "waiting");
  assert.equal(readAnswer(410, "{}").kind, "ended");
  for (const status of [429, 500, 503]) assert.equal(readAnswer(status, "").kind, "away");
  const refused = readAnswer(403, JSON.stringify({ detail: "the signed URL has expired", code: 4013 }));
  assert.deepEqual(refused, { kind: "refused", problem: { title: "This link does not let you watch.", advice: "It may be incomplete, expired or blocked. Ask for a new link.", code: "4013" } });
  for (const code of [1073, 1074]) assert.match(JSON.stringify(readAnswer(403, JSON.stringify({ code }))), /Your link is not the cause/);
});

test("figures are short, and say when there are none", () => {
  assert.deepEqual([undefined, 0.234, 0.996, 3.14].map(delayText), ["–", "230 ms", "1000 ms", "3.1 s"]);
  assert.equal(pictureText(1280, 720, 24.6), "1280×720 @ 25");
  assert.equal(pictureText(640, 360, undefined), "640×360");
  assert.equal(pictureText(0, 0, 0), "none");
  assert.equal(droppedText(3, 400), "3 of 400");
  assert.equal(droppedText(0, 0), "–");
});

test("the server is asked to transcode for WebRTC only by choice, or when nothing else plays", () => {
  const urls = (search: string) => {
    const place = parsePlace("/watch/a", search);
    return attempts("", place, place.way, undefined).map(({ url }) => url);
  };
  assert.deepEqual(urls(""), ["/whep/live/a?transcode=false", "/live/a.flv", "/live/a.m3u8", "/whep/live/a"]);
  assert.equal(urls(`?${SIGNATURE}`)[0], `/whep/live/a?${SIGNATURE}&transcode=false`);
  assert.deepEqual(urls("?way=whep"), ["/whep/live/a"]);
});

test("the offer of WHEP asks for stereo, once and only of Opus", () => {
  const offer = (opus: string) => `a=rtpmap:63 red/48000/2\r\na=fmtp:63 111/111\r\na=rtpmap:111 opus/48000/2\r\na=fmtp:111 ${opus}\r\n`;
  assert.equal(withStereo(offer("minptime=10")), offer("stereo=1;minptime=10"));
  assert.equal(withStereo(offer("minptime=10;stereo=1")), offer("minptime=10;stereo=1"));
});

test("the random name of an owned room is no title", () => {
  const owned = { title: "", call: true, room: `school--stoa-room-${"0".repeat(32)}` };
  const all = [owned, { ...owned, title: "Maths" }, { ...owned, room: "class" }, undefined];
  const titles = all.map((details) => titleOf("show", details));
  assert.deepEqual(titles, [undefined, "Maths", "class", "show"]);
});
