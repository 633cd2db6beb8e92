// The files of `cargo xtask package`, made from the programs under test.

import { execFile } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { promisify } from "node:util";

import { ROOT, STOA } from "./node.mjs";

export const TARGET = resolve(ROOT, process.env.CARGO_TARGET_DIR ?? "target");
export const VERSION = /^version = "(.+)"/m.exec(readFileSync(join(ROOT, "Cargo.toml"), "utf8"))[1];

/** Runs a program and resolves with its standard output. */
export async function output(program, args, options = {}) {
  return (await promisify(execFile)(program, args, { maxBuffer: 2 ** 26, ...options })).stdout.trim();
}

const folders = [];
process.on("exit", () => folders.forEach((folder) => rmSync(folder, { recursive: true, force: true })));

/** A folder that is removed when the tests end. */
export function scratch() {
  folders.push(mkdtempSync(join(tmpdir(), "stoa-package-")));
  return folders.at(-1);
}

/** Packages `formats` into a new folder. `file` finds a file there by the start of its name. */
export async function packaged(formats, { umask = "022", programs = dirname(STOA), arch, under = [] } = {}) {
  const folder = scratch();
  const xtask = [...under, join(TARGET, "debug/xtask"), "package", "--fast", "--only", formats, "--programs", programs, "--out", folder];
  if (arch) xtask.push("--arch", arch);
  await output("sh", ["-c", `umask ${umask} && exec "$@"`, "sh", ...xtask], { env: { ...process.env, SOURCE_DATE_EPOCH: "1700000000" } });
  const file = (start) => join(folder, readdirSync(folder).find((name) => name.startsWith(start)));
  return { folder, file, sums: readFileSync(join(folder, "SHA256SUMS"), "utf8") };
}

/** The lines of the first code block, fenced or indented, below a heading of a Markdown file. */
export function documented(file, heading) {
  const section = readFileSync(join(ROOT, file), "utf8").split(`## ${heading}\n`)[1];
  const { fenced, indented } = /^```\w*\n(?<fenced>[^]*?)^```$|(?<indented>(^ {4}.*\n)+)/m.exec(section).groups;
  return (fenced ?? indented).trim().split(/\n */);
}
