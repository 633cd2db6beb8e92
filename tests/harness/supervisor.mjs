// A stand-in for systemd and a package manager: nodes that start again from whatever program is on their disk.

import { strict as assert } from "node:assert";
import { execFile } from "node:child_process";
import { copyFile, mkdtemp, open, rename, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";

import { stoa } from "./cluster.mjs";
import { STOA, WITH_KEY } from "./node.mjs";

/** `RestartPreventExitStatus` of the unit. */
const NO_RESTART = 78;
const BUILD_ID_NOTE = Buffer.from("\x04\0\0\0\x14\0\0\0\x03\0\0\0GNU\0", "latin1");

export class Supervisor {
  /** The ids of the nodes that exited, in order. */
  exits = [];
  #isOpen = true;

  /** Makes `old`, `next` with another build id, and `broken`, which tells its version but never serves. */
  static async start() {
    const dir = await mkdtemp(join(tmpdir(), "stoa-programs-"));
    const [next, broken] = [join(dir, "next"), join(dir, "broken")];
    await copyFile(STOA, next);
    const file = await open(next, "r+");
    const at = (await file.read()).buffer.indexOf(BUILD_ID_NOTE);
    assert.ok(at > 0, "the program has a build id");
    await file.write("22222222", at + BUILD_ID_NOTE.length, "hex");
    await file.close();
    await writeFile(broken, `#!/bin/sh\n[ "$1" = serve ] || exec "${next}" "$@"\nexit ${NO_RESTART}\n`, { mode: 0o755 });
    return Object.assign(new Supervisor(), { dir, old: resolve(STOA), next, broken });
  }

  /** Puts a program on the disks of these nodes. */
  async install(program, ids = [1, 2, 3]) {
    for (const id of ids) {
      await symlink(program, join(this.dir, "new"));
      await rename(join(this.dir, "new"), this.path(id));
    }
  }

  path(id) {
    return join(this.dir, `stoa-${id}`);
  }

  /** Starts a node again whenever it exits by itself. */
  watch(id, node) {
    node.child.once("exit", (code, signal) => {
      this.exits.push(id);
      if (this.#isOpen && !signal && code !== NO_RESTART) this.start(id, node);
    });
  }

  /** Does not wait: noticing a failed start is the upgrade's job. */
  start(id, node) {
    node.spawn(false).catch(() => {});
    this.watch(id, node);
  }

  async close() {
    this.#isOpen = false;
    await rm(this.dir, { recursive: true, force: true });
  }
}

/** Runs a command with the API key; resolves with its exit code and all that it printed. */
export function operate(program, ...args) {
  const env = { ...process.env, ...WITH_KEY };
  return new Promise((done) => execFile(program, args, { env }, (error, out, err) => done({ code: error ? error.code : 0, text: out + err })));
}

export const upgrade = (node, ...args) => operate(STOA, "cluster", "upgrade", "--url", node.http, ...args);

let operator;

/** A request to the admin API, by default with an operator's token. */
export async function admin(node, method, path, token) {
  operator ??= (await stoa("token", "--identity", "operator", "--grants", "nodes")).trim();
  const answer = await fetch(node.http + path, { method, headers: { authorization: `Bearer ${token ?? operator}` } });
  return { ...JSON.parse((await answer.text()) || "{}"), status: answer.status };
}
