// One scenario played with one client, on accounts of its own.

import { randomBytes } from "node:crypto";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { backendToken, Chatter, enroll, ok } from "../harness/chat.mjs";
import { Cluster } from "../harness/cluster.mjs";
import { ROOT } from "../harness/node.mjs";
import { until, WITHIN_MS } from "../harness/wait.mjs";
import { App, passwordOf } from "./app.mjs";
import { FaultProxy } from "./fault-proxy.mjs";
import { generalCheck } from "./general-check.mjs";
import { fatal, isObject } from "./state.mjs";
import { STEPS } from "./steps.mjs";

const EVIDENCE_FOLDER = join(ROOT, "tests/out/conformance");
/** No format begins so, and the server therefore stores such a file unchanged. */
const FILE_PREFIX = Buffer.from("\0conformance\0");

/** Replaces `$name` and `$name.field` in all strings and keys. A string that is only a variable takes its type. */
function substitute(value, variables) {
  if (Array.isArray(value)) return value.map((item) => substitute(item, variables));
  if (isObject(value)) return Object.fromEntries(Object.entries(value).map((entry) => substitute(entry, variables)));
  if (typeof value !== "string") return value;

  function lookUp(reference) {
    const found = reference
      .slice(1)
      .split(".")
      .reduce((object, key) => object?.[key], variables);
    if (found === undefined) throw new Error(`there is no variable ${reference}`);
    return found;
  }
  return /^\$\w+(\.\w+)?$/.test(value) ? lookUp(value) : value.replaceAll(/\$\w+(\.\w+)?/g, lookUp);
}

export class ScenarioRun {
  /** The contents of the files that were sent, by name. */
  files = new Map();
  /** The cmids of messages that did not pass through the app's outbox. */
  otherCmids = new Set();
  /** How long each wait may take. */
  withinMs = WITHIN_MS;

  #lines = [];
  #devices = new Map();
  #startedAt = performance.now();

  /**
   * Makes the accounts, the proxy and the app. The run must be closed, even if this fails.
   * @param {{start: Function}} client A module of `adapters/`.
   * @param {import("../harness/node.mjs").StoaNode} node
   * @param {{nodes: number, passwords: boolean}} scenario
   */
  async prepare(client, node, { nodes, passwords }) {
    const suffix = randomBytes(4).toString("hex");
    const [ada, bob, cleo, team, room] = ["ada", "bob", "cleo", "team", "room"].map((name) => `${name}-${suffix}`);
    this.variables = { ada, bob, cleo, team, room, chat: `c:${ada}:${bob}`, group: `g:${team}` };

    // In a cluster, the app begins at the first node and everybody else stays at the last.
    if (nodes > 1) this.cluster = await Cluster.start(nodes);
    this.node = this.cluster?.all.at(-1) ?? node;
    this.proxy = await FaultProxy.start(this.cluster?.all[0] ?? node, (line) => this.log(line));

    if (passwords) {
      const accounts = [ada, bob, cleo].map((user) => ({ user, password: passwordOf(user) }));
      await ok(this.node, "POST", "/accounts/import", { token: backendToken(), body: { accounts } });
    } else {
      await enroll(this.node, [ada, bob, cleo]);
    }

    this.folder = await mkdtemp(join(tmpdir(), "stoa-conformance-"));
    const folder = join(this.folder, "app");
    await mkdir(folder);
    this.app = new App(client, { folder, url: this.proxy.url, log: (line) => this.log(line), withinMs: this.withinMs });
  }

  /** @param {import("./scenario-file.mjs").Step[]} steps */
  async take(steps) {
    for (const step of steps) {
      for (let n = 1; n <= step.times; n += 1) {
        const fields = substitute(step.fields, { ...this.variables, n });
        await this.#phase(`${step.name} ${JSON.stringify(fields)}`, () => this.#takeOnce(step, fields));
      }
    }
  }

  check() {
    return this.#phase("the general check", () => generalCheck(this));
  }

  /** Waits until `findDifference` finds none. */
  async waitFor(what, findDifference) {
    await until(
      what,
      async () => {
        if (this.proxy.failure) throw fatal(`the proxy failed: ${this.proxy.failure.stack}`);

        const found = await findDifference();
        if (found) throw new Error(found);
        return true;
      },
      this.withinMs,
    );
  }

  /** A fault that never strikes would leave the scenario without its subject. */
  faultsStruck() {
    return this.waitFor("the network's faults to strike", () => this.proxy.waitingFaults.join(", "));
  }

  /** A device of the harness, which is connected to the node directly. */
  async device(user, device) {
    const key = `${user}/${device}`;
    if (!this.#devices.has(key)) this.#devices.set(key, await Chatter.connect(this.node, user, { device }));
    return this.#devices.get(key);
  }

  newFile(name, bytes) {
    this.files.set(name, Buffer.concat([FILE_PREFIX, randomBytes(bytes - FILE_PREFIX.length)]));
    return this.files.get(name);
  }

  log(line) {
    this.#lines.push(`${((performance.now() - this.#startedAt) / 1000).toFixed(3)} ${line}`);
  }

  /** Writes the steps, the traffic, the last state and the node's log into a file, and returns its path. */
  async keepEvidence(name) {
    const state = JSON.stringify(this.app?.lastState, null, 1);
    const path = join(EVIDENCE_FOLDER, `${name}.log`);

    await mkdir(EVIDENCE_FOLDER, { recursive: true });
    await writeFile(
      path,
      [...this.#lines, "== the client's last state", state, "== the node", this.node?.tail()].join("\n"),
    );
    return path;
  }

  async close() {
    await this.app?.kill();
    this.proxy?.close();
    await Promise.all([...this.#devices.values()].map((device) => device.close()));
    await this.cluster?.close();
    if (this.folder) await rm(this.folder, { recursive: true, force: true, maxRetries: 5 });
  }

  async #takeOnce({ name, as, fails }, fields) {
    const taking = (async () => STEPS.get(name).take(this, fields))();
    if (fails) {
      const isRefused = await taking.then(
        () => false,
        (error) => error.isRefusal ?? Promise.reject(error),
      );
      if (!isRefused) throw new Error("it should have been refused");
      return;
    }

    const result = await taking;
    if (as) this.variables[as] = result;
  }

  async #phase(what, work) {
    this.log(`== ${what}`);
    try {
      await work();
    } catch (error) {
      throw new Error(`${what}: ${error.message}`, { cause: error });
    }
  }
}
