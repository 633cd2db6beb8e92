// The TypeScript client in Chromium, with its store in IndexedDB. Each adapter is a browser with a profile in `folder`.

import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { join } from "node:path";

import { launchChromiumWithProfile } from "../../harness/browser.mjs";
import { bundle, bundlePath } from "./typescript/bundle.mjs";

/** IndexedDB belongs to an origin, so one server gives the page to all adapters. */
let pageUrl;

export async function prepare() {
  await bundle("browser");
  const script = await readFile(bundlePath("browser"));

  const server = createServer(({ url }, response) => {
    if (url === "/adapter.mjs") response.writeHead(200, { "content-type": "text/javascript" }).end(script);
    else
      response
        .writeHead(200, { "content-type": "text/html" })
        .end('<script type="module" src="/adapter.mjs"></script>');
  });
  server.on("connection", (connection) => connection.unref());
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  pageUrl = `http://127.0.0.1:${server.address().port}/`;
}

export async function start({ folder, token, log }) {
  const browser = await launchChromiumWithProfile(join(folder, "chromium"));
  const child = browser.process();
  const exited = once(child, "exit");

  const [page] = await browser.pages();
  page.on("console", (message) => log(message.text()));
  page.on("pageerror", (error) => log(`page error: ${error.stack}`));
  await page.exposeFunction("runnerToken", token);
  await page.exposeFunction("runnerReadFile", (path) => readFile(path, "base64"));
  await page.exposeFunction("runnerWriteFile", (path, bytes) => writeFile(path, Buffer.from(bytes)));
  await page.goto(pageUrl);

  return {
    page,

    // As text, because Puppeteer passes large objects slowly.
    request: async (command) =>
      JSON.parse(await page.evaluate(async (one) => JSON.stringify(await window.commands.run(one)), command)),

    async kill() {
      // The whole process group, so that the process that writes IndexedDB gets no chance either.
      if (child.exitCode === null && child.signalCode === null) process.kill(-child.pid, "SIGKILL");
      await exited;
    },
  };
}
