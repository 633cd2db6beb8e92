// Tests of device capture and publishing.

import assert from "node:assert/strict";
import { test } from "node:test";
import { CallDevices, type Publications, type Use } from "../call/devices";
import { Capture } from "../core/media/capture";
import type { Problem } from "../core/problem";

const REFUSED: Problem = { title: "The browser may not use it.", advice: "" };

/** A track that knows whether its device is open. */
class Track {
  isOpen = true;
  stop = () => void (this.isOpen = false);
}

/** Camera and microphone whose answers the test gives, and a room that publishes. */
class World {
  readonly tracks: Track[] = [];
  readonly published = new Map<Use, Track>();
  readonly failures: string[] = [];
  private readonly answers: Record<Use, ((given: Track | Error) => void)[]> = { camera: [], microphone: [] };
  readonly captures = { camera: this.capture("camera"), microphone: this.capture("microphone") };
  publishing: Promise<void> = Promise.resolve();
  muted = new Set<Use>();

  join(): CallDevices<Track, Track> {
    const publish = (use: Use) => async (track: Track) => {
      await this.publishing;
      this.published.set(use, track);
    };
    const room: Publications<Track, Track> = {
      camera: publish("camera"),
      microphone: publish("microphone"),
      unpublish: async (track) => {
        for (const [use, one] of this.published) if (one === track) this.published.delete(use);
      },
      isPublished: (use) => this.published.has(use),
      isEnabled: (use) => this.published.has(use) && !this.muted.has(use),
      enable: async (use, on) => {
        await this.publishing;
        if (on) this.muted.delete(use);
        else this.muted.add(use);
      },
      explain: () => REFUSED,
    };
    const devices = new CallDevices(this.captures, room, { changed: () => {}, failed: ({ title }) => this.failures.push(title) });
    void devices.publishAll();
    return devices;
  }

  /** The browser answers the oldest request. */
  async answer(use: Use, given: Track | Error = new Track()): Promise<void> {
    if (given instanceof Track) this.tracks.push(given);
    this.answers[use].shift()?.(given);
    await settle();
  }

  open(): number {
    return this.tracks.filter((track) => track.isOpen).length;
  }

  private capture(use: Use): Capture<Track> {
    const open = () => new Promise<Track>((resolve, reject) => this.answers[use].push((given) => (given instanceof Error ? reject(given) : resolve(given))));
    return new Capture(open, () => REFUSED);
  }
}

async function settle(): Promise<void> {
  for (let turn = 0; turn < 20; turn += 1) await Promise.resolve();
}

test("a device that answered before joining is published", async () => {
  const world = new World();
  void world.captures.camera.start(undefined);
  await world.answer("camera");
  const devices = world.join();
  assert.ok(devices.isStarting("camera"));
  await settle();
  assert.equal(world.published.get("camera"), world.tracks[0]);
  assert.ok(!devices.isStarting("camera"));
  assert.equal(world.open(), 1);
});

test("a device that answers after joining is published then, and is starting until then", async () => {
  const world = new World();
  void world.captures.camera.start(undefined);
  void world.captures.microphone.start(undefined);
  const devices = world.join();
  await settle();
  assert.equal(world.published.size, 0);
  assert.ok(devices.isStarting("camera") && devices.isStarting("microphone"));
  await world.answer("microphone");
  assert.deepEqual([...world.published.keys()], ["microphone"]);
  await world.answer("camera");
  assert.deepEqual([...world.published.keys()], ["microphone", "camera"]);
  assert.deepEqual(world.failures, []);
});

test("a device that answers after the call is closed at once, and one that waits to be published, too", async () => {
  const world = new World();
  void world.captures.camera.start(undefined);
  void world.captures.microphone.start(undefined);
  const devices = world.join();
  world.publishing = new Promise(() => {});
  await world.answer("camera");
  assert.equal(world.open(), 1);
  devices.close();
  await world.answer("microphone");
  assert.equal(world.tracks.length, 2);
  assert.equal(world.open(), 0);
  assert.equal(world.published.size, 0);
  await devices.open("camera", undefined);
  assert.ok(!devices.isStarting("camera"), "nothing opens after the call");
});

test("a refusal is shown once: by the preview before joining, in the call after it, never when the call is over", async () => {
  const before = new World();
  void before.captures.camera.start(undefined);
  await before.answer("camera", new Error("refused"));
  before.join();
  await settle();
  assert.deepEqual(before.failures, []);
  const during = new World();
  void during.captures.camera.start(undefined);
  const devices = during.join();
  await during.answer("camera", new Error("refused"));
  assert.deepEqual(during.failures, [REFUSED.title]);
  assert.ok(!devices.isStarting("camera"));
  const after = new World();
  void after.captures.camera.start(undefined);
  after.join().close();
  await after.answer("camera", new Error("refused"));
  assert.deepEqual(after.failures, []);
});

test("who turns a device off before it answers is not seen, and may turn it on again", async () => {
  const world = new World();
  void world.captures.camera.start(undefined);
  const devices = world.join();
  await devices.toggle("camera", undefined);
  assert.ok(!devices.isStarting("camera"));
  void devices.toggle("camera", undefined);
  await world.answer("camera");
  assert.equal(world.open(), 0, "the answer to the first request is closed");
  await world.answer("camera");
  assert.equal(world.published.get("camera"), world.tracks[1]);
  assert.equal(world.open(), 1);
});

test("who turns a device off while it is being published is not published", async () => {
  const world = new World();
  let publish = () => {};
  world.publishing = new Promise((done) => (publish = done));
  void world.captures.microphone.start(undefined);
  const devices = world.join();
  await world.answer("microphone");
  await devices.toggle("microphone", undefined);
  assert.equal(world.open(), 0);
  publish();
  await settle();
  assert.equal(world.published.size, 0);
});

test("a change of mind while a published device opens again is carried out", async () => {
  const world = new World();
  const devices = world.join();
  void devices.toggle("camera", undefined);
  await world.answer("camera");
  await devices.toggle("camera", undefined);
  assert.ok(world.muted.has("camera"));
  let restarted = () => {};
  world.publishing = new Promise((done) => (restarted = done));
  void devices.toggle("camera", undefined);
  assert.ok(devices.isStarting("camera"));
  void devices.toggle("camera", undefined);
  assert.ok(!devices.isStarting("camera"));
  restarted();
  await settle();
  assert.ok(world.muted.has("camera"));
});
