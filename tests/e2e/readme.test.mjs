// The README's examples, run as they are written but for ports and the path of the program.

import { strict as assert } from "node:assert";
import { execFile } from "node:child_process";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

import { ROOT, STOA } from "../harness/node.mjs";
import { PYTHON } from "../harness/puppet.mjs";
import { scenario, stage } from "../harness/scenario.mjs";

const run = promisify(execFile);
const shared = stage();

/** Code blocks below a heading, for this test's node. */
async function examples(heading) {
  const { base } = shared.node;
  const section = (await readFile(join(ROOT, "README.md"), "utf8")).split(`## ${heading}\n`)[1].split("\n## ")[0];
  const lines = section.split("\n").map((line) => (line.startsWith("    ") ? line.slice(4) : line && "\0"));
  const blocks = lines.join("\n").split(/\0\n?/).map((block) => block.trim()).filter(Boolean);
  return blocks.map((block) => block.replaceAll("target/debug/stoa", STOA).replaceAll("7880", `${base}`).replaceAll("1935", `${base + 11}`));
}

scenario("every example of the README does what it says", shared, async () => {
  const cwd = shared.node.data;
  const [python, live, chat, ...others] = await examples("Use it from programs");
  assert.deepEqual(others, [], "an example that nobody tries");

  await writeFile(join(cwd, "call.py"), python);
  const call = await run(PYTHON, ["call.py"], { cwd });
  assert.match(call.stdout, /^in the room with/m);

  await run("ffmpeg", ["-v", "error", "-f", "lavfi", "-i", "testsrc=r=10:s=160x120", "-t", "2", "-g", "10", "-pix_fmt", "yuv420p", "film.mp4"], { cwd });
  const [push, ...egress] = live.split("\n");
  await run("bash", ["-c", push], { cwd });
  const { playback } = JSON.parse((await run("bash", ["-c", egress.join("\n")], { cwd })).stdout);
  for (const way of ["rtmp", "flv", "hls"]) assert.ok(playback[way].includes("://"), way);

  const account = JSON.parse((await run("bash", ["-c", chat], { cwd })).stdout);
  assert.equal(account.code, undefined, JSON.stringify(account));
});
