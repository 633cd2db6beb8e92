// The watch page: FLV and HLS in a browser, an egress started from a call, and a viewer who joins it.

import { strict as assert } from "node:assert";

import { Browser } from "../../harness/browser.mjs";
import { Chatter } from "../../harness/chat.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { token } from "../../harness/token.mjs";
import { push } from "./kit/stream.mjs";
import { until } from "../../harness/wait.mjs";

const shared = stage({ chromium: true });
/** Who watches hears of the end at once, and not when the connection is given up: that takes 15 s. */
const TOLD_WITHIN_MS = 10_000;
const PHONE = { width: 360, height: 740 };

/** A page with somebody in front of it, who looks for things by their words. */
async function visit(path, later, { identity = "viewer", size, browser = shared.chromium } = {}) {
  const page = await browser.open(`${shared.node.http}${path}`, size);
  later({ page, identity, close: () => page.close() });
  const words = () => page.evaluate(() => document.body.innerText);
  return {
    page,
    words,
    reads: (text, withinMs) => until(`${identity} to read “${text}”`, async () => (await words()).includes(text), withinMs),
    /** Presses the button in sight that is called so. */
    press: (label) =>
      until(`${identity} to press “${label}”`, () =>
        page.evaluate((label) => {
          const called = (button) => `${button.getAttribute("aria-label") ?? ""}\n${button.innerText}`;
          const button = [...document.querySelectorAll("button")].find((b) => b.checkVisibility() && !b.disabled && called(b).includes(label));
          button?.click();
          return Boolean(button);
        }, label)),
    /** Moving frames in sight, with their sizes. */
    pictures: () =>
      page.evaluate(() =>
        [...document.querySelectorAll("video")]
          .filter((video) => video.checkVisibility() && !video.paused && video.videoWidth > 0)
          .map((video) => ({ width: video.videoWidth, height: video.videoHeight, time: video.currentTime, muted: video.muted }))),
    assertSound: () => assert.deepEqual(page.lines.filter((line) => line.startsWith("page error")), []),
  };
}

/** Waits until one picture plays, and goes on. */
async function plays(viewer, width, seconds = 2) {
  const first = await until("a picture", async () => (await viewer.pictures())[0]);
  assert.equal(first.width, width);
  await until("the picture to go on", async () => (await viewer.pictures())[0]?.time >= first.time + seconds);
}

/** Waits until a page shows something, without a trace: to the page, `page.evaluate` is a click. */
async function appears(page, selector) {
  const session = await page.createCDPSession();
  const expression = `document.querySelector(${JSON.stringify(selector)})?.checkVisibility() ?? false`;
  await until(`${selector} to appear`, async () => (await session.send("Runtime.evaluate", { expression })).result.value);
  await session.detach();
}

const way = (viewer) => viewer.page.$eval(".screen", (screen) => screen.dataset.way);
const rtmp = (stream) => `rtmp://127.0.0.1:${shared.node.base + 11}/live/${stream}`;

scenario("what an encoder pushes plays by FLV and by HLS, and a page that was too early begins by itself", shared, async ({ room, later }) => {
  const early = await visit(`/watch/${room}`, later, { identity: "early" });
  await early.reads("Not live yet.");
  const encoder = later(push(rtmp(room), { size: "640x360" }));
  await plays(early, 640);
  for (const wanted of ["flv", "hls"]) {
    const viewer = await visit(`/watch/${room}?way=${wanted}`, later, { identity: wanted });
    await plays(viewer, 640);
    await until(`the page to say that it plays by ${wanted}`, async () => (await way(viewer)) === wanted);
    await viewer.press("Stats");
    await viewer.reads("640×360");
    viewer.assertSound();
  }
  assert.equal(await early.page.$(".talk:not([hidden])"), null, "nobody's room, nobody's chat");
  await encoder.close("SIGTERM");
  await early.reads("The stream has ended.", TOLD_WITHIN_MS);
  later(push(rtmp(room), { size: "640x360" }));
  await plays(early, 640);
  early.assertSound();
});

scenario("who watches a stream that is recorded goes back in it, and to the live video again", shared, async ({ room, later }) => {
  const headers = { authorization: `Bearer ${await token({ roomRecord: true }, { identity: "recorder" })}` };
  assert.equal((await fetch(`${shared.node.http}/v1/streams/${room}/recording`, { method: "PUT", headers })).status, 201);
  later(push(rtmp(room)));
  const past = async () => (await fetch(`${shared.node.http}/live/${room}/recorded/index.m3u8`)).text();
  await until("twenty pieces to be recorded", async () => (await past()).split("#EXTINF").length > 20);
  const viewer = await visit(`/watch/${room}`, later);
  await plays(viewer, 640);
  await viewer.press("Go back");
  const behind = () => viewer.page.$eval(".past-behind", (text) => text.checkVisibility() && text.innerText);
  await until("what has been to play", async () => /^−0:[1-5]\d$/.test(await behind()));
  await plays(viewer, 640);
  await viewer.press("Back to live");
  assert.equal(await behind(), false);
  await plays(viewer, 640);
  viewer.assertSound();
});

scenario("where browsers want a click before audio, it plays without and says so", shared, async ({ room, later }) => {
  const strict = later(await Browser.chromium(["--autoplay-policy=document-user-activation-required"]));
  later(push(rtmp(room)));
  const viewer = await visit(`/watch/${room}`, later, { browser: strict });
  await appears(viewer.page, ".screen-wake");
  await plays(viewer, 640);
  assert.equal((await viewer.pictures())[0].muted, true);
  const [button] = await viewer.page.$$(".screen-wake");
  assert.equal(await button.evaluate((b) => b.innerText), "Turn on audio");
  await button.click();
  await until("the sound to be on", async () => (await viewer.pictures())[0]?.muted === false);
  await until("the button to go", async () => !(await button.isVisible()));
});

scenario("a room goes live from its page, and a viewer asks to join, is let in, is in the video, and leaves again", shared, async ({ room, later }) => {
  const call = (name) => visit(`/?room=${room}&name=${name}&join=1`, later, { identity: name });
  const [ana, ben] = [await call("Ana"), await call("Ben")];
  for (const one of [ana, ben]) await until("both to see each other", async () => (await one.pictures()).length === 2);
  await ana.press("Go live");
  await ana.reads("Names in the video");
  await ana.page.evaluate(() => document.querySelector(".live-part .go-live").click());
  await ana.reads("People can watch now.");
  const link = await ana.page.$eval(".address input", (field) => field.value);
  const address = new URL(link);
  await ana.press("Close");
  for (const one of [ana, ben]) await until("everybody to see that it is live", () => one.page.$eval(".live-mark", (mark) => mark.innerText.startsWith("Live")));

  const eve = await visit(`${address.pathname}${address.search}`, later, { identity: "Eve" });
  await plays(eve, 1280);
  await eve.reads(room);
  await until("the host to see who watches", () => ana.page.$eval(".live-mark", (mark) => /· 1$/.test(mark.innerText)));
  await eve.page.type(".talk-name input", "Eve");
  await eve.page.keyboard.press("Enter");
  await eve.page.waitForSelector(".chat-form textarea", { visible: true });
  await eve.page.type(".chat-form textarea", "good evening");
  await eve.page.keyboard.press("Enter");
  await ana.reads("good evening");
  await eve.press("Like");
  await until("the like to be counted", () => eve.page.$eval(".like", (like) => like.innerText.trim() === "1"));

  await eve.press("Ask to join");
  await ana.reads("Eve watches, and asks to join.");
  await ana.press("Decline Eve");
  await eve.reads("the host did not let you in");
  await eve.press("Ask to join");
  await ana.press("Accept Eve");
  await eve.reads("You are invited in.");
  await until("the preview", async () => (await eve.pictures()).length === 1);
  await eve.press("Go on air");
  for (const one of [ana, ben, eve]) await until("three in the call", async () => (await one.pictures()).length === 3);
  assert.equal(await eve.page.$(".go-live"), null, "who was let in is no host");

  await eve.press("Leave");
  await eve.reads("You left the room, and watch again.");
  await plays(eve, 1280);
  assert.equal(new URL(eve.page.url()).pathname, address.pathname, "the address is the same");
  await until("two in the call", async () => (await ana.pictures()).length === 2);

  await ana.press("Live");
  await ana.press("End the stream");
  await ana.press("Really end it");
  await eve.reads("The stream has ended.");
  await until("nobody to be told that it is live", () => ben.page.evaluate(() => document.querySelector(".live-mark") === null));
  for (const one of [ana, ben, eve]) one.assertSound();
});

scenario("an invitation opens the room for the viewer it names, and for nobody else", shared, async ({ room, later }) => {
  const ana = await visit(`/?room=${room}&name=Ana&join=1`, later, { identity: "Ana" });
  await until("her to be in the call", () => ana.page.evaluate(() => document.body.dataset.view === "call"));
  const post = async (path, body, token) => {
    const headers = { "content-type": "application/json", ...(token && { authorization: `Bearer ${token}` }) };
    const answer = await fetch(`${shared.node.http}/v1${path}`, { method: "POST", headers, body: JSON.stringify(body) });
    return { status: answer.status, body: await answer.json() };
  };
  const host = (await post("/token", { room, identity: "host", name: "Host" })).body.token;
  const { stream } = (await post(`/rooms/${room}/egress`, {}, host)).body;
  const pass = async (name) => (await post(`/streams/${stream}/pass`, { name })).body;
  const [eve, mallory] = [await pass("Eve"), await pass("Mallory")];
  assert.notEqual(eve.identity, mallory.identity);
  assert.equal((await post(`/rooms/${room}/invitations`, { identity: mallory.identity }, mallory.token)).status, 403, "a viewer lets nobody in");
  assert.equal((await post(`/rooms/${room}/invitations`, { identity: eve.identity }, host)).status, 200);
  const listener = later(new Chatter(shared.node, mallory.identity, { token: mallory.token }));
  await listener.open();
  const { state } = await listener.ask({ liveJoin: { room } });
  const told = await until("everybody to be told", () => {
    const since = listener.pushes.flatMap(({ live }) => live?.messages ?? []);
    return [...(state.messages ?? []), ...since].map(({ content }) => content.custom).find((custom) => custom?.kind === "stoa.invited");
  });
  const { invitation } = JSON.parse(Buffer.from(told.data, "base64"));
  const accept = (token) => post(`/rooms/${room}/invitations/accept`, { invitation }, token);
  for (const token of [undefined, mallory.token, invitation, host]) assert.ok([401, 403].includes((await accept(token)).status));
  const admitted = await accept(eve.token);
  assert.equal(admitted.status, 200);
  const guest = later(await shared.chromium.join(shared.node, room, eve.identity, { token: admitted.body.token }));
  assert.equal(await guest.state(), "connected");
  for (const token of [eve.token, invitation]) {
    const refused = later(await shared.chromium.participant("intruder"));
    await assert.rejects(refused.connect(shared.node.ws, token));
  }
});

scenario("the page fits a phone, waiting and watching", shared, async ({ room, later }) => {
  const viewer = await visit(`/watch/${room}`, later, { size: PHONE });
  await viewer.reads("Not live yet.");
  const wide = () => viewer.page.evaluate(() => document.documentElement.scrollWidth);
  assert.ok((await wide()) <= PHONE.width);
  later(push(rtmp(room)));
  await plays(viewer, 640);
  assert.ok((await wide()) <= PHONE.width);
});
