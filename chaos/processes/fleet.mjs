// The machines of a cluster, and what an operator can do with them: the commands, the status, power and disks.

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { meshAddress } from "../../tests/harness/join.mjs";
import { EAGER } from "../../tests/harness/library.mjs";
import { KEY, STOA, StoaNode } from "../../tests/harness/node.mjs";
import { freeBase } from "../../tests/harness/ports.mjs";
import { Volume } from "../../tests/harness/volume.mjs";
import { until } from "../../tests/harness/wait.mjs";
import { buildLibrary, Hardware } from "./hardware.mjs";
import { fatal, json, KEYS, stoa } from "./requests.mjs";

/** Well above the default reserves. A volume takes memory only for what is written. */
export const DISK_BYTES = 16 * 2 ** 30;
/** Erased machines whose logs are kept as evidence. */
const ERASED_KEPT_MAX = 8;
const LOG_LINES_EACH = 2_000;
/** Findings that tell of the cluster's setup or of earlier faults, and not of the state of its members and copies. */
const HARMLESS = new Set([
  "noSpareVoter",
  "peersMissing",
  "leaderFlapping",
  "writesSlow",
  "diskSlow",
  "recordingFailed",
  "recordingsStuck",
  "storeFailing",
  "uploadsFailing",
  "webhooksDropped",
]);

/** A node in production mode with a disk and a loopback address of its own. The store's settings are the defaults. */
class Machine extends StoaNode {
  under = [];
  program = STOA;
  log = [];
  /** Whether its process is meant to run, and has been ready. */
  isUp = false;
  /** Whether its process has a reason to end by itself. */
  mayEnd = false;

  constructor(disk, hardware, host, base, env) {
    super();
    Object.assign(this, { disk, hardware, data: disk.path, host, base, env: { ...env, ...hardware.env } });
    this.args = ["serve", "--port-base", `${base}`, "--data", this.folder];
  }

  get folder() {
    return join(this.data, "data");
  }

  get hasEnded() {
    return this.child.exitCode !== null || this.child.signalCode !== null;
  }

  async start() {
    this.env.STOA_BIND = this.host;
    await this.spawn();
    this.id = (await json(this, "GET", "/v1/nodes")).node;
    this.isUp = true;
  }

  end(signal) {
    this.isUp = false;
    return super.end(signal);
  }

  toString() {
    return `node ${this.id ?? "without an id"} at ${this.host}`;
  }
}

export class Fleet {
  /** The machines that have a disk, the oldest first. */
  machines = [];
  script = "fleet";
  #erased = [];
  #hostsUsed = 0;
  #machinesMade = 0;
  #library;

  /** Has no machine yet. The nodes will send their webhooks to `webhookUrl`. */
  static async create(webhookUrl) {
    const fleet = new Fleet();
    fleet.base = await freeBase();
    fleet.dir = await mkdtemp(join(tmpdir(), "stoa-fleet-"));
    fleet.#library = await buildLibrary(fleet.dir);
    fleet.env = {
      ...EAGER,
      ...KEYS,
      STOA_RTC__SHARDS: "1",
      STOA_LIVE__PUSH__OPEN: "true",
      STOA_WEBHOOK__URLS: webhookUrl,
      STOA_WEBHOOK__API_KEY: KEY,
    };
    return fleet;
  }

  get up() {
    return this.machines.filter((machine) => machine.isUp);
  }

  /** What `scenario` keeps of a failure. */
  get log() {
    return [...this.#erased, ...this.machines].flatMap((machine) => [`== ${machine}`, machine.tail(LOG_LINES_EACH)]);
  }

  /** An address that no machine has had. All use the same ports. */
  newHost() {
    const number = this.#hostsUsed++;
    return `127.1.${Math.floor(number / 250)}.${1 + (number % 250)}`;
  }

  /** A machine with an empty disk, not started. */
  async provision(host = this.newHost()) {
    const hardware = new Hardware(this.#library, join(this.dir, `faults-${this.#machinesMade++}`));
    const machine = new Machine(await Volume.create(DISK_BYTES), hardware, host, this.base, this.env);
    this.machines.push(machine);
    return machine;
  }

  /** Has a new machine join with a token of `member`, and returns when it is ready. */
  async join(member, host) {
    // Just after a failure, the member may know no leader yet.
    const token = await this.until("a join token", () => this.command(member, "cluster", "token"));
    const machine = await this.provision(host);
    Object.assign(machine.env, { STOA_CLUSTER__PEERS: meshAddress(member), STOA_CLUSTER__TOKEN: token.trim() });
    await machine.start();
    return machine;
  }

  /** Kills a machine's node, and destroys its disk. */
  async erase(machine) {
    this.machines = this.machines.filter((other) => other !== machine);
    this.#erased = [...this.#erased, machine].slice(-ERASED_KEPT_MAX);
    if (machine.child) await machine.end("SIGKILL");
    await machine.disk.close();
  }

  /** Runs `stoa` against a machine, and returns what it printed. */
  command(machine, ...args) {
    return stoa(...args, "--url", machine.http);
  }

  /** Waits until a machine's status has no warning that matters. */
  untilNoWarning(machine) {
    const isSettled = ({ findings }) => findings.every(({ name }) => HARMLESS.has(name));
    return this.untilStatus(machine, `${machine} to have no warning`, isSettled);
  }

  /** Waits until a machine's status passes a check. A lost object ends the wait. */
  untilStatus(machine, what, check) {
    return this.until(what, async () => {
      const status = await json(machine, "GET", "/v1/nodes");
      if (status.storage?.lost.length > 0) throw fatal(`${machine} reports lost objects: ${JSON.stringify(status.storage.lost)}`);
      if (check(status)) return true;

      const members = status.nodes.map(({ node, role, linked }) => `${role} ${node}${linked ? "" : " (not reached)"}`);
      throw new Error(`${members.join(", ")}; ${status.warnings.join(" ")}`);
    });
  }

  /** Waits for a condition. A node that ends without a reason ends the wait. */
  until(what, look) {
    return until(what, () => {
      const ended = this.up.find((machine) => machine.hasEnded && !machine.mayEnd);
      if (ended) throw fatal(`${ended} ended by itself:\n${ended.tail(20)}`);
      return look();
    });
  }

  async close() {
    await Promise.all(this.machines.map((machine) => this.erase(machine)));
    await rm(this.dir, { recursive: true, force: true });
  }
}
