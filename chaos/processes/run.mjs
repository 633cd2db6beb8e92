// A seeded sequence of an operator's steps on real processes, while clients write. No acknowledged byte may be lost.
//
// Codemap: `steps` what the operator does to the `fleet` of machines, and `hardware` their faults; `writers` the
// clients; `oracle` reads back the `objects` that were acknowledged; `requests` carries HTTP.

import { dice } from "../../tests/harness/dice.mjs";
import { Webhooks } from "../../tests/harness/webhook.mjs";
import { Fleet } from "./fleet.mjs";
import { Oracle } from "./oracle.mjs";
import { FIRST_NODES, STEPS } from "./steps.mjs";
import { KINDS, Writers } from "./writers.mjs";

/** A scenario's time limit, for each of its steps. */
export const STEP_MS_MAX = 60_000;
/** Reading everything gives the cluster time to mend, and fills its caches. So it is rare. */
const CHECK_EVERY_STEPS = 50;

export class Run {
  /** The names of the steps so far. */
  taken = [];
  /** How many objects were acknowledged when the newest backup began. */
  backedUp;
  #history = [];
  #round = [];

  /** Starts a cluster of `nodes`. `later` is that of the scenario, and `print` gets a line for each step. */
  static async start({ seed, later, nodes = FIRST_NODES, env = {}, print = () => {} }) {
    const webhooks = await Webhooks.listen();
    later({ close: async () => webhooks.close() });
    const fleet = later(await Fleet.create(webhooks.url));
    Object.assign(fleet.env, env);
    const oracle = new Oracle();
    const writers = later(await Writers.create({ seed, fleet, oracle, webhooks }));

    const first = await fleet.provision();
    await first.start();
    while (fleet.machines.length < nodes) await fleet.join(first);
    return Object.assign(new Run(), { seed, fleet, oracle, writers, print, roll: dice(seed) });
  }

  /** Adds a line to the history, unless it repeats the last. Its time is UTC, as in the nodes' logs. */
  note(text) {
    const entry = `step ${this.oracle.step}: ${text}`;
    if (this.#history.at(-1)?.endsWith(entry)) return;

    const line = `${new Date().toISOString().slice(11, 23)} ${entry}`;
    this.#history.push(line);
    this.print(line);
  }

  /** Takes so many steps, and reads everything back. A failure has the seed and the steps in its message. */
  async take(steps) {
    try {
      await this.#writeEachKind();
      this.writers.start();
      while (this.taken.length < steps) {
        await this.takeStep(this.#draw());
        if (this.taken.length % CHECK_EVERY_STEPS === 0 && this.taken.length < steps) await this.checkAll();
      }

      await this.writers.stop();
      await this.#writeEachKind();
      await this.checkAll();
    } catch (error) {
      const repeat = `cargo xtask sweep --steps ${steps} --seed ${this.seed}`;
      throw new Error([`seed ${this.seed} failed; repeat it with: ${repeat}`, ...this.#history, error.message].join("\n"), { cause: error });
    }
  }

  /** Writes through a machine until one more object of a kind is acknowledged. */
  untilWritten(kind, machine) {
    const before = this.oracle.count(kind);
    return this.fleet.until(`${machine} to take a new ${kind}`, async () => {
      await this.writers.write(kind, machine);
      return this.oracle.count(kind) > before;
    });
  }

  #writeEachKind() {
    return Promise.all(KINDS.map((kind) => this.untilWritten(kind, this.fleet.machines[0])));
  }

  /** Takes one of the `STEPS`, by default with a random machine as its target. */
  async takeStep(step, target = this.fleet.machines[this.roll(this.fleet.machines.length)]) {
    const others = this.fleet.machines.filter((machine) => machine !== target);
    const other = others[this.roll(others.length)];

    this.oracle.step = this.taken.push(step.name);
    this.note(`${step.name} (target ${target}, other node ${other.id}, ${others.length + 1} nodes)`);
    await step.take(this, target, other);
  }

  /** Takes a random possible step out of the round. If there is none, the next round begins. */
  #draw() {
    for (;;) {
      const possible = this.#round.filter(({ isPossible }) => isPossible?.(this) ?? true);
      if (possible.length > 0) {
        const step = possible[this.roll(possible.length)];
        this.#round.splice(this.#round.indexOf(step), 1);
        return step;
      }

      const isFirst = this.taken.length === 0;
      this.#round = isFirst ? STEPS.filter(({ isExtended }) => !isExtended) : STEPS.flatMap((step) => Array(step.weight).fill(step));
    }
  }

  /** The cluster must become whole without help, and serve everything. */
  async checkAll() {
    const { fleet, oracle, writers } = this;
    for (const machine of fleet.machines) await fleet.untilNoWarning(machine);
    writers.readWebhooks();
    const counts = KINDS.map((kind) => `${oracle.count(kind)} ${kind}s`).join(", ");
    await oracle.check(fleet.machines);

    const failures = [...writers.failures].map(([failure, count]) => `${failure}: ${count}`).sort();
    this.note(`${counts} are whole through each of ${fleet.machines.length} nodes; ${oracle.reads} reads so far`);
    this.note(`writes that were not acknowledged: ${failures.join(", ") || "none"}`);
  }
}
