// The call page in real browsers: two tabs, video, a chat message.

import { strict as assert } from "node:assert";
import { readFile } from "node:fs/promises";

import { VERSION } from "../harness/package.mjs";
import { extended, scenario, stage } from "../harness/scenario.mjs";
import { callPath } from "../harness/token.mjs";
import { until } from "../harness/wait.mjs";

const shared = stage({ chromium: true });

/** Largest frame counts of the page's moving frames. */
const pictures = (page) =>
  page.evaluate(() =>
    [...document.querySelectorAll("video")].map((video) => ({
      width: video.videoWidth,
      frames: video.getVideoPlaybackQuality?.().totalVideoFrames ?? 0,
      paused: video.paused,
    })));

async function tab(room, name, later) {
  const page = await shared.chromium.open(shared.node.http + (await callPath(room, name, "&join=1")));
  later({ page, identity: name, close: () => page.close() });
  return page;
}

scenario("two tabs of the demo page see each other and chat", shared, async ({ room, later }) => {
  const ana = await tab(room, "Ana", later);
  const ben = await tab(room, "Ben", later);
  for (const page of [ana, ben]) {
    await until("two moving pictures: oneself and the other", async () => {
      const moving = (await pictures(page)).filter((p) => p.width > 0 && p.frames > 10 && !p.paused);
      return moving.length >= 2;
    });
  }
  for (const [page, name] of [[ana, "Ben"], [ben, "Ana"]]) {
    await until(`the name of ${name}`, () => page.evaluate((name) => document.body.innerText.includes(name), name));
  }
  const field = await until("a field for chat", () => chatField(ana));
  await field.type("good morning from Ana");
  await field.press("Enter");
  await until("the message to arrive", async () => {
    await chatField(ben);
    return ben.evaluate(() => document.body.innerText.includes("good morning from Ana"));
  });

  // A turned iPhone shows the page beside its notch, and its keyboard leaves 160 pixels.
  await ben.setViewport({ width: 844, height: 340 });
  await (await ben.createCDPSession()).send("Emulation.setSafeAreaInsetsOverride", { insets: { left: 47, right: 47 } });
  const turned = await ben.$eval(".call", (call) => ({
    sides: [call.getBoundingClientRect().left, call.getBoundingClientRect().right],
    ground: getComputedStyle(document.body).backgroundColor,
    bars: document.querySelector("meta[name=theme-color]").content,
  }));
  assert.deepEqual(turned, { sides: [47, 797], ground: "rgb(16, 19, 22)", bars: "rgb(16, 19, 22)" });
  await ben.focus(".chat textarea");
  await ben.setViewport({ width: 844, height: 160 });
  await until("room for messages", () => ben.$eval(".chat-log", (log) => log.clientHeight > 80));
  await ben.setViewport({ width: 844, height: 340 });
  await ben.waitForSelector(".bar", { visible: true });
  for (const page of [ana, ben]) {
    assert.deepEqual(page.lines.filter((line) => line.startsWith("page error")), []);
  }
});

/** A page whose browser answers for camera and microphone when the test says so, and tells which tracks it gave. */
async function slowDevices(room, later) {
  const page = await shared.chromium.open("about:blank");
  later({ page, identity: "slow", close: () => page.close() });
  await page.evaluateOnNewDocument(() => {
    const ask = navigator.mediaDevices.getUserMedia.bind(navigator.mediaDevices);
    window.given = [];
    window.waiting = [];
    navigator.mediaDevices.getUserMedia = (wanted) =>
      new Promise((resolve, reject) => {
        window.waiting.push((refusal) => {
          if (refusal) return reject(new DOMException("refused by the test", refusal));
          ask(wanted).then((stream) => {
            window.given.push(...stream.getTracks());
            resolve(stream);
          }, reject);
        });
      });
  });
  await page.goto(shared.node.http + (await callPath(room, "Ana")), { waitUntil: "load" });
  const devices = {
    page,
    asked: () => until("the browser to be asked for devices", () => page.evaluate(() => window.waiting.length > 0)),
    answer: (refusal) => page.evaluate((refusal) => window.waiting.splice(0).forEach((answer) => answer(refusal)), refusal),
    tracks: () => page.evaluate(() => window.given.map((track) => track.readyState)),
    join: async () => {
      await devices.asked();
      await press(page, "Join");
      await page.waitForSelector(".bar");
    },
  };
  return devices;
}

/** Presses the button in sight that is called so. */
const press = (page, label) =>
  until(`“${label}” to be pressed`, () =>
    page.evaluate((label) => {
      const called = (button) => button.getAttribute("aria-label") ?? button.innerText.trim();
      const button = [...document.querySelectorAll("button, a")].find((one) => one.checkVisibility() && !one.disabled && called(one).startsWith(label));
      button?.click();
      return Boolean(button);
    }, label));

const reads = (page, words) => until(`the page to say “${words}”`, () => page.evaluate((words) => document.body.innerText.includes(words), words));
const sound = (page) => assert.deepEqual(page.lines.filter((line) => line.startsWith("page error")), []);

extended("who joins before the devices have answered is seen and heard when they do, and leaves none open", shared, async ({ room, later }) => {
  const ben = await tab(room, "Ben", later);
  const ana = await slowDevices(room, later);
  await ana.join();
  await ana.page.waitForSelector("[aria-label='Camera, starting'][aria-pressed=true]");
  await ana.answer();
  await until("ben to see her", async () => (await pictures(ben)).filter((p) => p.width > 0 && p.frames > 5).length === 2);
  await until("ben to hear her", () => ben.evaluate(() => [...window.stoa.room.remoteParticipants.values()].some((one) => one.isMicrophoneEnabled)));
  assert.deepEqual(await ana.tracks(), ["live", "live"]);
  await press(ana.page, "Leave");
  await reads(ana.page, "You left the room.");
  assert.deepEqual(await ana.tracks(), ["ended", "ended"]);
  sound(ana.page);
});

extended("an answer after the call opens nothing, and a refusal in the call is told there", shared, async ({ room, later }) => {
  const ana = await slowDevices(room, later);
  await ana.join();
  await press(ana.page, "Leave");
  await reads(ana.page, "You left the room.");
  await ana.answer();
  await until("the late tracks to be closed", async () => {
    const tracks = await ana.tracks();
    return tracks.length === 2 && tracks.every((state) => state === "ended");
  });
  const ben = await slowDevices(room, later);
  await ben.join();
  // After a refusal of both at once, the page asks for each.
  await until("the refusal to be told", async () => {
    await ben.answer("NotAllowedError");
    return ben.page.evaluate(() => document.body.innerText.includes("The browser may not use your camera."));
  });
  await ben.page.waitForSelector("[aria-label=Camera][aria-pressed=false]");
  await press(ben.page, "Camera");
  await ben.asked();
  await ben.answer();
  await until("his camera to be on", async () => (await pictures(ben.page)).some((p) => p.frames > 5));
  for (const { page } of [ana, ben]) sound(page);
});

extended("one press does not end a call: the logo leads nowhere, and Back asks first", shared, async ({ room, later }) => {
  const ben = await tab(room, "Ben", later);
  const ana = await shared.chromium.open(shared.node.http + (await callPath(room, "Ana")));
  later({ page: ana, identity: "Ana", close: () => ana.close() });
  await until("the tab to keep the link's token", () => !ana.url().includes("#token"));
  await ana.goto(`${ana.url()}#messages`);
  await press(ana, "Meetings");
  await press(ana, "Join");
  await ana.waitForSelector(".bar");
  assert.equal(await ana.$(".call a[href='/']"), null);
  const address = ana.url();
  assert.equal(new URL(address).searchParams.get("room"), room);
  for (const answer of ["Stay", "Leave"]) {
    await ana.evaluate(() => history.back());
    await reads(ana, "Leave the call?");
    await until("the address of the call to be back", () => ana.url() === address);
    await press(ana, answer);
    if (answer === "Leave") await reads(ana, "You left the room.");
    else assert.equal(await ana.evaluate(() => window.stoa.room.state), "connected");
  }
  await until("ben to be alone", () => ben.evaluate(() => window.stoa.room.remoteParticipants.size === 0));
  sound(ana);
});

extended("after a long outage the call comes back by itself, with its chat and what was being written", shared, async ({ room, later }) => {
  const ana = await tab(room, "Ana", later);
  await ana.waitForSelector(".bar");
  const field = await until("a field for chat", () => chatField(ana));
  await field.type("before the outage");
  await field.press("Enter");
  await reads(ana, "before the outage");
  await field.type("half a thought");
  await shared.node.end("SIGKILL");
  await until("the page to give the connection up", () => ana.evaluate(() => document.body.dataset.view === "ended"), 120_000);
  await shared.node.spawn();
  await until("the call to be back", () => ana.evaluate(() => document.body.dataset.view === "call"));
  await reads(ana, "before the outage");
  assert.equal(await ana.$eval(".chat textarea", (field) => field.checkVisibility() && field.value), "half a thought");
  sound(ana);
});

scenario("a page that finds a newer server reloads itself once, but not over unsent input, a frame or a player", shared, async ({ later }) => {
  const page = await shared.chromium.open("about:blank");
  later({ page, identity: "viewer", close: () => page.close() });
  // The node seems to be of a later release. The test ends the page's long pauses, and lets an hour pass in each.
  await page.evaluateOnNewDocument(() => {
    const { fetch, setTimeout: realTimer } = window;
    const { now } = Date;
    let aheadMs = 0;
    Date.now = () => now() + aheadMs;
    window.fetch = (url, init) => (String(url).endsWith("/version.txt") ? Promise.resolve(new Response("999.0.0")) : fetch(url, init));
    window.setTimeout = (work, ms) => (ms >= 15_000 && String(work).includes(".look(") ? void (window.resume = work) : realTimer(work, ms));
    window.lookOften = async () => {
      let isLeaving = false;
      navigation.addEventListener("navigate", () => (isLeaving = true));
      for (let turn = 0; turn < 30 && !isLeaving; turn += 1) {
        aheadMs += 3_600_000;
        await window.resume();
      }
      return isLeaving;
    };
  });
  await page.goto(`${shared.node.http}/watch/idle`);
  await page.waitForFunction(() => window.resume && document.querySelector(".watch"));
  const served = await (await fetch(`${shared.node.http}/version.txt`)).text();
  assert.equal(served.trim(), VERSION);

  await page.evaluate(() => document.body.append(Object.assign(document.createElement("input"), { id: "unsent" })));
  await page.type("#unsent", "x");
  assert.equal(await page.evaluate(() => window.lookOften()), false);

  await page.keyboard.press("Backspace");
  await page.evaluate(() => import("/player.js").then(() => {}));
  for (const name of ["iframe", "stoa-player"]) {
    const element = await page.evaluateHandle((tag) => document.body.appendChild(document.createElement(tag)), name);
    assert.equal(await page.evaluate(() => window.lookOften()), false, `it shows <${name}>`);
    await element.evaluate((shown) => shown.remove());
  }

  await Promise.all([page.waitForNavigation(), page.evaluate(() => void window.lookOften())]);
  await page.waitForFunction(() => window.resume && document.querySelector(".watch"));
  assert.equal(await page.$("#unsent"), null);
  assert.equal(await page.evaluate(() => window.lookOften()), false, "it has reloaded for this version");
});

scenario("pages come compressed to browsers that take it", shared, async () => {
  const get = (path, codings) => fetch(`${shared.node.http}${path}`, { headers: { "accept-encoding": codings } });
  const script = /src="([^"]+\.js)"/.exec(await (await get("/", "identity")).text())[1];
  const built = await readFile(new URL(`../../node/gateway/pages/${script}`, import.meta.url), "utf8");
  const tags = new Set();
  for (const [codings, coding] of [["identity", null], ["gzip", "gzip"], ["gzip, deflate, br", "br"]]) {
    const answer = await get(`/${script}`, codings);
    assert.equal(answer.headers.get("content-encoding"), coding);
    assert.match(answer.headers.get("vary"), /accept-encoding/);
    assert.equal(await answer.text(), built);
    tags.add(answer.headers.get("etag"));
  }
  assert.equal(tags.size, 3);
});

/** The chat's field, after opening the chat if it is folded away. */
async function chatField(page) {
  const visible = async () => {
    for (const field of await page.$$("textarea, input[type=text], input:not([type])")) {
      if (await field.isVisible()) return field;
    }
    return undefined;
  };
  const field = await visible();
  if (field) return field;
  for (const button of await page.$$("button")) {
    const label = await button.evaluate((b) => `${b.innerText} ${b.title} ${b.getAttribute("aria-label")}`);
    if (/chat/i.test(label) && (await button.isVisible())) {
      await button.click();
      return visible();
    }
  }
  return undefined;
}
