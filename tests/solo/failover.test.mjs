// Calls behind one address that outlive a node: killed, drained or paused.

import { strict as assert } from "node:assert";
import { after, afterEach, before } from "node:test";

import { Gaps, balancedCluster, eventsOf, joinAt, settled } from "../harness/failover.mjs";
import { PythonParticipant } from "../harness/puppet.mjs";
import { extended, scenario, stage } from "../harness/scenario.mjs";
import { Signal } from "../harness/signal.mjs";
import { joinToken } from "../harness/token.mjs";
import { until } from "../harness/wait.mjs";

/** Statistics cost the clients CPU, and the video of a client without CPU is paused as if its link were congested. */
const SAMPLE_EVERY_MS = 150;

const shared = stage({ node: false, chromium: true, firefox: true });
let cluster;
let front;
before(async () => ({ cluster, front } = await balancedCluster({ silenceMs: 20_000 })));
afterEach(() => restartEnded());
after(() => Promise.all([front?.close(), cluster?.close()]));

async function restartEnded() {
  for (const node of cluster.all.filter(({ child }) => child.exitCode !== null || child.signalCode)) await node.spawn();
  await cluster.linked();
}

/** The nodes, whose logs are kept if the scenario fails. */
function nodes(later) {
  for (const [identity, { log }] of cluster.nodes) later({ identity, log, close: async () => {} });
  return cluster.all;
}

const send = (who, text) =>
  who.page
    ? who.run((text) => window.room.localParticipant.publishData(new TextEncoder().encode(text), { reliable: true }), text)
    : who.ask("send", { text });

async function exchangeData(one, other, text) {
  for (const [from, to] of [[one, other], [other, one]]) {
    await send(from, text);
    await to.event("dataReceived", (event) => event.text === text && event.identity === from.identity);
  }
}

/** A new session or a new element would be another subscription. */
async function assertSameTracks(one, other) {
  for (const [from, to] of [[one, other], [other, one]]) {
    const subscribed = (await eventsOf(to, "trackSubscribed")).filter(({ identity }) => identity === from.identity);
    assert.equal(subscribed.length, 2, `${to.identity} kept the tracks of ${from.identity}`);
  }
}

scenario("a resume at another node reaches its session, and only with its own token", shared, async ({ room, later }) => {
  const [host, other] = nodes(later);
  const token = await joinToken(room, "ana");
  const { sid } = (await later(await Signal.open(host, token)).told("join")).value.participant;
  // A later join shows that the other node has applied the first.
  await later(await Signal.open(other, await joinToken(room, "ben"))).told("join");
  const query = `protocol=17&reconnect=1&sid=${sid}`;
  for (const wrong of [await joinToken(room, "ben"), await joinToken(`${room}-b`, "ana")]) {
    const refused = later(await Signal.open(other, wrong, { query }));
    await refused.told("leave");
    assert.equal(refused.messages.length, 1);
  }
  // A busy host may answer too late; the session is none the worse for it.
  const resumed = await until("the resume to be forwarded", async () => {
    const signal = later(await Signal.open(other, token, { query }));
    return (await until("a first message", () => signal.messages[0])).case === "reconnect" && signal;
  });
  await resumed.answers();
});

/** Kills the node of the movers, and drains the one they moved to. `check` runs after each. */
async function killThenDrain(witness, movers, later, check = async () => {}) {
  const [first, second] = cluster.all;
  const gaps = later(await Gaps.between(witness, movers, SAMPLE_EVERY_MS));
  for (const who of movers) await exchangeData(witness, who, "before");
  for (const [node, signal] of [[first, "SIGKILL"], [second, "SIGTERM"]]) {
    await restartEnded();
    front.prefer(node === first ? second : first);
    await node.end(signal);
    console.log(`longest gaps in ms after ${signal}: ${JSON.stringify(await gaps.take())}`);
    for (const who of movers) {
      await settled(who);
      await exchangeData(witness, who, signal);
      assert.deepEqual(await eventsOf(who, "disconnected"), []);
    }
    await check();
    assert.deepEqual(await witness.events("participantDisconnected"), [], "no tile vanished");
  }
  assert.equal(second.child.exitCode, 0);
}

scenario("Chromium and Python keep their sessions when a node is killed, and when one drains", shared, async ({ room, later }) => {
  const [first, , third] = nodes(later);
  const witness = later(await joinAt(front, third, room, "witness", shared.chromium));
  const chromium = later(await joinAt(front, first, room, "chromium", shared.chromium, { preset: "h360" }));
  const python = later(await joinAt(front, first, room, "python"));
  await killThenDrain(witness, [chromium, python], later, async () => {
    for (const who of [chromium, python]) await assertSameTracks(witness, who);
    await assertSameTracks(chromium, python);
    await Promise.all([witness.sees("chromium"), witness.hears("chromium"), chromium.sees("python"), chromium.hears("python")]);
  });
  await python.ask("mute", { source: "microphone", muted: true });
  await until("the mute to arrive", async () => (await witness.received()).python.microphone.muted);
});

scenario("Firefox reconnects when a node is killed, and when one drains", shared, async ({ room, later }) => {
  const [first, , third] = nodes(later);
  const witness = later(await joinAt(front, third, room, "witness", shared.chromium));
  await killThenDrain(witness, [later(await joinAt(front, first, room, "firefox", shared.firefox))], later);
});

extended("a paused node that wakes leaves a migrated session alone", shared, async ({ room, later }) => {
  const [paused, second, third] = nodes(later);
  const witness = later(await joinAt(front, third, room, "witness", shared.chromium));
  const ana = later(await joinAt(front, paused, room, "ana", shared.chromium));
  const ben = later(await Signal.open(third, await joinToken(room, "ben")));
  await ana.event("participantConnected", ({ identity }) => identity === "ben");
  const gaps = later(await Gaps.between(witness, [ana], SAMPLE_EVERY_MS));
  const sid = await ana.run(() => window.room.localParticipant.sid);
  front.prefer(second);
  paused.child.kill("SIGSTOP");
  later({ close: async () => paused.child.kill("SIGCONT") });
  ben.say({ case: "leave", value: {} });
  await witness.event("participantDisconnected");
  front.cut(paused);
  await ana.event("participantDisconnected", ({ identity }) => identity === "ben");
  paused.child.kill("SIGCONT");
  await until("the woken node to drop its half", () => paused.log.some((line) => line.includes("session ended") && line.includes(sid)));
  await settled(ana);
  await gaps.take();
  await exchangeData(witness, ana, "awake");
  await assertSameTracks(witness, ana);
});

extended("a client that knows only the stopping node keeps its call there", shared, async ({ room, later }) => {
  const [stopping, other] = nodes(later);
  const ana = later(await shared.chromium.join(other, room, "ana"));
  const python = later(await PythonParticipant.join(stopping, room, "python", { publish: ["microphone"] }));
  await ana.hears("python");
  const ended = stopping.end("SIGTERM");
  await python.event("reconnected");
  await ana.hears("python");
  assert.equal((await ana.events("trackSubscribed")).length, 1);
  await python.ask("leave");
  assert.equal(await ended, 0);
});
