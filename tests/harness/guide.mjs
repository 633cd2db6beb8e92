// The code of the manual's guides, made to run against a test's node.

import { strict as assert } from "node:assert";
import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

import { ROOT, STOA } from "./node.mjs";

const run = promisify(execFile);

/** The ports that the manual names, and where each lies above a node's `--port-base`. */
const PORT_OFFSETS = { 7880: 0, 1935: 11 };
const PORTS = new RegExp(`\\b(${Object.keys(PORT_OFFSETS).join("|")})\\b`, "g");

/** The fenced code blocks of a page in one language, in their order. */
export function codeBlocks(page, language) {
  const text = readFileSync(join(ROOT, page), "utf8");
  const blocks = [...text.matchAll(/^```(\w*)\n(.*?)^```$/gms)];
  return blocks.filter((block) => block[1] === language).map((block) => withOwnSecrets(block[2]));
}

/** Replaces the manual's placeholders as its reader does, because a new node refuses them. */
function withOwnSecrets(code) {
  return code
    .replaceAll("replace-this-", "our-own-")
    .replaceAll("the output of openssl rand -hex 32", "9f1c2d6a7b3e4f50817263544a5b6c7d");
}

/** Code of the manual with the ports of `node`, and the program under test. */
export function forNode(code, node) {
  const withPorts = code.replaceAll(PORTS, (port) => `${node.base + PORT_OFFSETS[port]}`);
  return withPorts.replaceAll("target/debug/stoa", STOA).replaceAll("sudo stoa", () => installedCommand(node));
}

/** Stands in for `sudo stoa`, which on an installed server finds the node's port, keys and other settings by itself. */
function installedCommand(node) {
  const settings = { ...node.defaultEnv, ...node.env, STOA_PORT_BASE: node.base, STOA_DATA: join(node.data, "data") };
  if (node.args.includes("--config")) settings.STOA_CONFIG = node.args[node.args.indexOf("--config") + 1];

  const quoted = (text) => `'${String(text).replaceAll("'", "'\\''")}'`;
  const variables = Object.entries(settings).map(([name, value]) => quoted(`${name}=${value}`));
  const path = join(node.data, "installed-stoa");
  const script = `#!/bin/sh\nexec env ${variables.join(" ")} ${quoted(STOA)} "$@"\n`;
  writeFileSync(path, script, { mode: 0o700 });
  return path;
}

/** Runs commands of the manual in one shell that stops at the first failure, and returns what they printed. */
export async function shell(commands, node, { cwd = node.data, env = {} } = {}) {
  const options = { cwd, env: { ...process.env, ...env } };
  const { stdout } = await run("bash", ["-euo", "pipefail", "-c", forNode(commands, node)], options);
  return stdout;
}

/** Fails unless each of a page's blocks in `language` is part of one of `files`, whatever its indentation. */
export function assertQuotedFrom(page, language, files) {
  const unindented = (text) => text.replaceAll(/^ +/gm, "");
  const sources = files.map((file) => unindented(readFileSync(join(ROOT, file), "utf8")));
  const blocks = codeBlocks(page, language);
  assert.notEqual(blocks.length, 0, `${page} has no ${language}`);

  for (const block of blocks) {
    const isQuoted = sources.some((source) => source.includes(unindented(block)));
    assert.ok(isQuoted, `${page} shows code that is in none of ${files.join(", ")}:\n${block}`);
  }
}
