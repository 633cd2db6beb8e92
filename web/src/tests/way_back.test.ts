// Tests of the wait for one's breakout room after a reload.

import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import { test } from "node:test";
import type { Room } from "livekit-client";
import { CallDevices, type Publications, type Stoppable } from "../call/devices";
import { arrive, wayBack } from "../call/way_back";
import { Capture } from "../core/media/capture";

const BREAKOUT = "class~breakout-0123456789abcdef";
const settle = () => new Promise((done) => setImmediate(done));

/** Joins `class` with the microphone on, in a tab that was in the room `last`. */
async function join(last: string | undefined) {
  Object.assign(globalThis, { sessionStorage: { getItem: () => last, setItem: () => {} } });
  const room = Object.assign(new EventEmitter(), { name: "class" }) as unknown as Room;
  const sent: Stoppable[] = [];
  const capture = () =>
    new Capture<Stoppable>(
      async () => ({ stop: () => {} }),
      () => ({ title: "", advice: "" }),
    );
  const publications = { microphone: async (track: Stoppable) => sent.push(track), isPublished: () => false };
  const devices = new CallDevices(
    { camera: capture(), microphone: capture() },
    publications as unknown as Publications<Stoppable, Stoppable>,
    { changed: () => {}, failed: () => {} },
  );
  devices.heldUntil = wayBack(room, () => devices.stop());
  void devices.toggle("microphone", undefined);
  await settle();
  return { room, devices, sent };
}

test("who was in no breakout room of this meeting publishes at once", async () => {
  for (const last of [undefined, "class", `other-${BREAKOUT}`]) assert.equal((await join(last)).sent.length, 1);
});

test("publishing waits for the move, or for the answer that there is none", async () => {
  for (const end of [(room: Room) => room.emit("moved", BREAKOUT), arrive]) {
    const { room, sent } = await join(BREAKOUT);
    assert.equal(sent.length, 0);
    end(room);
    await settle();
    assert.equal(sent.length, 1);
  }
});

test("without an answer the microphone goes off, and can be turned on", async ({ mock }) => {
  mock.timers.enable({ apis: ["setTimeout"] });
  const { devices, sent } = await join(BREAKOUT);
  mock.timers.tick(12_000);
  await settle();
  assert.equal(sent.length, 0);
  await devices.toggle("microphone", undefined);
  assert.equal(sent.length, 1);
});
