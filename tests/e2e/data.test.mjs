// Flow control of reliable data: a fast sender stays, a slow receiver gets everything, and others do not wait.

import { strict as assert } from "node:assert";

import { detour, relayed } from "../harness/links/shaper.mjs";
import { PythonParticipant } from "../harness/puppet.mjs";
import { extended, scenario, stage } from "../harness/scenario.mjs";
import { joinToken } from "../harness/token.mjs";
import { until } from "../harness/wait.mjs";

const shared = stage({ chromium: true });
const MESSAGES = 5_000;
const FILE_BYTES = 3_000_000;

/** Has a browser count numbered messages, and say where one is missing. */
const counts = (participant) =>
  participant.run(() => {
    window.count = { next: 0, gaps: 0 };
    window.room.on("dataReceived", (payload, from, kind, topic) => {
      if (topic !== "numbered") return;
      const number = new DataView(payload.buffer, payload.byteOffset).getUint32(0);
      if (number !== window.count.next) window.count.gaps += 1;
      window.count.next = number + 1;
    });
  });

const sendNumbered = (participant, messages, bytes) =>
  participant.run(async (messages, bytes) => {
    for (let number = 0; number < messages; number += 1) {
      const payload = new Uint8Array(bytes);
      new DataView(payload.buffer).setUint32(0, number);
      await window.room.localParticipant.publishData(payload, { reliable: true, topic: "numbered" });
    }
  }, messages, bytes);

/** Has a browser take files; what it got is in `window.files`. */
const takesFiles = (participant) =>
  participant.run(() => {
    window.files = [];
    window.room.registerByteStreamHandler("file", async (reader, from) => {
      const file = { from: from.identity, bytes: 0, wrong: 0 };
      let state = 1;
      try {
        for (const chunk of await reader.readAll()) {
          file.bytes += chunk.length;
          for (const byte of chunk) file.wrong += byte === (state = (state * 48_271) % 0x7fffffff) % 256 ? 0 : 1;
        }
      } catch (error) {
        file.error = String(error);
      }
      window.files.push(file);
    });
  });

const sendFile = (participant, bytes, to) =>
  participant.run((bytes, to) => {
    // Noise, because the SDK compresses files.
    let state = 1;
    const file = new File([Uint8Array.from({ length: bytes }, () => (state = (state * 48_271) % 0x7fffffff) % 256)], "file.bin");
    // The page goes on: it is told of errors by `window.sending`.
    window.sending = "under way";
    const sent = window.room.localParticipant.sendFile(file, { topic: "file", destinationIdentities: to });
    sent.then(() => (window.sending = "done"), (error) => (window.sending = String(error)));
  }, bytes, to);

for (const single of [true, false]) {
  const mode = single ? "one connection" : "two connections";
  (single ? scenario : extended)(`who sends many small messages at once stays in the room with ${mode}, and all arrive`, shared, async ({ room, later }) => {
    const { node, chromium } = shared;
    const ana = later(await chromium.join(node, room, "ana", { single }));
    const ben = later(await chromium.join(node, room, "ben", { single }));
    await counts(ben);
    await sendNumbered(ana, MESSAGES, 100);
    await until("all messages to arrive", async () => (await ben.run(() => window.count.next)) === MESSAGES);
    assert.equal(await ben.run(() => window.count.gaps), 0);
    for (const name of ["reconnecting", "signalReconnecting", "disconnected"]) assert.deepEqual(await ana.events(name), []);
  });
}

/** A browser whose line is as `weather` says; `relays` change it. */
async function behind(weather, room, later, identity) {
  const node = shared.node.next();
  const { relays, ports } = await relayed(node, later, weather);
  const participant = later(await shared.chromium.participant(identity));
  await detour(participant, ports);
  await participant.connect(node.ws, await joinToken(room, identity));
  return { participant, relays, node };
}

extended("a file arrives whole over a slow line, and others are answered meanwhile", shared, async ({ room, later }) => {
  const { node, chromium } = shared;
  const ana = later(await chromium.join(node, room, "ana"));
  const { participant: ben } = await behind("--delay 20 --rate 2000", room, later, "ben");
  const cleo = later(await PythonParticipant.join(node, room, "cleo"));
  await takesFiles(ben);
  await ben.run(() => window.room.registerRpcMethod("echo", async (call) => call.payload));
  await sendFile(ana, FILE_BYTES, ["ben"]);
  // Twelve seconds at two megabits: these come in the middle.
  assert.equal(await cleo.ask("call", { to: "ben", method: "echo", payload: "hello" }), "hello");
  await ana.run(() => window.room.localParticipant.publishData(new TextEncoder().encode("still here"), { topic: "t", reliable: true }).then(() => {}));
  await until("cleo to hear ana", async () => (await cleo.ask("events", { name: "dataReceived" })).some((e) => e.text === "still here"));
  assert.deepEqual(await ben.run(() => window.files), []);
  const [file] = await until("the file to arrive", () => ben.run(() => window.files.length > 0 && window.files));
  assert.deepEqual(file, { from: "ana", bytes: FILE_BYTES, wrong: 0 });
  assert.equal(await ana.run(() => window.sending), "done");
});

extended("messages to everybody do not wait for a line that takes next to nothing", shared, async ({ room, later }) => {
  const { node, chromium } = shared;
  const ana = later(await chromium.join(node, room, "ana"));
  const { participant: ben, relays, node: bensNode } = await behind("--delay 20", room, later, "ben");
  const cleo = later(await chromium.join(node, room, "cleo"));
  for (const participant of [ben, cleo]) await counts(participant);
  await sendNumbered(ana, 1, 100);
  await until("ben to be reached", async () => (await ben.run(() => window.count.next)) === 1);
  for (const participant of [ben, cleo]) await participant.run(() => (window.count.next = 0));
  // What is sent after he has joined again comes behind a gap that he knows of.
  await ben.run(() => void window.room.once("reconnecting", () => (window.unknownGaps = window.count.gaps)));
  for (const relay of relays) await relay.change("--delay 20 --rate 16");
  const sent = sendNumbered(ana, 2_000, 1_000);
  await until("cleo to have everything", async () => (await cleo.run(() => window.count.next)) === 2_000);
  assert.equal(await cleo.run(() => window.count.gaps), 0);
  await sent;
  await ben.event("reconnecting");
  assert.equal(await ben.run(() => window.unknownGaps), 0);
  assert.ok((await bensNode.counted("stoa_media_dropped_total", "reason", "data_slow")) > 0, "ben missed nothing");
});

scenario("messages on a client's own channel reach the room as reliable packets", shared, async ({ room, later }) => {
  const ben = later(await shared.chromium.join(shared.node, room, "ben"));
  const ana = later(await shared.chromium.join(shared.node, room, "ana"));
  await ben.event("participantConnected");
  // Around the lengths at which a varint grows.
  const lengths = [1, 125, 126, 127, 128, 15_000];
  await ana.run(async (lengths) => {
    for (const label of ["_reserved", "sensor"]) {
      const channel = window.room.engine.pcManager.publisher.createDataChannel(label, {});
      await new Promise((open) => (channel.onopen = open));
      for (const length of lengths) channel.send(label[0].repeat(length));
    }
  }, lengths);
  await ben.event("dataReceived", ({ text }) => text === "s".repeat(lengths.at(-1)));
  const received = (await ben.events("dataReceived")).map(({ identity, text }) => [identity, text]);
  assert.deepEqual(received, lengths.map((length) => ["ana", "s".repeat(length)]));
});
