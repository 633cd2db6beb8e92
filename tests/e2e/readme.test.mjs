// The README's examples, run as they are written but for ports and the path of the program, and its links.

import { strict as assert } from "node:assert";
import { execFile } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";

import { codeBlocks, forNode, shell } from "../harness/guide.mjs";
import { ROOT } from "../harness/node.mjs";
import { PYTHON } from "../harness/puppet.mjs";
import { scenario, stage } from "../harness/scenario.mjs";

const run = promisify(execFile);
const shared = stage({ node: { dev: true } });

/** The files and folders of the repository that a page in its root links to. */
function linkedPaths(page) {
  const links = readFileSync(join(ROOT, page), "utf8").matchAll(/\]\((?!https?:)([^)#]+)/g);
  return [...links].map((link) => link[1]);
}

scenario("every example of the README does what it says", shared, async () => {
  const { node } = shared;
  const cwd = node.data;
  const [python, ...otherPrograms] = codeBlocks("README.md", "python");
  const [build, container, egress, publish, signUp, install, ...otherCommands] = codeBlocks("README.md", "sh");
  assert.deepEqual([...otherPrograms, ...otherCommands], [], "an example that nobody tries");
  // CI runs the first block, deploy/image.test.mjs the second, and deploy/debian.test.mjs the last.
  assert.match(build, /^cargo xtask up .*\ncargo xtask test /);
  assert.match(container, /^docker build .*\ndocker run /);
  assert.match(install, /^sudo apt install /);

  await writeFile(join(cwd, "call.py"), forNode(python, node));
  const call = await run(PYTHON, ["call.py"], { cwd });
  assert.match(call.stdout, /^in the room with/m);

  const { playback } = JSON.parse(await shell(egress, node));
  for (const protocol of ["rtmp", "flv", "hls"]) assert.ok(playback[protocol].includes("://"), protocol);

  await run("ffmpeg", ["-v", "error", "-f", "lavfi", "-i", "testsrc=r=10:s=160x120", "-t", "2", "-g", "10", "-pix_fmt", "yuv420p", "video.mp4"], { cwd });
  await shell(publish, node);

  const account = JSON.parse(await shell(signUp, node));
  assert.equal(account.code, undefined, JSON.stringify(account));
});

for (const page of ["README.md", "CHANGELOG.md", "SECURITY.md"]) {
  test(`the links of ${page} lead to files that exist`, () => {
    assert.deepEqual(linkedPaths(page).filter((path) => !existsSync(join(ROOT, path))), []);
  });
}
