// An application of `@livekit/components-react` in Chromium.

import { strict as assert } from "node:assert";
import { once } from "node:events";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { extname, join } from "node:path";

import { AgentDispatchClient } from "livekit-server-sdk";

import { Browser } from "../../harness/browser.mjs";
import { KEY, SECRET, StoaNode } from "../../harness/node.mjs";
import { extended } from "../../harness/scenario.mjs";
import { joinToken } from "../../harness/token.mjs";
import { appsFolder, FRAMEWORKS, startWorker } from "../../harness/voice-agents.mjs";
import { grows, until } from "../../harness/wait.mjs";

const AGENT = "parrot";
const PAGE = '<!doctype html><link rel="stylesheet" href="app.css"><main></main><script src="app.js"></script>';
const TYPES = { ".css": "text/css", ".js": "text/javascript" };

/** Bundles the application, and serves it on an origin of its own. */
async function serveApp() {
  const entry = join(appsFolder(), "conference.jsx");
  const { build } = createRequire(entry)("esbuild");
  const options = { bundle: true, minify: true, jsx: "automatic", outfile: "app.js", write: false };
  const { outputFiles } = await build({ entryPoints: [entry], ...options });

  const server = createServer((request, response) => {
    const file = outputFiles.find(({ path }) => path.endsWith(request.url));
    response.writeHead(200, { "content-type": file ? TYPES[extname(file.path)] : "text/html" });
    response.end(file?.contents ?? PAGE);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { origin: `http://127.0.0.1:${server.address().port}`, close: async () => server.close() };
}

function shows(page, selector, pattern) {
  return until(`${selector} to show ${pattern}`, async () => {
    assert.match(await page.$eval(selector, ({ textContent }) => textContent), pattern);
    return true;
  });
}

async function chat(page, text) {
  await page.locator(".lk-control-bar .lk-chat-toggle").click();
  await page.locator(".lk-chat-form-input").fill(text);
  await page.locator(".lk-chat-form-button").click();
}

extended(
  "the components show a camera, a chat, and what a voice assistant does and says",
  {},
  async ({ room, later }) => {
    const node = await StoaNode.start();
    later({ script: "node", log: node.log, close: () => node.stop() });
    const app = later(await serveApp());
    const chromium = later(await Browser.lightChromium());
    const enter = async (identity, options) => {
      const query = new URLSearchParams({ url: node.ws, token: await joinToken(room, identity), ...options });
      const page = await chromium.open(`${app.origin}/?${query}`);
      return later({ identity, page, close: () => page.close() }).page;
    };

    const ada = await enter("ada", { camera: "" });
    await until("ada's own camera", () => ada.$("video"));
    await startWorker(FRAMEWORKS.Python, node, AGENT, later);
    await new AgentDispatchClient(node.http, KEY, SECRET).createDispatch(room, AGENT);
    await shows(ada, "#assistant[data-state=listening][data-voice]", /Hello, ada\. Say something/);

    const ben = await enter("ben");
    const camera = await until("ada's camera in ben's page", () => ben.$("video[data-lk-local-participant=false]"));
    await grows("its frames", () => camera.evaluate((video) => video.getVideoPlaybackQuality().totalVideoFrames), 5);
    await shows(ben, ".lk-grid-layout", /ada/);

    await ada.evaluate(() => window.assistantStates.splice(0));
    await chat(ada, "good morning");
    await shows(ben, ".lk-chat-messages", /ada.*good morning/);
    await until("the assistant to speak", () => ada.evaluate(() => window.assistantStates.includes("speaking")));
    await shows(ada, "#assistant[data-state=listening]", /You said good morning/);

    await ada.locator("button[data-lk-source=camera]").click();
    await until("ada's camera to be off in ben's page", () => {
      return ben.$(".lk-participant-tile[data-lk-video-muted=true] [data-lk-participant-name=ada]");
    });
    await ada.locator(".lk-disconnect-button").click();
    await until("ada's tile to go", async () => !(await ben.$("[data-lk-participant-name=ada]")));
    assert.deepEqual(
      [...ada.lines, ...ben.lines].filter((line) => /^(page )?error:/.test(line)),
      [],
    );
  },
);
