// Tests of small pure helpers.

import assert from "node:assert/strict";
import { test } from "node:test";
import { badge, hue, initials } from "../call/model";
import { splitLinks } from "../chat/links";
import { continues, tidyMessage, type Message } from "../chat/message";
import { fileLink } from "../core/base";
import { groupDevices } from "../core/media/devices";
import { inviteLink, parseOptions, tidyName } from "../core/options";
import { retryDelay } from "../core/retry";
import { tokenRoom } from "../core/token";
import { fragmentToken } from "../join/invitation";
import { meterLevel } from "../join/meter";

test("the address says room, name, joining, and how many connections to use", () => {
  const options = parseOptions("?room=blue%20hall&name=Ana&join=1&single=0&mic=0");
  assert.deepEqual(options, { room: "blue hall", name: "Ana", join: true, single: false, camera: true, microphone: false });
});

test("the token of an invitation is read from the fragment", () => {
  assert.equal(fragmentToken("#token=a.b-c_d.e%0A"), "a.b-c_d.e");
  for (const hash of ["", "#", "#token=", "#messages"]) assert.equal(fragmentToken(hash), undefined);
});

test("an empty address asks for nothing", () => {
  assert.deepEqual(parseOptions(""), { room: undefined, name: undefined, join: false, single: undefined, camera: true, microphone: true });
});

test("a name is cut at the server's limit without breaking a character", () => {
  const cut = tidyName(`  ${"é".repeat(200)} `);
  assert.equal(new TextEncoder().encode(cut).length, 256);
  assert.equal(tidyName(" a \n b "), "a b");
});

test("an invite link brings the room back", () => {
  const link = inviteLink("https://example.org", "a&b ü/?");
  assert.equal(parseOptions(new URL(link).search).room, "a&b ü/?");
});

test("links become links, and nothing else does", () => {
  assert.deepEqual(splitLinks("see https://example.org/a?b=1, ok"), [
    { text: "see ", href: undefined },
    { text: "https://example.org/a?b=1", href: "https://example.org/a?b=1" },
    { text: ", ok", href: undefined },
  ]);
  assert.deepEqual(splitLinks("javascript:alert(1) <b>"), [{ text: "javascript:alert(1) <b>", href: undefined }]);
  assert.deepEqual(splitLinks(""), []);
});

test("a link keeps its own brackets, ends at a CJK full stop, and may be in capitals", () => {
  const links = (text: string) => splitLinks(text).flatMap(({ href }) => href ?? []);
  assert.deepEqual(links("(https://example.com/a_(b)) (https://example.com/c)."), ["https://example.com/a_(b)", "https://example.com/c"]);
  assert.deepEqual(links("https://例え.jp/パス。次は（https://example.com/d）"), ["https://例え.jp/パス", "https://example.com/d"]);
  assert.deepEqual(links("HTTPS://EXAMPLE.COM/A"), ["HTTPS://EXAMPLE.COM/A"]);
});

// Quadratic work on this input takes an hour, so the test would not end.
test("a million dots within a link stay in it, and those after it do not", () => {
  const dots = ".".repeat(1_000_000);
  const link = `https://example.org/${dots}a`;
  assert.deepEqual(splitLinks(link + dots), [
    { text: link, href: link },
    { text: dots, href: undefined },
  ]);
});

test("a message is trimmed and bounded; empty is none", () => {
  assert.equal(tidyMessage("  \n "), undefined);
  assert.equal(tidyMessage(` ${"x".repeat(5000)}`)?.length, 2000);
});

test("messages of one person in a row share a heading", () => {
  const message: Message = { id: "1", identity: "a", name: "A", local: false, text: "", sentAt: 0 };
  assert.equal(continues(undefined, message), false);
  assert.equal(continues(message, { ...message, sentAt: 1000 }), true);
  assert.equal(continues(message, { ...message, identity: "b" }), false);
  assert.equal(continues(message, { ...message, sentAt: 600_000 }), false);
});

test("a badge stays short", () => {
  assert.deepEqual([0, 7, 100].map(badge), ["", "7", "99+"]);
});

test("initials come from the first and the last word, whatever the script", () => {
  assert.deepEqual(["Ana Souza", "bo", "web-k3x", "グエン", "", "😀 x"].map(initials), ["AS", "B", "WK", "グ", "?", "😀X"]);
});

test("a hue is stable and on the circle", () => {
  assert.equal(hue("ana"), hue("ana"));
  assert.ok(["", "a", "zoë", "x".repeat(300)].every((identity) => hue(identity) >= 0 && hue(identity) < 360));
});

test("devices without an id are left out, those without a name get one", () => {
  const devices = groupDevices([
    { kind: "videoinput", deviceId: "", label: "" },
    { kind: "videoinput", deviceId: "v1", label: "" },
    { kind: "audioinput", deviceId: "a1", label: "Headset" },
  ]);
  assert.deepEqual(devices, { videoinput: [{ id: "v1", label: "Camera 1" }], audioinput: [{ id: "a1", label: "Headset" }], audiooutput: [] });
});

test("the pause before joining again grows, up to a limit", () => {
  assert.deepEqual([0, 1, 2, 20].map(retryDelay), [3, 6, 12, 30]);
});

test("a token names its room; anything else names none", () => {
  const payload = Buffer.from(JSON.stringify({ video: { room: "zoë" } })).toString("base64url");
  assert.equal(tokenRoom(` x.${payload}.y `), "zoë");
  assert.deepEqual(["", "abc", "a.b.c", `x.${Buffer.from("{}").toString("base64url")}.y`].map(tokenRoom), [undefined, undefined, undefined, undefined]);
});

test("the meter lifts quiet sound and stays within its scale", () => {
  assert.equal(meterLevel(0), 0);
  assert.ok(meterLevel(0.05) > 0.2);
  assert.equal(meterLevel(5), 1);
});

test("a file's link gets the page's prefix once, and other links stay", () => {
  for (const link of ["/v1/files/a/b?sig=c", "/stoa/v1/files/a/b?sig=c"]) assert.equal(fileLink("/stoa", link), "/stoa/v1/files/a/b?sig=c");
  for (const link of ["/library/a/cover.jpg", "https://a.example/v1/files/a/b", "data:image/png;base64,AA"]) assert.equal(fileLink("/stoa", link), link);
});
