// The guide to production, typed into one shell block by block, as it is written but for its ports.

import { strict as assert } from "node:assert";
import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { cp, mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { test } from "node:test";

import { assertQuotedFrom, codeBlocks } from "../../harness/guide.mjs";
import { ROOT, STOA } from "../../harness/node.mjs";
import { freeBase } from "../../harness/ports.mjs";
import { scenario } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";

const GUIDE = "docs/guides/production.md";
const EXAMPLE = "examples/cluster";
const ALERTS = "deploy/prometheus/alerts.yml";
const NOTE = /Written before the crash\.\n/;
/** A node's port for other nodes lies this far above its HTTP port. */
const MESH_OFFSET = 10;

/** A free port for each one that the guide names. */
async function freePorts() {
  const ports = new Map();
  for (const named of [8100, 8200, 8300, 8400, 8443, 8500]) {
    const base = await freeBase();
    ports.set(named, base);
    ports.set(named + MESH_OFFSET, base + MESH_OFFSET);
  }
  return ports;
}

/** A reader's shell, in a folder that has what the guide needs of a clone. It stops at the first failure. */
class Terminal {
  static async open() {
    const terminal = new Terminal();
    terminal.ports = await freePorts();
    terminal.clone = await mkdtemp(join(tmpdir(), "stoa-guide-"));
    await terminal.#fillClone();
    terminal.#startShell();
    return terminal;
  }

  /** Everything that was printed, which a failed scenario keeps. */
  log = [];
  #blocks = codeBlocks(GUIDE, "sh");
  #current;
  #shell;
  #stdout = "";

  get blocksLeft() {
    return this.#blocks;
  }

  /** Runs the guide's next block, which must contain `landmark`, and returns what it printed. */
  next(landmark) {
    this.#current = this.#blocks.shift();
    assert.ok(this.#current.includes(landmark), `expected ${landmark} in:\n${this.#current}`);
    return this.repeat();
  }

  /** Runs the last block again. */
  async repeat() {
    const end = "end of the block\n";
    this.#stdout = "";
    this.#shell.stdin.write(`{\n${this.#withPorts(this.#current)}} < /dev/null\nprintf '${end}'\n`);

    await until(`the end of\n${this.#current}`, () => {
      if (this.#shell.exitCode !== null) {
        const failure = new Error(`this block failed:\n${this.#current}\n${this.log.join("")}`);
        throw Object.assign(failure, { fatal: true });
      }
      return this.#stdout.endsWith(end);
    });
    return this.#stdout.slice(0, -end.length);
  }

  async close() {
    this.#killAll();
    await rm(this.clone, { recursive: true, force: true, maxRetries: 3 });
  }

  async #fillClone() {
    await mkdir(join(this.clone, "target"));
    await symlink(dirname(STOA), join(this.clone, "target/debug"));
    await cp(join(ROOT, ALERTS), join(this.clone, ALERTS));

    await mkdir(join(this.clone, EXAMPLE), { recursive: true });
    for (const name of await readdir(join(ROOT, EXAMPLE))) {
      const text = await readFile(join(ROOT, EXAMPLE, name), "utf8");
      await writeFile(join(this.clone, EXAMPLE, name), this.#withPorts(text));
    }
  }

  #startShell() {
    // A process group of its own holds the shell's background jobs too.
    this.#shell = spawn("bash", ["-euo", "pipefail"], { cwd: this.clone, detached: true });
    process.once("exit", () => this.#killAll());

    this.#shell.stdout.setEncoding("utf8").on("data", (text) => {
      this.#stdout += text;
      this.log.push(text);
    });
    this.#shell.stderr.setEncoding("utf8").on("data", (text) => this.log.push(text));
  }

  #killAll() {
    const group = this.#shell?.pid;
    this.#shell = undefined;
    try {
      if (group) process.kill(-group, "SIGKILL");
    } catch (error) {
      if (error.code !== "ESRCH") throw error;
    }
  }

  #withPorts(text) {
    return text.replaceAll(/\b8\d{3}\b/g, (port) => this.ports.get(Number(port)));
  }
}

test("the guide to production shows the example's files as they are", () => {
  assertQuotedFrom(GUIDE, "toml", [`${EXAMPLE}/single.toml`, `${EXAMPLE}/cluster.toml`]);
  assertQuotedFrom(GUIDE, "haproxy", [`${EXAMPLE}/haproxy.cfg`]);
  assertQuotedFrom(GUIDE, "yaml", [`${EXAMPLE}/prometheus.yml`]);
});

scenario("the guide to production grows a node into a cluster that outlives a crash", {}, async ({ later }) => {
  const terminal = later(await Terminal.open());
  const local = (port, path) => `http://127.0.0.1:${terminal.ports.get(port)}${path}`;

  await terminal.next("mkdir target/rehearsal");
  await terminal.next("> keys.toml");
  await terminal.next("openssl req");
  assert.match(await terminal.next("stoa check"), /the configuration is valid/);
  assert.match(await terminal.next("/v1/accounts"), /"ada"/);

  await terminal.next("> cluster-secret");
  await terminal.next("stoa cluster status");
  await until("three voters", async () => {
    const status = await terminal.repeat();
    return status.match(/^ +\d+ +voter +(leads|follows) /gm)?.length === 3;
  });
  await terminal.next("haproxy -f");
  await terminal.next("/v1/uploads");

  assert.match(await terminal.next("kill -9"), NOTE);
  await assert.rejects(fetch(local(8100, "/healthz")), "the killed node answers");
  await terminal.next("stoa serve --data a");

  assert.match(await terminal.next("stoa backup --check"), /is whole: its rows, and 1 files? in chat/);
  assert.match(await terminal.next("stoa restore"), NOTE);

  await terminal.next("prometheus --config.file");
  await terminal.next("stoa_cluster_has_leader");
  await until("three scraped nodes with a leader", async () => (await terminal.repeat()) === "3\n");
  const rules = await fetch(local(8500, "/api/v1/rules"));
  assert.match(await rules.text(), /StoaCritical/);

  assert.match(await terminal.next("stoa cluster upgrade --dry-run"), /nothing to do/);

  await terminal.next("rm -r target/rehearsal");
  assert.ok(!existsSync(join(terminal.clone, "target/rehearsal")));
  assert.deepEqual(terminal.blocksLeft, [], "a block that nobody tries");
});
