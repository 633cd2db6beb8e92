// What a newcomer does first with an installed node.

import { strict as assert } from "node:assert";
import { join } from "node:path";

import { Browser } from "./browser.mjs";
import { ffmpeg, scratch } from "./library.mjs";
import { until } from "./wait.mjs";

/** The origin of the console's link in `printed`, and the request that its page sends for the first operator. */
export function setupRequest(printed) {
  const [, origin, secret] = /(https?:\S+)\/console#setup=([\w.-]+)/.exec(printed) ?? assert.fail(printed);
  const body = JSON.stringify({ secret, name: "lead", password: "password of lead" });
  return { origin, request: { method: "POST", headers: { "content-type": "application/json" }, body } };
}

/**
 * Two people open links from `invite()` on the call page; resolves with their pages once each sees the other. Their
 * Chromium gets `flags`, and ends with the test `t`.
 */
export async function meet(t, invite, flags = []) {
  // The page asks for 720p, which a busy machine cannot encode twice.
  const camera = join(scratch, "camera.y4m");
  await ffmpeg("-f", "lavfi", "-i", "testsrc2=s=160x90:r=5:d=2", "-pix_fmt", "yuv420p", camera);
  const browser = await Browser.lightChromium([`--use-file-for-fake-video-capture=${camera}`, ...flags]);
  t.after(() => browser.close());

  const pages = {};
  for (const name of ["Ana", "Ben"]) {
    const page = await browser.open(await invite(), { width: 640, height: 480 });
    pages[name] = page;
    // The token has left the address, and outlives a reload.
    await page.waitForSelector("input[name=name]");
    await page.reload();
    assert.doesNotMatch(page.url(), /token/);
    await page.locator("input[name=name]").fill(name);
    await page.locator("button[type=submit]").click();
  }

  const sees = (other) => {
    const videos = [...document.querySelectorAll("video")];
    const moving = videos.filter((video) => video.getVideoPlaybackQuality().totalVideoFrames > 10);
    return moving.length === 2 && document.body.textContent.includes(other);
  };
  await until("the name and video of Ben", () => pages.Ana.evaluate(sees, "Ben"));
  await until("the name and video of Ana", () => pages.Ben.evaluate(sees, "Ana"));
  return Object.values(pages);
}
