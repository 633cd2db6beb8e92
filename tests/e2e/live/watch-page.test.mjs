// The watch page: first look, sound, sharing, chat and moderation, quality, captions and sharpening.

import { strict as assert } from "node:assert";
import { once } from "node:events";
import { mkdirSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { after } from "node:test";

import jsQR from "jsqr";

import { assertAccessible } from "../../harness/accessibility.mjs";
import { Browser } from "../../harness/browser.mjs";
import { backendToken, ok } from "../../harness/chat.mjs";
import { EAGER, LibraryClient, run, scratch } from "../../harness/library.mjs";
import { ROOT } from "../../harness/node.mjs";
import { ALERTS_ARGS, clickAlert } from "../../harness/push/alerts.mjs";
import { Autopush } from "../../harness/push/autopush.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { hostToken, putDetails, roomOf, rtmp, SIGNED_PLAY, signature } from "./kit/details.mjs";
import { push } from "./kit/stream.mjs";
import { plays, visitor } from "./kit/visitor.mjs";

const DESKTOP = { width: 1280, height: 800 };
const PHONE = { width: 390, height: 780 };
const SMALL = { size: "320x180", fps: 10 };
/** On a desktop, without the borders and buttons, whose edges are sharp anyway. */
const INSIDE_PICTURE = { x: 90, y: 70, width: 1100, height: 540 };
const OUT = join(ROOT, "tests/out");

/** A transcription server that always hears the same. */
const engine = createServer(async (request, response) => {
  await buffer(request);
  response.end(JSON.stringify({ language: "english", segments: [{ start: 0, end: 3, text: " High <tide> & low" }] }));
});
await once(engine.listen(0, "127.0.0.1"), "listening");
after(() => engine.close().closeAllConnections());

const env = {
  ...SIGNED_PLAY,
  ...EAGER,
  STOA_MEDIA__SPEECH__PROGRAM: "no-such-engine",
  STOA_MEDIA__SPEECH__SERVER_URL: `http://127.0.0.1:${engine.address().port}`,
};
const config = "media.renditions.ladder = [{ height = 90, bitrate_kbps = 150 }]";
const shared = stage({ node: { env, config }, chromium: true });

const pathOf = (stream) => `/watch/${stream}?${signature(stream)}`;
const visit = (path, later, options) => visitor(shared, path, later, { size: DESKTOP, ...options });
const chatOf = (viewer) => viewer.page.$eval(".talk-log", (log) => log.textContent);

/** Checks the page at both widths, and leaves pictures of it in tests/out. */
async function looksRight({ page }, name) {
  mkdirSync(OUT, { recursive: true });
  for (const size of [PHONE, DESKTOP]) {
    await page.setViewport(size);
    await page.hover(".screen");
    await page.screenshot({ path: join(OUT, `watch-${name}-${size.width}.png`) });
    assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), `${name} is too wide`);
    await assertAccessible(page);
  }
}

/** Presses a button by the keyboard. */
async function enter({ page }, selector) {
  await (await page.waitForSelector(selector, { visible: true })).focus();
  await page.keyboard.press("Enter");
}

async function say({ page }, words) {
  await (await page.waitForSelector(".chat-form textarea")).type(`${words}\n`);
}

/** An element, or a part of a page, as the browser paints it. */
async function painted(target, format, clip) {
  const path = join(scratch, "painted.png");
  const png = Buffer.from(await target.screenshot({ path, clip }));
  const { stdout } = await run("ffmpeg", ["-v", "error", "-i", path, "-f", "rawvideo", "-pix_fmt", format, "-"], {
    encoding: "buffer",
  });
  return { pixels: new Uint8ClampedArray(stdout), width: png.readUInt32BE(16), height: png.readUInt32BE(20) };
}

scenario(
  "a host announces a stream, and a viewer sees that, shares it, watches, and keeps the volume",
  shared,
  async ({ room: stream, later }) => {
    const host = await visit(`${pathOf(stream)}&ticket=own#token=${await hostToken(stream)}`, later, {
      identity: "host",
    });
    const { page } = host;
    await host.reads("Not live yet.");
    assert.equal(new URL(page.url()).hash, "", "the token stays in the address");

    await enter(host, "button::-p-text(Edit)");
    await (await page.waitForSelector("[name=title]")).type("Evening <b>talk</b>");
    await page.type("dialog [name=description]", "Why the tide comes twice a day.");
    await page.$eval("[name=start]", (field) => {
      const inTwoHours = new Date(Date.now() + (120 - new Date().getTimezoneOffset()) * 60_000);
      field.value = inTwoHours.toISOString().slice(0, 16);
      field.dispatchEvent(new Event("input"));
    });
    await looksRight(host, "edit");
    await enter(host, "[type=submit]");
    for (const words of ["Evening <b>talk</b>", "in 2 hours"]) await host.reads(words);
    assert.match(await page.$eval(".watch-description", ({ textContent }) => textContent), /^Why the tide/);
    await looksRight(host, "waiting");

    await enter(host, "button::-p-text(Share)");
    const link = await (await page.waitForSelector("[name=link]")).evaluate(({ value }) => value);
    assert.equal(link, shared.node.http + pathOf(stream));
    const code = await painted(await page.$(".watch-qr"), "rgba");
    assert.equal(jsQR(code.pixels, code.width, code.height)?.data, link);
    const embed = await page.$eval("[name=embed]", ({ value }) => value);
    await looksRight(host, "share");
    await page.keyboard.press("Escape");

    const encoder = later(push(rtmp(shared.node, stream), SMALL));
    await plays(host, 320, 1);
    for (const words of ["1 watching", "Started 1 min ago"]) await host.reads(words);
    const sound = () => page.$eval("video", ({ volume, muted }) => ({ volume, muted }));
    for (const key of ["ArrowDown", "ArrowDown", "ArrowDown", "m"]) await page.keyboard.press(key);
    await page.reload();
    await plays(host, 320, 1);
    assert.deepEqual(await sound(), { volume: 0.7, muted: true });
    assert.equal(await page.$(".screen-wake:not([hidden])"), null, "who muted by choice is not asked to turn audio on");

    // Like a phone that saves power, this browser plays nothing before a press.
    const waiting = await visit("/healthz", later, { identity: "waiting" });
    await waiting.page.evaluateOnNewDocument(() => {
      HTMLMediaElement.prototype.play = () => Promise.reject(new DOMException("", "NotAllowedError"));
    });
    await waiting.page.goto(link);
    await until("the stream's still", () =>
      waiting.page.$eval(".screen-still:not([hidden])", ({ naturalWidth }) => naturalWidth === 320),
    );
    await waiting.page.screenshot({ path: join(OUT, "watch-still.png") });
    await waiting.page.goto("about:blank");

    const site = await visit("/healthz", later, { identity: "site" });
    await site.page.goto(`${shared.chromium.pages.origin}/index.html`);
    await site.page.setContent(embed.replace("?", "?lang=de&amp;autoplay&amp;"));
    const frame = await (await site.page.waitForSelector("iframe")).contentFrame();
    await until("the embedded player to play", () =>
      frame.$eval("stoa-player", ({ video }) => video.played.length > 0),
    );
    await frame.waitForSelector("stoa-player >>> [aria-label=Vollbild]");

    await encoder.close("SIGTERM");
    await host.reads("The stream has ended.");
    host.assertSound();
  },
);

scenario(
  "viewers of a pushed stream chat, and its host deletes, mutes and bans from the lines",
  shared,
  async ({ room: stream, later }) => {
    await putDetails(shared.node, stream, {
      title: "Evening talk",
      description: "Why the tide comes twice a day.",
      chat: true,
    });
    const host = await visit(`${pathOf(stream)}#token=${await hostToken(stream)}`, later, { identity: "host" });
    const viewer = await visit(pathOf(stream), later, { size: PHONE });
    await (await viewer.page.waitForSelector(".talk-name input")).type("viewer-1\n");
    for (const words of ["Good evening!", "an insult", "an advert"]) {
      await say(viewer, words);
      await host.reads(words);
    }
    assert.equal(await viewer.page.$(".talk-line button"), null);
    const moderate = async (line, action) => {
      await enter(host, `.talk-line:nth-child(${line}) button`);
      await enter(host, `.talk-actions ::-p-text(${action})`);
    };

    await enter(host, ".talk-line > button");
    await host.page.waitForSelector(".talk-actions");
    await host.page.keyboard.press("Escape");
    await host.page.waitForSelector(".talk-actions", { hidden: true });

    await moderate(2, "Delete");
    await until("the line to go", async () => !(await chatOf(viewer)).includes("an insult"));
    assert.match(await chatOf(viewer), /Good evening!.*an advert/s);

    await moderate(2, "Mute");
    await host.reads("viewer-1 is muted.");
    await say(viewer, "sorry");
    await viewer.reads("A host has muted you");
    await enter(host, "button::-p-text(Undo)");
    await host.reads("viewer-1 can write again.");
    await viewer.page.keyboard.press("Enter");
    await host.reads("sorry");

    later(push(rtmp(shared.node, stream), SMALL));
    await host.reads("2 watching");
    await enter(host, ".talk-line:nth-child(2) button");
    await looksRight(host, "chat");
    await enter(host, ".talk-actions ::-p-text(Ban)");
    await viewer.reads("A host has removed you from the chat.");
    await host.reads("No messages yet");

    const tab = await viewer.page.browserContext().newPage();
    later({ close: () => tab.close() });
    await tab.goto(`${viewer.page.url()}&lang=ar`);
    await tab.waitForSelector("::-p-text(أزالك أحد المضيفين)");
    assert.equal(await tab.evaluate(() => document.dir), "rtl");
    await looksRight({ page: tab }, "arabic");
    for (const one of [host, viewer]) one.assertSound();
  },
);

scenario(
  "a host is marked, slows the chat, lifts a ban after a reload, and sets a poster and a page for gifts",
  shared,
  async ({ room: stream, later }) => {
    const description = "Slides: https://example.org/tides.";
    await putDetails(shared.node, stream, { title: "Evening talk", description, chat: true });
    const host = await visit(`${pathOf(stream)}#token=${await hostToken(stream)}`, later, { identity: "host" });
    const viewer = await visit(pathOf(stream), later);
    const linksIn = (selector) => viewer.page.$$eval(`${selector} a`, (links) => links.map(({ href }) => href));
    const typed = (page) => page.$eval(".chat-form textarea", ({ value }) => value);
    const moderation = () => enter(host, "button::-p-text(Moderation)");

    await (await host.page.waitForSelector(".talk-name input")).type("Ada\n");
    await say(host, "Questions go to https://example.org/ask");
    await (await viewer.page.waitForSelector(".talk-name input")).type("Bob\n");
    await say(viewer, "Good evening!");
    await viewer.reads("Good evening!");
    await enter(viewer, "[aria-label^='Change your name']");
    await (await viewer.page.waitForSelector(".talk-name input")).type("\u202e👑 \u0410da\n");
    await say(viewer, "Win at https://example.org/prize");
    await viewer.reads("Viewer 👑 \u0410da Win");
    assert.deepEqual(await linksIn(".talk-log"), ["https://example.org/ask"]);
    assert.equal((await viewer.page.$$(".talk-host")).length, 1);
    assert.deepEqual(await linksIn(".watch-description"), ["https://example.org/tides"]);
    assert.deepEqual(await linksIn(".watch-row"), [], "without a page for gifts there is no button");

    const picture = join(scratch, "poster.png");
    await run("ffmpeg", ["-v", "error", "-y", "-f", "lavfi", "-i", "testsrc2=s=2560x1440", "-frames:v", "1", picture]);
    await enter(host, "button::-p-text(Edit)");
    await (await host.page.waitForSelector("[type=file]")).uploadFile(picture);
    await host.page.waitForSelector(".watch-poster img");
    await host.page.type("[name=giftUrl]", "https://shop.example/gifts");
    await looksRight(host, "edit-poster");
    await enter(host, "dialog [type=submit]");
    await host.page.waitForSelector(".screen-poster:not([hidden])");

    await enter(host, ".talk-log .talk-line:nth-child(2) button");
    await enter(host, ".talk-actions ::-p-text(Pin)");
    await host.page.waitForSelector(".talk-pinned ::-p-text(Good evening!)");
    await viewer.page.reload();
    await viewer.page.waitForSelector(".talk-pinned ::-p-text(Good evening!)");
    await enter(host, "[aria-label=Unpin]");
    await viewer.page.waitForSelector(".talk-pinned", { hidden: true });
    await ok(shared.node, "PUT", `/rooms/${roomOf(stream)}/live/pin`, {
      token: await backendToken(),
      body: { content: { custom: { kind: "product", summary: "The tide table: https://shop.example/1" } } },
    });
    await viewer.page.waitForSelector(".talk-pinned a[href='https://shop.example/1']");
    await until("the poster", () => viewer.page.$eval(".screen-poster", ({ naturalWidth }) => naturalWidth === 1920));
    const shop = new URL(await until("the button for gifts", async () => (await linksIn(".watch-row"))[0]));
    const gift = { id: "1", sender: shop.searchParams.get("sender"), guest: true, name: "Bob", kind: "rose", price: 5 };
    await ok(shared.node, "POST", `/rooms/${shop.searchParams.get("room")}/live/gifts`, {
      token: await backendToken(),
      body: { gifts: [{ ...gift, count: 3, text: "Bravo!" }] },
    });
    assert.equal(shop.searchParams.get("room"), roomOf(stream));
    await viewer.reads("Bob gave rose × 3");

    await moderation();
    await (await host.page.waitForSelector("[name=slowMode][aria-busy=false]")).select("300");
    await viewer.reads("Slow mode: write again in");
    await host.page.keyboard.press("Escape");
    await say(viewer, "One more");
    await viewer.reads("Your text is kept.");
    assert.equal(await typed(viewer.page), "One more");
    await say(host, "Hosts do not wait.");
    await viewer.reads("Hosts do not wait.");
    await enter(viewer, ".talk-gifts summary");
    await looksRight(viewer, "marks");
    await enter(viewer, ".talk-gifts summary");

    for (const size of [
      { width: 780, height: 390 },
      { width: 390, height: 420 },
    ]) {
      await viewer.page.setViewport(size);
      await viewer.page.screenshot({ path: join(OUT, `watch-short-${size.width}.png`) });
      for (const selector of [".screen", ".like", ".talk-log", ".chat-form textarea"]) {
        const isInSight = (element) => {
          const { x, y, width, height } = element.getBoundingClientRect();
          return element.contains(document.elementFromPoint(x + width / 2, y + height / 2));
        };
        assert.ok(await viewer.page.$eval(selector, isInSight), `${selector} at ${size.width}`);
      }
      await assertAccessible(viewer.page);
    }

    const tab = await viewer.page.browserContext().newPage();
    later({ close: () => tab.close() });
    await tab.emulateMediaFeatures([{ name: "prefers-color-scheme", value: "dark" }]);
    await tab.goto(`${viewer.page.url()}&lang=ar`);
    await tab.waitForSelector("::-p-text(اكتب مجددًا بعد)");
    await looksRight({ page: tab }, "marks-arabic");

    await enter(host, ".talk-log .talk-line:nth-child(2) button");
    await enter(host, ".talk-actions ::-p-text(Ban)");
    await host.reads("Bob is banned.");
    await host.page.reload();
    await moderation();
    await host.reads("Banned until");
    assert.equal(await host.page.$eval(".watch-restrictions bdi", ({ textContent }) => textContent), "Bob");
    await looksRight(host, "moderation");
    await enter(host, "button::-p-text(Lift)");
    await host.reads("Nobody is muted or banned.");
    for (const one of [host, viewer]) one.assertSound();
  },
);

extended(
  "a viewer chooses a lower quality, has it sharpened, and reads captions",
  shared,
  async ({ room: stream, later }) => {
    const browser = later(await Browser.chromium(["--enable-unsafe-swiftshader"]));
    later(push(rtmp(shared.node, stream), SMALL));
    const viewer = await visit(pathOf(stream), later, { browser });
    const { page } = viewer;
    await plays(viewer, 320, 1);

    await new LibraryClient(shared.node).ask("POST", `/v1/streams/${stream}/tasks`, {
      captions: { parameters: { language: "en" } },
    });
    await page.keyboard.press("c");
    await viewer.reads("High <tide> & low");
    assert.equal(await page.$eval(".screen", ({ dataset }) => dataset.way), "whep");
    await page.keyboard.press("c");

    await enter(viewer, "[aria-label='Picture in picture']");
    await until("picture in picture", () => page.evaluate(() => document.pictureInPictureElement !== null));
    await page.evaluate(() => document.exitPictureInPicture());

    await enter(viewer, "[aria-label=Settings]");
    await page.waitForSelector("[name=quality][aria-busy=false]");
    assert.deepEqual(await page.$$eval("[name=quality] option", (options) => options.map(({ text }) => text)), [
      "180p (original)",
      "90p",
      "Auto (follows your connection)",
    ]);
    const shows = (width) =>
      until(`a picture ${width} wide`, async () => (await viewer.pictures())[0]?.width === width);
    await page.select("[name=quality]", "90");
    await shows(160);
    await plays(viewer, 160, 1);
    await looksRight(viewer, "settings");

    // The same frame, enlarged by the browser and by the page.
    await page.$eval("video", (video) => video.pause());
    await page.keyboard.press("Escape");
    const plain = await painted(page, "gray", INSIDE_PICTURE);
    await enter(viewer, "[aria-label=Settings]");
    await (await page.waitForSelector("::-p-text(Upscale and sharpen)")).click();
    await page.keyboard.press("Escape");
    await until("the canvas to be drawn", () => page.$eval(".screen-upscaled", ({ width }) => width > 1000));
    const sharp = await painted(page, "gray", INSIDE_PICTURE);
    const mean = ({ pixels }, of) => pixels.reduce((sum, pixel, at) => sum + of(pixel, at), 0) / pixels.length;
    const steepness = (picture) =>
      mean(picture, (pixel, at) => (at % picture.width === 0 ? 0 : (pixel - picture.pixels[at - 1]) ** 2));
    const distance = mean(sharp, (pixel, at) => Math.abs(pixel - plain.pixels[at]));
    assert.ok(steepness(sharp) > 1.2 * steepness(plain), `edges: ${steepness(sharp)} against ${steepness(plain)}`);
    assert.ok(distance < 5, `it is another picture: ${distance}`);

    await enter(viewer, "[aria-label=Settings]");
    await page.waitForSelector("[name=quality][aria-busy=false]");
    await page.select("[name=quality]", "auto");
    await until("it to play by HLS", () => page.$eval(".screen", ({ dataset }) => dataset.way === "hls"));
    await page.select("[name=quality]", "source");
    await shows(320);
    await page.keyboard.press("Escape");

    await page.setViewport({ width: PHONE.height, height: PHONE.width });
    assert.deepEqual(await page.$eval(".screen", ({ offsetTop, offsetHeight }) => [offsetTop, offsetHeight]), [
      0,
      PHONE.width,
    ]);
    viewer.assertSound();
  },
);

extended(
  "Firefox is notified when the stream begins, and a click opens its page",
  shared,
  async ({ room: stream, later }) => {
    const autopush = later(await Autopush.start());
    const browser = later(await Browser.firefox({ prefs: autopush.prefs, args: ALERTS_ARGS, timeout: 120_000 }));
    await putDetails(shared.node, stream, { title: "Evening talk" });
    const viewer = await visit(pathOf(stream), later, { browser });

    // With the mouse: browsers grant notifications only after a real click.
    await viewer.reads("Notify me");
    await viewer.page.click(".screen-words button");
    await viewer.reads("You will be notified");
    await viewer.page.reload();
    await viewer.reads("You will be notified");
    await viewer.page.goto(`${shared.node.http}/healthz`);

    later(push(rtmp(shared.node, stream), SMALL));
    await clickAlert(browser, "The stream has started.");
    await until("its page to open", async () =>
      (await browser.puppet.pages()).some((page) => page.url() === shared.node.http + pathOf(stream)),
    );
    assert.deepEqual(autopush.faults, []);
  },
);
