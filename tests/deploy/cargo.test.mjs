// Installation by `cargo install --git`, which sees only what is committed. It compiles an optimised program.

import { strict as assert } from "node:assert";
import { join } from "node:path";
import { test } from "node:test";

import { ROOT, StoaNode } from "../harness/node.mjs";
import { documented, output, scratch, TARGET, VERSION } from "../harness/package.mjs";

test("the manual's cargo install gives a program with its pages and its commit", async (t) => {
  const git = (...args) => output("git", args, { cwd: ROOT });
  const [root, commit] = [scratch(), await git("rev-parse", "HEAD")];
  const env = { ...process.env, CARGO_INSTALL_ROOT: root, CARGO_TARGET_DIR: join(TARGET, "install") };
  await output("sh", ["-c", documented("docs/operating/install.md", "From source")[0]], { cwd: ROOT, env });

  const program = join(root, "bin/stoa");
  const version = await output(program, ["--version"]);
  assert.ok(version.startsWith(`stoa ${VERSION} (${commit.slice(0, 7)}`), version);
  const node = await StoaNode.start({ dev: true, program });
  t.after(() => node.stop());
  const paths = (await git("ls-tree", "-r", "--name-only", `${commit}:node/gateway/pages`)).split("\n");
  assert.ok(paths.includes("index.html"));
  for (const path of paths.filter((path) => !path.endsWith(".br"))) {
    const served = await (await fetch(`${node.http}/${path}`)).text();
    assert.ok(served.trim() === (await git("show", `${commit}:node/gateway/pages/${path}`)), path);
  }
});
