// The job of a guest with an iPhone. WebKitGTK stands in for Safari. It has no WebRTC, so Chromium at a phone's size
// makes the calls.

import { strict as assert } from "node:assert";

import { Attendee } from "../../harness/admission.mjs";
import { backendToken, enroll, ok, signUp } from "../../harness/chat.mjs";
import { extended, extendedStage } from "../../harness/scenario.mjs";
import { grows, until } from "../../harness/wait.mjs";
import { ENTER, WebKitBrowser } from "../../harness/webkit.mjs";
import { putDetails, rtmp, SIGNED_PLAY, signature } from "../live/kit/details.mjs";
import { push } from "../live/kit/stream.mjs";

/** What Safari leaves of an iPhone SE. */
const UPRIGHT = { width: 375, height: 548 };
const TURNED = { width: 667, height: 311 };
const NARROW = { width: 360, height: 740, isMobile: true, hasTouch: true };
const FIELD = ".compose textarea";

// The light one reads no manifest.
const shared = extendedStage({ chromium: "full", node: { env: { ...SIGNED_PLAY, STOA_CHAT__SIGN_UP: "true" } } });
const asHost = (method, path, body) => ok(shared.node, method, `${path}?as=fay`, { token: backendToken(), body });

async function assertFits({ page }) {
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), NARROW.width);
}

async function seesAndHears({ page, identity }) {
  const received = async (source, figure) => {
    const [other] = window.stoa.room.remoteParticipants.values();
    return (await other?.getTrackPublication(source)?.track?.getReceiverStats())?.[figure] ?? 0;
  };
  await grows(`the frames of ${identity}`, () => page.evaluate(received, "camera", "framesDecoded"), 5);
  await grows(`the sound of ${identity}`, () => page.evaluate(received, "microphone", "bytesReceived"), 2_000);
}

/** The host opens the room, admits the guest, and ends the meeting after a talk. */
async function meet(room, guest, later, during) {
  const { token } = await asHost("POST", `/owned-rooms/${room}/token`);
  const address = `${shared.node.http}/?room=${room}#token=${token}`;
  const host = later(await Attendee.open(shared.chromium, address, "fay", { join: 1, camera: 1, mic: 1 }));
  await host.isWith();

  await guest.page.locator("input[name=name]").fill("Gus");
  await guest.page.tap(".join-form .primary");
  await guest.reads("Waiting for a host to let you in");
  await host.press("Admit Gus");
  for (const person of [host, guest]) await seesAndHears(person);
  await assertFits(guest);

  // With this extension, an iPhone would leave its picture lying on its side for recordings.
  const answer = await guest.page.evaluate(
    () => window.stoa.room.engine.pcManager.publisher.getRemoteDescription().sdp,
  );
  assert.match(answer, /^m=video/m);
  assert.doesNotMatch(answer, /video-orientation/);

  await during?.(host);
  await host.choose("End for all");
  await host.press("End for all");
  await guest.reads("The host ended the meeting.");
  assert.deepEqual([...host.errors(), ...guest.errors()], []);
}

/** iOS mutes the microphone for a telephone call, and does not give it back. */
async function loseMicrophone(guest, host) {
  const muteBySystem = () => {
    const track = window.stoa.room.localParticipant.getTrackPublication("microphone").track.mediaStreamTrack;
    Object.defineProperty(track, "muted", { value: true });
    track.dispatchEvent(new Event("mute"));
  };
  const isMuted = () => ![...window.stoa.room.remoteParticipants.values()][0].isMicrophoneEnabled;
  const comeBack = () => guest.page.evaluate(() => document.dispatchEvent(new Event("visibilitychange")));
  const pressTwice = async () => {
    await guest.page.keyboard.press("m");
    await guest.page.waitForFunction(() => !window.stoa.room.localParticipant.isMicrophoneEnabled);
    await guest.page.keyboard.press("m");
  };

  for (const recover of [comeBack, pressTwice]) {
    await guest.page.evaluate(muteBySystem);
    await guest.reads("Your device has muted the microphone.");
    await until("the host to see the mute", () => host.page.evaluate(isMuted));
    await recover();
    await until(`the microphone after ${recover.name}`, async () => !(await host.page.evaluate(isMuted)));
    await seesAndHears(host);
  }
}

const fitOf = (page, selector) => page.$eval(selector, (video) => getComputedStyle(video).objectFit);

/** A telephone call interrupts, the phone is turned for a slide, and the link is tapped once more. */
async function beInterrupted(guest, host, url) {
  const first = guest.page;
  assert.equal(await fitOf(first, ".tile[data-local=false] video"), "contain", "a laptop's picture is whole");
  await first.$$eval("audio, video", (all) => all.map((one) => one.pause()));
  await until("sound and pictures to play again", () =>
    first.$$eval("audio, video", (all) => all.every(({ paused, srcObject }) => !paused || !srcObject)),
  );
  await loseMicrophone(guest, host);

  await first.evaluate(() => Object.defineProperty(document, "fullscreenEnabled", { value: false }));
  await first.setViewport({ ...NARROW, ...TURNED });
  await host.press("Whiteboard");
  await first.waitForSelector(".board-bar");
  const heightOf = (selector) => first.$eval(selector, ({ clientHeight }) => clientHeight);
  await until("the board's page to have the stage's height", async () => {
    return (await heightOf(".board-desk")) === (await heightOf(".stage"));
  });
  await guest.choose("Full screen");
  await until("the bars to give way", async () => (await heightOf(".stage")) > 0.9 * TURNED.height);
  await first.tap(".show-bars");
  await first.waitForSelector(".bar", { visible: true });

  guest.page = Object.assign(await first.browserContext().newPage(), { lines: first.lines });
  guest.page.on("pageerror", ({ message }) => first.lines.push(`page error: ${message}`));
  await guest.page.setViewport(NARROW);
  await guest.page.goto(url);
  await guest.page.locator("input[name=name]").fill("Gus");
  await guest.page.tap(".join-form .primary");
  await guest.isWith("fay");
  await first.waitForSelector(".call", { hidden: true });
  await first.close();
  await host.isWith("Gus");
}

async function writeToHost(safari) {
  await signUp(shared.node, "gus");
  await safari.goto(`${shared.node.http}/#messages/c:fay:gus`);
  await safari.type("form input", "gus");
  await safari.type("input[type=password]", `password of gus${ENTER}`);
  await safari.type(FIELD, "Thank you");

  // The field stays above a keyboard that covers the page, and ignores zooming.
  const fieldBottomWith = (viewport) => {
    for (const [name, value] of Object.entries(viewport))
      Object.defineProperty(visualViewport, name, { value, configurable: true });
    visualViewport.dispatchEvent(new Event("resize"));
    return document.activeElement.getBoundingClientRect().bottom;
  };
  const usual = await safari.run(fieldBottomWith, {});
  assert.ok(usual > 300);
  assert.ok((await safari.run(fieldBottomWith, { height: 300, scale: 1 })) <= 300);
  assert.equal(await safari.run(fieldBottomWith, { height: 300, scale: 2 }), usual);
  await safari.type(FIELD, ENTER);
  await safari.reads("Thank you", ".said-log");

  await safari.run(() => document.querySelector(".compose button[aria-label*=voice i]").click());
  await until("a second to be recorded", () =>
    safari.run(() => /[1-9]/.test(document.querySelector(".recording-time").textContent)),
  );
  await safari.run(() => document.querySelector(".recording .primary").click());
  const stored = async () => (await asHost("GET", "/conversations/c:fay:gus/messages")).messages;
  const voice = await until("the voice message", async () => (await stored())[1]);
  assert.match(JSON.stringify(voice.content), /audio\/mp4/, "every iPhone plays MP4");
  assert.deepEqual(await safari.pageErrors(), []);
}

async function assertOpensFromHomeScreen(page) {
  const { manifest, errors } = await (await page.createCDPSession()).send("Page.getAppManifest");
  assert.deepEqual([manifest.startUrl, manifest.display, errors], [page.url(), "kStandalone", []]);
}

async function watchConcert(safari, guest, later) {
  const { page } = guest;
  // An iPhone has no Web Push in a tab.
  await page.setUserAgent("Mozilla/5.0 (iPhone; CPU iPhone OS 17_0 like Mac OS X)");
  await page.evaluateOnNewDocument(() => delete window.PushManager && delete window.Notification);
  const address = `${shared.node.http}/watch/concert?${signature("concert")}`;
  await putDetails(shared.node, "concert", { title: "Concert" });
  await page.goto(address);
  await guest.reads("Add to Home Screen");
  assert.equal(page.url(), address);
  await assertOpensFromHomeScreen(page);
  const icon = await fetch(await page.$eval("link[rel=apple-touch-icon]", ({ href }) => href));
  assert.equal(icon.headers.get("content-type"), "image/png");
  await page.goto("about:blank");

  later(push(rtmp(shared.node, "concert"), { size: "320x180", fps: 10 }));
  const playedS = () => {
    const played = document.querySelector("video")?.played;
    return played?.length ? played.end(played.length - 1) - played.start(0) : 0;
  };
  for (const way of ["flv", "hls"]) {
    await safari.goto(`${address}&way=${way}`);
    await grows(`the time played by ${way}`, () => safari.run(playedS), 2);
  }
}

extended("a guest with an iPhone joins two weeks' meetings, writes, and watches", shared, async ({ later }) => {
  await enroll(shared.node, ["fay"]);
  await ok(shared.node, "PUT", "/room-owners/fay", { token: backendToken() });
  const { room, url } = await asHost("POST", "/owned-rooms", { title: "Choir" });
  const schedule = { start: "2030-01-08T19:00", timeZone: "Europe/Berlin", durationMinutes: 45, weekly: true };
  await asHost("PUT", `/owned-rooms/${room}/schedule`, schedule);

  const guest = later(await Attendee.open(shared.chromium, url, "Gus", { camera: 1, mic: 1 }));
  for (const size of [TURNED, UPRIGHT]) {
    await guest.page.setViewport({ ...size, isMobile: true, hasTouch: true });
    await guest.reads("Add to calendar");
    const bottom = await guest.page.$eval(".join-form .primary", (button) => button.getBoundingClientRect().bottom);
    assert.ok(bottom <= size.height, `Join ends at ${bottom} of ${size.height}`);
  }
  assert.equal(await fitOf(guest.page, ".preview video"), "contain", "the preview shows all that is sent");
  await assertOpensFromHomeScreen(guest.page);
  const calendar = await guest.page.$eval("a[download='Choir.ics']", ({ href }) => decodeURIComponent(href));
  assert.match(calendar, /^RRULE:FREQ=WEEKLY/m);
  assert.ok(calendar.replaceAll("\r\n ", "").includes(url));
  await guest.page.setViewport(NARROW);
  await meet(room, guest, later, (host) => beInterrupted(guest, host, url));
  const safari = await WebKitBrowser.start(later, { autoplay: true });
  await writeToHost(safari);

  // A week later, the calendar's link leads to the waiting room again, until the host replaces it.
  await guest.page.goto(shared.node.http);
  await guest.reads("Join a meeting");
  await assertFits(guest);
  await guest.page.goto(url);
  await meet(room, guest, later);
  await asHost("POST", `/owned-rooms/${room}/link`);
  await safari.goto(url);
  await safari.reads("This link leads to no meeting.");

  await watchConcert(safari, guest, later);
});
