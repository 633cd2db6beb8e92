// The guide "A video site": its example in a browser, against a node that requires signatures.

import { strict as assert } from "node:assert";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cp, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { test } from "node:test";

import { assertQuotedFrom } from "../../harness/guide.mjs";
import { EAGER, film, LibraryClient, scratch } from "../../harness/library.mjs";
import { KEY, ROOT, SECRET } from "../../harness/node.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { until, within } from "../../harness/wait.mjs";

const PAGE = "docs/guides/video-site.md";
const EXAMPLE = "examples/video-site";

const shared = stage({ node: { env: EAGER }, chromium: true });

/** Starts a copy of the example with the tests' packages, and returns its URL. */
async function startSite(later) {
  const cwd = join(scratch, "site");
  await cp(join(ROOT, EXAMPLE), cwd, { recursive: true, filter: (path) => !path.endsWith("node_modules") });
  await symlink(join(ROOT, "tests/node_modules"), join(cwd, "node_modules"));

  const env = { STOA_URL: shared.node.http, API_KEY: KEY, API_SECRET: SECRET, PORT: "0" };
  const child = spawn(process.execPath, ["server.mjs"], { cwd, env, stdio: ["ignore", "pipe", "inherit"] });
  later({ close: async () => child.kill() });

  const [line] = await within("the site to listen", once(createInterface({ input: child.stdout }), "line"));
  return /http:\S+/.exec(line)[0];
}

test("the guide quotes its example", () => {
  assertQuotedFrom(PAGE, "js", [`${EXAMPLE}/library.mjs`, `${EXAMPLE}/page.js`]);
  assertQuotedFrom(PAGE, "html", [`${EXAMPLE}/index.html`]);
});

scenario(
  "a visitor uploads a video, sees it become ready, and plays it by its signature",
  shared,
  async ({ later }) => {
    const library = new LibraryClient(shared.node);
    const foreign = await until("the library", () => library.ask("POST", "/v1/assets", { name: "Not of the site" }));
    const site = await startSite(later);
    const page = await shared.chromium.open(site);
    later({ page, identity: "visitor", close: () => page.close() });

    const listed = () => page.$$eval("li", (items) => items.map((item) => item.textContent));
    const upload = async (path, entry) => {
      await (await page.$("input")).uploadFile(path);
      await until(`the list to have "${entry}"`, async () => (await listed()).includes(entry));
    };

    await upload(await film("<b>harbour.mp4", { seconds: 2, size: "160x90" }), "<b>harbour.mp4 ready");
    await page.click("li button");
    await until("the video to play", () => page.$eval("stoa-player", (player) => player.currentTime > 0.5));

    const id = await page.$eval("stoa-player", (player) => player.getAttribute("asset"));
    const unsigned = await fetch(`${shared.node.http}/library/${id}/index.m3u8`);
    assert.ok([401, 403].includes(unsigned.status), `${unsigned.status}`);
    assert.equal((await fetch(`${site}videos/${foreign.id}/playback`)).status, 404);

    const { tasks } = await library.ask("GET", `/v1/tasks?asset=${id}`);
    const encoded = await library.ended(tasks[0].id);
    assert.deepEqual([encoded.state, encoded.steps[0].kind], ["done", "adaptive"]);

    await writeFile(join(scratch, "notes.mp4"), "This is no video.");
    await upload(join(scratch, "notes.mp4"), "notes.mp4 failed: NotMedia");
    assert.equal((await listed()).length, 2);
  },
);
