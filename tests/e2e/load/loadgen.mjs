// The load generator's participants, beside those of a test.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";

import { KEY, SECRET, STOA } from "../../harness/node.mjs";

export const LOADGEN = join(dirname(STOA), "stoa-loadgen");

/** Runs `stoa-loadgen media` until it is interrupted. */
export class Load {
  constructor(node, room, words, secret = SECRET) {
    if (!existsSync(LOADGEN)) throw new Error(`${LOADGEN} is not built: run cargo build -p loadgen`);
    this.identity = "load generator";
    this.log = [];
    this.json = join(node.data, `${room}.json`);
    this.html = join(node.data, `${room}.html`);
    const args = ["media", "--url", node.http, "--room", room, "--duration", "600", "--json", this.json, "--html", this.html];
    const env = { ...process.env, STOA_LOADGEN_KEY: KEY, STOA_LOADGEN_SECRET: secret };
    this.child = spawn(LOADGEN, [...args, ...words], { env, stdio: ["ignore", "pipe", "pipe"] });
    for (const stream of [this.child.stdout, this.child.stderr]) {
      createInterface({ input: stream }).on("line", (line) => line && this.log.push(line));
    }
  }

  /** Interrupts it and returns its metrics. */
  async figures(exitCode = 0) {
    const ended = once(this.child, "exit");
    this.child.kill("SIGINT");
    const [code] = await ended;
    assert.equal(code, exitCode, this.log.join("\n"));
    return JSON.parse(await readFile(this.json, "utf8"));
  }

  async close() {
    this.child.kill("SIGKILL");
  }
}
