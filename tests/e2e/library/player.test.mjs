// The player on a page of another origin, as an element and in a frame; and the console's tabs of the library.

import { strict as assert } from "node:assert";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { join } from "node:path";

import { chooseTab, openConsole } from "../../harness/console.mjs";
import { EAGER, ffmpeg, film, LibraryClient, LOCAL_URLS, scratch } from "../../harness/library.mjs";
import { OPEN_STREAMS } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { passOn } from "../live/kit/stream.mjs";
import * as operator from "../operators/page-kit.mjs";

const SECONDS = 20;
const env = { ...EAGER, ...OPEN_STREAMS, ...LOCAL_URLS, STOA_LIBRARY__PLAY__REFERERS: '["127.0.0.1"]' };
const shared = stage({ node: { env }, chromium: true });
const library = () => new LibraryClient(shared.node);
const source = () => (shared.source ??= film("harbour.mp4", { seconds: SECONDS, video: "testsrc2=s=160x90:r=5", audio: "sine=r=22050", more: ["-g", "5"] }));

/** An asset with two renditions, sprites and subtitles. */
function harbour() {
  return (shared.harbour ??= (async () => {
    const { id } = await library().upload(await source(), { name: "Harbour" });
    const renditions = [90, 54].map((height) => ({ height }));
    const task = await library().task({ input: { asset: id }, steps: [{ kind: "adaptive", parameters: { renditions } }, { kind: "sprites" }] });
    assert.equal(task.state, "done", JSON.stringify(task));
    await library().ask("PUT", `/v1/assets/${id}/subtitles/en`, Buffer.from("1\n00:00:00,000 --> 00:00:20,000\nGulls\n"));
    return { id, ...(await library().play(id)) };
  })());
}

/** A site of somebody else with this page. `window.heard` has the events of its player or frame. */
async function visit(later, html, host = "127.0.0.1") {
  const listen = `window.heard = [];
    for (const name of ["ready", "play", "pause", "ended", "error", "timeupdate"]) addEventListener(name, ({ detail }) => detail && heard.push({ event: name, ...detail }), true);
    addEventListener("message", ({ data }) => heard.push(data));`;
  const server = createServer((_, response) => response.writeHead(200, { "content-type": "text/html" }).end(`<!doctype html><script>${listen}</script>${html}`));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const page = await shared.chromium.open(`http://${host}:${server.address().port}/`, { width: 700, height: 450 });
  later({ page, identity: "visitor", close: () => page.close().finally(() => server.close().closeAllConnections()) });
  page.hears = (event, is = () => true) => until(`the event ${event}`, async () => (await page.evaluate(() => heard)).find((one) => one.event === event && is(one)));
  page.player = (look, ...args) => page.$eval("stoa-player", look, ...args);
  return page;
}

const element = (attributes, children = "") => `<script type="module" src="${shared.node.http}/player.js"></script><stoa-player ${attributes}>${children}</stoa-player>`;

scenario("a recording of a few frames plays to its end", shared, async ({ later }) => {
  const { id } = await library().upload(await film("blink.mp4", { seconds: 0.1, video: "testsrc2=s=160x90:r=30", audio: "sine=r=48000" }));
  const page = await visit(later, element(`asset="${id}" token="${(await library().play(id)).token}" autoplay muted`));
  await page.hears("ended");

  // Without an MP4, it plays by HLS.
  await library().ask("PUT", `/v1/assets/${id}/encryption`, {});
  await page.reload();
  await page.hears("ended");
});

scenario("a viewer who seeks with a revoked token is told at once", shared, async ({ later }) => {
  const { id } = await library().upload(await film("long.mp4", { seconds: 1_800, video: "color=s=64x36:r=1/4", audio: null, more: ["-g", "1"] }));
  const { token } = await library().ask("GET", `/v1/assets/${id}/play?viewer=ada`);
  const page = await visit(later, element(`asset="${id}" token="${token}" autoplay muted`));
  await page.hears("timeupdate");

  await library().ask("DELETE", "/v1/library/viewers/ada/urls");
  await page.player(({ video }) => (video.currentTime = 1_500));
  assert.equal((await page.hears("error")).reason, "forbidden");
  const segments = await page.evaluate(() => performance.getEntriesByType("resource").filter(({ name }) => name.includes(".m4s")).map(({ name }) => name));
  assert.ok(segments.length - new Set(segments).size < 3, "a refused segment is asked for again and again");
});

scenario("a viewer chooses quality, speed and subtitles, seeks by thumbnails and keys, and goes on where they left", shared, async ({ later }) => {
  const { id, token } = await harbour();
  const page = await visit(later, element(`asset="${id}" token="${token}"`));
  const { name, qualities } = await page.hears("ready");
  assert.deepEqual([name, qualities], ["Harbour", [90, 54]]);
  await page.click("stoa-player >>> [aria-label=Settings]");
  for (const [label, value] of [["Quality", "54"], ["Speed", "0.5"], ["Subtitles", "0"]]) await page.select(`stoa-player >>> [aria-label=${label}]`, value);
  await page.keyboard.press("Escape");
  await page.keyboard.press("5");
  await page.keyboard.press("k");
  await page.hears("play");
  const shown = ({ video }) => `${video.videoHeight} ${video.playbackRate} ${[...video.textTracks].find(({ mode }) => mode === "showing")?.activeCues[0]?.text}`;
  await until("the chosen rendition and subtitles", async () => (await page.player(shown)) === "54 0.5 Gulls");
  await page.keyboard.press("k");
  await page.keyboard.press("4");
  await page.hover("stoa-player >>> [aria-label=Position]");
  const sheet = await page.$eval("stoa-player >>> .thumbnail:not([hidden])", ({ style }) => style.backgroundImage.slice(5, -2));
  assert.match(await page.evaluate(async (url) => (await fetch(url)).headers.get("content-type"), sheet), /^image/);

  await until("the position to be kept", () => page.evaluate(() => /=8(\.|$)/.test(localStorage["stoa.player.positions"])));
  await page.reload();
  await until("playback to be where it was", () => page.player((player) => Math.round(player.currentTime) === 8));
  await page.player((player) => Object.assign(player, { quality: 54 }).setAttribute("token", "txSecret=0&txTime=0"));
  const { reason, currentTime } = await page.hears("error");
  assert.deepEqual([reason, Math.round(currentTime)], ["forbidden", 8]);
  await page.player((player, token) => player.setAttribute("token", token), token);
  await until("a new token to go on there", () => page.player((player) => player.video.readyState > 0 && Math.round(player.currentTime) === 8));
  await until("the chosen quality to come back", () => page.player(({ quality }) => quality === 54));
  assert.deepEqual(await page.evaluate(() => heard.filter(({ event, currentTime }) => event === "timeupdate" && currentTime === 0)), []);

  const next = await library().upload(await source(), { name: "Next" });
  const goOn = (player, id, token) => {
    player.video.playbackRate = 1.5;
    player.setAttribute("asset", id);
    player.setAttribute("token", token);
  };
  await page.player(goOn, next.id, (await library().play(next.id)).token);
  assert.equal((await page.hears("ready", ({ name }) => name === "Next")).playbackRate, 1.5);
});

scenario("a new token signs later requests without a reload, and a viewer's name stays in full screen", shared, async ({ later }) => {
  const { id, token } = await harbour();
  const page = await visit(later, element(`asset="${id}" token="${token}" resume="off"`, '<b slot="overlay">Ada</b>'));
  await page.hears("ready");
  const renewed = (await library().ask("GET", `/v1/assets/${id}/play?seconds=600`)).token;
  await page.player((player, token) => player.setAttribute("token", token), renewed);
  await until("the subtitles to get it", () => page.player(({ video }, token) => video.querySelector("track").src.endsWith(token), renewed));
  await page.player((player) => {
    for (const height of player.qualities) if (height !== player.video.videoHeight) player.quality = height;
  });
  const hasSigned = (token) => performance.getEntriesByType("resource").some(({ name }) => name.endsWith(`.m4s?${token}`));
  await until("a segment with the new token", () => page.evaluate(hasSigned, renewed));
  assert.equal(await page.evaluate(() => heard.filter(({ event }) => event === "ready").length), 1);

  await page.click("stoa-player >>> [aria-label='Full screen']");
  const isShown = (name) => name.assignedSlot.closest(":fullscreen") !== null && name.checkVisibility();
  await until("the name in full screen", () => page.$eval("b", isShown));
  assert.match(await page.$eval("b", (name) => getComputedStyle(name).textShadow), /^rgb\(0, 0, 0\)/);
  assert.equal(await page.player(({ video }) => video.disablePictureInPicture), true);
});

scenario("the frame from oEmbed obeys postMessage, and only allowed pages may show it", shared, async ({ later }) => {
  const address = library().url(`${(await harbour()).embed}&start=0:12&muted=1`);
  const [, description] = /<(.*)>.*json\+oembed/.exec((await fetch(address)).headers.get("link"));
  const { html, width, height } = await (await fetch(`${description}&maxwidth=320`)).json();
  assert.deepEqual([width, height], [320, 180]);
  assert.equal((await fetch(library().url("/v1/oembed?url=https://example.org/embed/AS_1"))).status, 404);
  const xml = await fetch(`${description}&format=xml`);
  assert.deepEqual([xml.status, (await xml.json()).name], [501, "UnsupportedRequest"]);
  const page = await visit(later, html);
  const send = (command, value) => page.evaluate((message) => frames[0].postMessage(message, "*"), { command, value });
  assert.equal((await page.hears("ready")).muted, true);
  await send("play");
  await page.hears("timeupdate", ({ currentTime }) => currentTime > 12);
  await send("pause");
  const frame = page.frames()[1];
  await frame.focus("stoa-player >>> .player");
  await page.keyboard.press("c");
  await until("subtitles under the frame's own policy", () => frame.$eval("stoa-player", ({ video }) => video.textTracks[0].cues?.[0]?.text === "Gulls"));
  await send("seek", SECONDS - 0.5);
  await send("play");
  await page.hears("ended");
  await send("quality", 1080);
  assert.match((await page.hears("error")).message, /0, 90, 54/);

  const stranger = await visit(later, html, "localhost");
  await until("the browser to refuse the frame", () => stranger.lines.some((line) => line.includes("frame-ancestors")));
});

extended("a viewer chooses the audio language, which outlasts a refused token", shared, async ({ later }) => {
  const more = ["-map", "0", "-map", "1", "-map", "1", "-filter:a:1", "volume=0", "-metadata:s:a:0", "language=eng", "-metadata:s:a:1", "language=deu"];
  const { id } = await library().upload(await film("dubbed.mp4", { size: "160x90", more }));
  const { token } = await library().play(id);
  const page = await visit(later, element(`asset="${id}" token="${token}" resume="off"`));
  assert.deepEqual((await page.hears("ready")).audioTracks, ["en", "de"]);

  await page.click("stoa-player >>> [aria-label=Settings]");
  assert.deepEqual(await page.$eval("stoa-player >>> [aria-label=Audio]", ({ options }) => [...options].map(({ text }) => text)), ["English", "Deutsch"]);
  await page.select("stoa-player >>> [aria-label=Audio]", "1");
  const isLoaded = () => performance.getEntriesByType("resource").some(({ name }) => /\/t2-.*\.m4s/.test(name));
  await until("a segment of the second language", () => page.evaluate(isLoaded));

  await page.player((player) => player.setAttribute("token", "txSecret=0&txTime=0"));
  await page.hears("error");
  await page.player((player, token) => player.setAttribute("token", token), token);
  await until("the player to be ready again", () => page.evaluate(() => heard.filter(({ event }) => event === "ready").length === 2));
  assert.equal(await page.player((player) => player.audioTrack), 1);
});

scenario("a viewer watches on when the video is replaced, and is told when it is deleted", shared, async ({ later }) => {
  // The player never holds all of so long a video.
  const lecture = (name, size) => film(name, { seconds: 1_800, video: `color=s=${size}:r=1/4`, audio: null, more: ["-g", "1"] });
  const [first, second] = await Promise.all([lecture("first.mp4", "64x36"), lecture("second.mp4", "96x54")]);
  const { id } = await library().upload(first);
  await library().ask("PUT", `/v1/assets/${id}/subtitles/en`, Buffer.from("1\n00:00:00,000 --> 00:30:00,000\nTides\n"));
  const page = await visit(later, element(`asset="${id}" token="${(await library().play(id)).token}" start="700" autoplay muted`));
  await until("the old video to play", () => page.player(({ video }) => video.currentTime > 700));
  await page.player(({ video }) => {
    video.playbackRate = 2;
    video.textTracks[0].mode = "showing";
  });

  const replacement = await library().ask("POST", "/v1/assets", { replaces: id });
  await library().ask("PUT", `/v1/assets/${replacement.id}/original`, await readFile(second));
  await until("the new video", async () => (await library().ask("GET", `/v1/assets/${id}`)).publication?.replacements === 1, library().withinMs);
  // A player that is still filling its buffer notices without a seek.
  await page.player(({ video }) => video.videoHeight === 36 && (video.currentTime = 1_500));
  await until("the new video to play on", () => page.player(({ video }) => video.videoHeight === 54 && video.currentTime > 700 && !video.paused));
  assert.deepEqual(await page.player(({ video }) => [video.playbackRate, video.textTracks[0].mode]), [2, "showing"]);
  assert.deepEqual(await page.evaluate(() => heard.filter(({ event }) => event === "error")), []);

  await library().ask("DELETE", `/v1/assets/${id}`);
  await page.player(({ video }) => (video.currentTime = 300));
  assert.equal((await page.hears("error")).reason, "notFound");
});

scenario("in a browser without the codec, the player says that it cannot play", shared, async ({ later }) => {
  const { id, token } = await harbour();
  // hls.js tests for another profile of H.264 whether it can run at all.
  const withoutBaseline = `<script>const isSupported = MediaSource.isTypeSupported; MediaSource.isTypeSupported = (type) => !/avc1\\.42c0/.test(type) && isSupported(type)</script>`;
  const page = await visit(later, withoutBaseline + element(`asset="${id}" token="${token}"`));
  assert.equal((await page.hears("error")).reason, "unsupported");
  assert.equal(await page.$eval("stoa-player >>> .notice", ({ textContent }) => textContent), "This browser cannot play this video.");
  assert.equal(await page.player((player) => player.play().catch(({ reason }) => reason)), "unsupported");
});

extended("the player waits for a live stream, and plays it when it begins", shared, async ({ room: stream, later }) => {
  const page = await visit(later, element(`stream="${stream}" autoplay muted`));
  assert.equal((await page.hears("error")).reason, "offline");
  await ffmpeg("-stream_loop", "15", "-i", await source(), "-c", "copy", join(scratch, "long.mp4"));
  later(await passOn(join(scratch, "long.mp4"), `rtmp://127.0.0.1:${shared.node.base + 11}/live/${stream}`));
  await until("frames", () => page.player(({ video }) => !video.paused && video.getVideoPlaybackQuality().totalVideoFrames > 2));
});

extended("an operator uploads, finds, edits, plays and inspects an asset in the console, on a phone", shared, async ({ later }) => {
  const page = await openConsole(shared.chromium, shared.node, "#library", { width: 360, height: 740 });
  later({ page, identity: "operator", close: () => page.close() });
  const reads = (words) => until(`the operator to read ${words}`, () => page.evaluate((words) => document.body.innerText.includes(words), words));
  const inSight = (selector, text) => until(`${text} to be there`, async () => {
    const find = (selector, text) => [...document.querySelectorAll(selector)].find((one) => one.checkVisibility() && !one.disabled && one.innerText.startsWith(text));
    return (await page.evaluateHandle(find, selector, text)).asElement();
  });
  const press = async (text) => (await inSight("button, a, summary", text)).evaluate((one) => one.click());
  const enter = async (label, value) => (await inSight("label", label)).evaluate(({ control }, value) => (control.value = value), value);
  const fits = async () => assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));

  const dark = await film("Night café.mp4", { seconds: 3, video: "color=black:s=160x90:r=5" });
  await (await page.waitForSelector('[aria-label="Files to upload"]')).uploadFile(dark);
  await enter("Words", "CAFE");
  await press("Search");
  await reads("1 asset\n");
  await fits();
  await press("Night café");
  await enter("Tags", "night, test");
  await press("Save");
  await reads("Saved.");
  assert.equal((await library().ask("GET", "/v1/assets?tag=night,test")).total, 1);
  await (await page.waitForSelector("stoa-player >>> .start")).click();
  await until("it to play", () => page.$eval("stoa-player", (player) => player.currentTime > 0));
  await press("Plays");
  await reads("1 play · 0:0");
  await press("Copy embed code");
  await reads(`<iframe src="${shared.node.http}/embed/AS_`);
  await press("New task");
  await (await page.waitForSelector("[name=job]")).select("inspect");
  await press("Start task");
  await page.waitForSelector('.lane [aria-label^="SolidColorScreen"]', { timeout: 0 });
  await fits();

  await chooseTab(page, "#tasks");
  await press("Templates and orchestrations");
  await enter("Try on", library().url("/healthz"));
  await press("Try");
  await reads("NotMedia");
  await press("Restart");
  await fits();
  await chooseTab(page, "#pages");
  await reads("No page has been recorded.");
  assert.deepEqual(page.lines.filter((line) => /^page error|Content Security/.test(line)), []);
});

scenario("an operator corrects subtitles in the console, finds what is said, and plays from there", shared, async ({ later }) => {
  const { id } = await library().upload(await source(), { name: "Tides" });
  const page = await openConsole(shared.chromium, shared.node, `#library/${id}`, operator.DESKTOP);
  later({ page, identity: "operator", close: () => page.close() });
  const upload = (last) => library().ask("PUT", `/v1/assets/${id}/subtitles/en`, Buffer.from(`WEBVTT\n\n00:01.000 --> 00:03.000\n<i>Welcome</i>\n\n00:12.000 --> 00:15.000\n${last}\n`));
  await upload("The exam is on Monday.");
  await operator.press(page, "Edit");
  await operator.retype(page, "[aria-label='Text of line 2']", "The exam on <span> is on Friday.");
  await operator.retype(page, "[aria-label='End of line 2']", "0:11");
  await operator.press(page, "Save", ".cue-editor");
  await operator.reads(page, "The line ends before it begins.");
  await operator.inspect(page, "subtitle-editor");

  // The draft outlasts a look at the list, and does not silently overwrite a colleague's work.
  await operator.press(page, "All assets");
  await upload("The exam is on Tuesday.");
  await operator.press(page, "Tides");
  await operator.retype(page, "[aria-label='End of line 2']", "0:16");
  await operator.press(page, "Save", ".cue-editor");
  await operator.reads(page, "This track has changed since you opened it.");
  await operator.press(page, "Save", ".cue-editor");
  await operator.reads(page, "Saved.", ".cue-editor");
  const served = await fetch(library().url((await library().play(id)).subtitles.en), { headers: { referer: shared.node.http } });
  assert.match(await served.text(), /<i>Welcome<\/i>.*00:16\.000\nThe exam on &lt;span&gt; is on Friday/s);

  await operator.press(page, "All assets");
  await operator.retype(page, "[name=query]", "friday exam");
  await page.select("[name=within]", "speech");
  await operator.press(page, "0:12 The exam on <span> is on Friday.");
  const firstPlayed = await until("the hit to play", () => page.$eval("stoa-player", ({ video }) => video.played.length > 0 && [video.played.start(0)]));
  assert.ok(Math.abs(firstPlayed[0] - 12) < 0.5, `it played from ${firstPlayed[0]} s`);
  assert.deepEqual(page.lines.filter((line) => /^page error|Content Security/.test(line)), []);
});
