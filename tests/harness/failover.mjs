// A cluster behind one address, a call in it, and the gaps in that call's media.

import { Balancer } from "./balancer.mjs";
import { Cluster } from "./cluster.mjs";
import { PythonParticipant } from "./puppet.mjs";
import { measuredTime, until } from "./wait.mjs";

const SAMPLE_EVERY_MS = 50;
/** More samples than a jitter buffer can fill by itself. */
const SAMPLES_FLOWING = 10;
/** More energy than concealment and comfort noise have. */
const ENERGY_MIN = 0.0005;

/** Three linked nodes that drain for a minute, and their balancer. */
export async function balancedCluster({ silenceMs, place = () => ({ announced: [] }) } = {}) {
  const env = { STOA_DRAIN_S: "60", STOA_BEHIND_PROXY: "true" };
  const cluster = await Cluster.start(3, (id) => ({ env, ...place(id) }));
  await cluster.linked();
  return { cluster, front: await Balancer.start(cluster.all, { silenceMs }) };
}

/** A participant with camera and microphone, through the balancer at `node`. Without a browser, by the Python SDK. */
export async function joinAt(front, node, room, identity, browser, camera = { preset: "h180" }) {
  front.prefer(node);
  const who = await (browser ?? PythonParticipant).join(front, room, identity, { publish: ["microphone"], single: true });
  front.prefer();
  await (browser ? who.publish("camera", camera) : who.ask("publish", { source: "camera" }));
  return who;
}

/** Events so far, of a browser or the Python SDK. */
export const eventsOf = (who, name) => (who.page ? who.events(name) : who.ask("events", { name }));

/** After a quick full reconnect the room may say "connected" while its engine still withholds reliable data. */
const isSettled = () => window.room.state === "connected" && !window.room.engine.attemptingReconnect;

/** Waits until a client's SDK has finished every reconnect that it began. */
export const settled = (who) =>
  until(`${who.identity} to be connected`, async () => (who.page ? who.run(isSettled) : (await who.ask("state")) === 1));

/** Samples decoded frames and audio between a witness and each of the others, in both directions. */
export class Gaps {
  #flows = [];
  #isOpen = true;

  static async between(witness, others, everyMs = SAMPLE_EVERY_MS) {
    const gaps = new Gaps();
    for (const other of others) {
      for (const source of ["camera", "microphone"]) {
        const flow = { other, source, value: 0, samples: 0, at: performance.now(), longest: 0 };
        gaps.#flows.push({ ...flow, from: other, to: witness }, { ...flow, from: witness, to: other });
      }
    }
    gaps.sampling = Promise.all([witness, ...others].map((who) => gaps.#sample(who, everyMs)));
    await gaps.take().catch((error) => gaps.close().then(() => Promise.reject(error)));
    return gaps;
  }

  async #sample(who, everyMs) {
    while (this.#isOpen && !who.ended) {
      const received = await who.received().catch(() => ({}));
      for (const flow of this.#flows.filter(({ to }) => to === who)) {
        const track = received[flow.from.identity]?.[flow.source] ?? {};
        const value = (flow.source === "camera" ? track.decoded : track.energy) ?? 0;
        // Counters start again with a new SSRC.
        if (value - (value < flow.value ? 0 : flow.value) > ENERGY_MIN) {
          const now = performance.now();
          Object.assign(flow, { longest: Math.max(flow.longest, now - flow.at), at: now, samples: flow.samples + 1 });
        }
        flow.value = value;
      }
      await measuredTime(everyMs);
    }
  }

  /** Waits until everything flows; returns the longest gaps since the last call in ms, by identity and source. */
  async take() {
    for (const flow of this.#flows) flow.samples = 0;
    const longest = {};
    for (const flow of this.#flows) {
      const what = `the ${flow.source} of ${flow.from.identity} at ${flow.to.identity}`;
      await until(what, () => flow.samples >= SAMPLES_FLOWING).catch(async (error) => {
        const seen = [flow.samples, await flow.to.received(), await eventsOf(flow.to, "trackStreamStateChanged")];
        throw new Error(`${error.message}; samples, tracks, pauses: ${JSON.stringify(seen)}`);
      });
    }
    for (const flow of this.#flows) {
      const of = (longest[flow.other.identity] ??= {});
      of[flow.source] = Math.max(of[flow.source] ?? 0, Math.round(flow.longest));
      flow.longest = 0;
    }
    return longest;
  }

  async close() {
    this.#isOpen = false;
    await this.sampling;
  }
}
