// The watch page: FLV and HLS in a browser, and invitations.

import { strict as assert } from "node:assert";
import { readFile } from "node:fs/promises";
import { join } from "node:path";

import { assertAccessible } from "../../harness/accessibility.mjs";
import { Browser } from "../../harness/browser.mjs";
import { Chatter, ok, rest } from "../../harness/chat.mjs";
import { OPEN_STREAMS, ROOT } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { adminToken, callPath, joinToken, token } from "../../harness/token.mjs";
import { until } from "../../harness/wait.mjs";
import { isLive, push } from "./kit/stream.mjs";
import { capture, Encoder, pageShows } from "./kit/switching.mjs";
import { plays, visitor } from "./kit/visitor.mjs";

const shared = stage({ node: { env: OPEN_STREAMS }, chromium: true });
/** Who watches hears of the end at once, and not when the connection is given up: that takes 15 s. */
const TOLD_WITHIN_MS = 10_000;
const PHONE = { width: 360, height: 740 };

const visit = (...args) => visitor(shared, ...args);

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
  assert.equal(await early.page.$(".talk:not([hidden])"), null, "a pushed stream has no chat until its card says so");
  await encoder.close("SIGTERM");
  await early.reads("The stream has ended.", TOLD_WITHIN_MS);
  later(push(rtmp(room), { size: "640x360" }));
  await plays(early, 640);
  early.assertSound();
});

extended("a page that has played HLS to its end says so, and plays the next show", shared, async ({ room, later }) => {
  const encoder = later(push(rtmp(room), { size: "320x180", fps: 10 }));
  const viewer = await visit(`/watch/${room}?way=hls`, later);
  await plays(viewer, 320);
  await encoder.close("SIGTERM");
  await viewer.reads("The stream has ended.");
  later(push(rtmp(room), { size: "320x180", fps: 10 }));
  await plays(viewer, 320);
});

extended("mpegts.js plays on when the encoder returns, also with another size and with B-frames", shared, async ({ room, later }) => {
  const { node } = shared;
  let encoder = later(new Encoder(node, room, "red"));
  await isLive(node, room);
  const { page } = await visit("/healthz", later);
  await page.addScriptTag({ path: join(ROOT, "web/node_modules/mpegts.js/dist/mpegts.js") });
  await page.evaluate((url) => {
    const video = Object.assign(document.body.appendChild(document.createElement("video")), { autoplay: true });
    const player = window.mpegts.createPlayer({ type: "flv", isLive: true, url }, { enableStashBuffer: false });
    player.attachMediaElement(video);
    player.load();
  }, `${node.http}/live/${room}.flv`);
  await pageShows(page, "mpegts.js", "red");
  const saved = later(await capture(`${node.http}/live/${room}.flv`, "returns.flv", { "user-agent": "Mozilla/5.0" }));

  const reordered = { size: "320x240", coder: ["-c:v", "libx264", "-preset", "ultrafast", "-bf", "2"] };
  for (const [colour, options] of [["green", {}], ["blue", reordered], ["red", {}]]) {
    await encoder.fail("SIGKILL");
    await until("the player to run out", () => page.$eval("video", (video) => video.readyState < video.HAVE_FUTURE_DATA));
    encoder = later(new Encoder(node, room, colour, options));
    await pageShows(page, "mpegts.js", colour);
  }
  assert.equal(await page.$eval("video", (video) => video.buffered.length), 1);
  const sequenceHeaders = (await readFile(saved.path, "latin1")).split("\x17\0\0\0\0\x01").length - 1;
  assert.equal(sequenceHeaders, 3, "flv.js stops at one that is repeated");
});

extended("the page shows a stream upright that only declares its rotation", shared, async ({ room, later }) => {
  later(push(rtmp(room), { size: "320x180", more: ["-metadata", "rotate=90"] }));
  await isLive(shared.node, room);
  await plays(await visit(`/watch/${room}`, later), 180);
});

extended("where browsers want a click before audio, it plays without and says so", shared, async ({ room, later }) => {
  const strict = later(await Browser.lightChromium(["--autoplay-policy=document-user-activation-required"]));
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

extended("an invitation opens the room for the viewer it names, and for nobody else", shared, async ({ room, later }) => {
  const ana = await visit(await callPath(room, "Ana", "&join=1"), later, { identity: "Ana" });
  await until("her to be in the call", () => ana.page.evaluate(() => document.body.dataset.view === "call"));
  const post = async (path, body, token) => {
    const headers = { "content-type": "application/json", ...(token && { authorization: `Bearer ${token}` }) };
    const answer = await fetch(`${shared.node.http}/v1${path}`, { method: "POST", headers, body: JSON.stringify(body) });
    return { status: answer.status, body: await answer.json() };
  };
  const host = await joinToken(room, "host", { roomAdmin: true });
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

extended("a viewer who is invited comes into the call in its own style, and watches again afterwards", shared, async ({ room, later }) => {
  const { node } = shared;
  const host = await adminToken(room);
  const headers = { authorization: `Bearer ${host}`, "content-type": "application/json" };
  assert.ok((await fetch(`${node.http}/twirp/livekit.RoomService/CreateRoom`, { method: "POST", headers, body: JSON.stringify({ name: room }) })).ok);
  const { stream } = (await rest(node, "POST", `/rooms/${room}/egress`, { token: host, body: { identity: "teacher", transcode: false } })).body;
  const viewer = await visit("/healthz", later, { size: PHONE });

  // The first reads of the details meet the rate limit.
  let reads = 0;
  await viewer.page.setRequestInterception(true);
  viewer.page.on("request", (request) => (request.url().endsWith("/details") && ++reads <= 2 ? request.respond({ status: 429 }) : request.continue()));
  await viewer.page.goto(`${node.http}/watch/${stream}`);
  await viewer.reads(room);

  await viewer.press("Ask to join");
  await viewer.page.keyboard.type("pupil-1\n");
  await viewer.reads("Cancel request");
  const identity = await viewer.page.evaluate((stream) => localStorage.getItem(`stoa.pass.${stream}`), stream).then((pass) => JSON.parse(Buffer.from(pass.split(".")[1], "base64url")).sub);
  await ok(node, "POST", `/rooms/${room}/invitations`, { token: host, body: { identity } });
  await viewer.reads("You are invited in.");
  await assertAccessible(viewer.page);

  await viewer.press("Join the call");
  await until("the call", () => viewer.page.$(".call"));
  assert.equal(await viewer.page.$eval(".call", (call) => getComputedStyle(call).display), "grid");
  await viewer.press("Leave");
  await viewer.reads("You are watching again.");
  // The invitation is still good. The button says "Ask to join" only until the chat has been read again.
  await viewer.reads("Join now");
  viewer.assertSound();
});
