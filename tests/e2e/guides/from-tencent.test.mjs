// The guide "Moving from Tencent Cloud": its programs and commands, with Tencent's SDK pointed at a node.

import { strict as assert } from "node:assert";
import { createHash } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";

import { codeBlocks, forNode, shell } from "../../harness/guide.mjs";
import { EAGER, ffprobe, film, LibraryClient, scratch } from "../../harness/library.mjs";
import { ROOT, SECRET, WITH_KEY } from "../../harness/node.mjs";
import { PYTHON } from "../../harness/puppet.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { Backend } from "../library/kit/mps.mjs";

const PAGE = "docs/guides/from-tencent.md";
const [install, moveVideo, publish, importChat, readChat, ...untried] = codeBlocks(PAGE, "sh");

// As on an installed server, the key is `backend`. The server of the old videos has a private address.
const nodeEnv = {
  ...EAGER,
  STOA_KEYS: `${WITH_KEY.STOA_KEYS}\nbackend: ${SECRET}`,
  STOA_LIBRARY__PRIVATE_NETWORKS: "true",
};
const shared = stage({ node: { env: nodeEnv, config: codeBlocks(PAGE, "toml")[0] } });
const video = film("harbour.mp4", { seconds: 2, size: "160x90" });

/** Saves the guide's block in `language` as the reader does. */
function save(language, name) {
  const [code] = codeBlocks(PAGE, language);
  return writeFile(join(shared.node.data, name), forNode(code, shared.node));
}

scenario("Tencent's SDK moves a video into the library and transcodes it", shared, async ({ later }) => {
  const { node } = shared;
  assert.deepEqual(untried, []);
  const installed = await readFile(join(ROOT, "tests/requirements.txt"), "utf8");
  for (const name of install.trim().split(" ").slice(2)) assert.ok(installed.includes(`${name}==`), name);

  // Without this endpoint the SDK would call Tencent Cloud.
  assert.match(codeBlocks(PAGE, "python")[0], /endpoint="127\.0\.0\.1:7880"/);
  await save("python", "move_video.py");
  const oldServer = later(await Backend.listen({ "/harbour.mp4": await readFile(await video) }));
  await until("the library", () => new LibraryClient(node).ask("GET", "/v1/assets"));

  await writeFile(join(node.data, "keys.toml"), `[keys]\nbackend = "${SECRET}"\n`);
  const withKeys = moveVideo.replace("sudo sed", "sed").replace("/etc/stoa/", "");
  const command = withKeys.replace(/https:\S+/, `${oldServer.url}/harbour.mp4`);
  const env = { PATH: `${dirname(PYTHON)}:${process.env.PATH}`, HTTP_PROXY: "", http_proxy: "" };
  const transcoded = (await shell(command, node, { env })).trim();

  assert.ok(transcoded.startsWith(`${node.http}/library/`), transcoded);
  assert.equal((await ffprobe(transcoded)).video.height, 360);
});

scenario("a URL signed with Tencent's formula publishes, and one with another key does not", shared, async () => {
  const { node } = shared;
  await video;

  await assert.rejects(shell(publish.replace("primary-push-key", "primary-play-key"), node, { cwd: scratch }));

  const txTime = (Math.floor(Date.now() / 1000) + 3600).toString(16).toUpperCase();
  const txSecret = createHash("md5").update(`our-own-primary-play-keyshow${txTime}`).digest("hex");
  const playlist = `${node.http}/live/show.m3u8?txSecret=${txSecret}&txTime=${txTime}`;
  const watching = until("the playlist", async () => (await fetch(playlist)).ok);
  await Promise.all([shell(publish, node, { cwd: scratch }), watching]);
  assert.equal((await ffprobe(playlist)).video.height, 90);
});

scenario("a history is imported in its order and with its times, once", shared, async () => {
  const { node } = shared;
  await save("json", "history.json");
  await save("js", "import-chat.mjs");

  const outcomes = (printed) => printed.match(/created|exists|refused/g);
  assert.deepEqual(outcomes(await shell(importChat, node)), Array(4).fill("created"));
  const again = await shell(`${importChat}echo RESULT\n${readChat}`, node);
  const [imported, conversation] = again.split("RESULT");
  assert.deepEqual(outcomes(imported), Array(4).fill("exists"));

  const messages = JSON.parse(conversation).messages.map(({ sender, at, content }) => [sender, at, content.text.text]);
  assert.deepEqual(messages, [
    ["ada", "1767261600000", "Lunch today?"],
    ["bob", "1767261660000", "Yes, at noon."],
  ]);
});
