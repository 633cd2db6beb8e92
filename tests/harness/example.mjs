// Node.js programs of the manual and of examples/, run with the tests' packages in place of an `npm install`.

import { strict as assert } from "node:assert";
import { execFile } from "node:child_process";
import { cp, mkdir, readFile, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

import { daemon } from "./daemon.mjs";
import { forNode } from "./guide.mjs";
import { ROOT } from "./node.mjs";

const run = promisify(execFile);
const PACKAGES = join(ROOT, "tests/node_modules");

const readJson = async (path) => JSON.parse(await readFile(path, "utf8"));

/** Copies `examples/NAME` below `root`, with the packages that it names, and returns its folder. */
export async function installExample(name, root) {
  const folder = join(root, "examples", name);
  const filter = (path) => !path.endsWith("node_modules");
  await cp(join(ROOT, "examples", name), folder, { recursive: true, filter });
  await mkdir(join(folder, "node_modules"));

  const { dependencies } = await readJson(join(folder, "package.json"));
  for (const [dependency, version] of Object.entries(dependencies)) {
    const installed = await readJson(join(PACKAGES, dependency, "package.json"));
    assert.equal(installed.version, version, `examples/${name} and the tests differ in their ${dependency}`);
    await symlink(join(PACKAGES, dependency), join(folder, "node_modules", dependency));
  }
  return folder;
}

/** Saves code of the manual as a module for `node`, and returns its path. */
export async function saveModule(code, node) {
  const folder = join(node.data, `module-${crypto.randomUUID()}`);
  await mkdir(folder);
  await symlink(PACKAGES, join(folder, "node_modules"));

  const path = join(folder, "main.mjs");
  await writeFile(path, forNode(code, node));
  return path;
}

/** Runs code of the manual as a module, and returns what it printed. */
export async function runModule(code, node) {
  const { stdout } = await run(process.execPath, [await saveModule(code, node)]);
  return stdout;
}

/** Starts commands that do not end by themselves. The process gains `printed`; `close()` ends its children too. */
export function serveInShell(commands, options) {
  const stdio = ["ignore", "pipe", "pipe"];
  const shell = daemon(["bash", "-euo", "pipefail", "-c", commands], { stdio, ...options, detached: true });
  shell.printed = "";
  shell.stdout.on("data", (part) => {
    shell.printed += part;
  });

  const endGroup = () => {
    try {
      process.kill(-shell.pid, "SIGKILL");
    } catch (error) {
      if (error.code !== "ESRCH") throw error;
    }
  };
  process.once("exit", endGroup);
  shell.close = () => {
    process.off("exit", endGroup);
    endGroup();
    return shell.ended;
  };
  return shell;
}
