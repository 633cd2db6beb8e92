// Webhooks of three real processes: whichever dies, the receiver gets every event, in order, under the same id.

import { strict as assert } from "node:assert";

import { RoomServiceClient } from "livekit-server-sdk";

import { Cluster, stoa } from "../harness/cluster.mjs";
import { KEY, SECRET } from "../harness/node.mjs";
import { scenario, stage } from "../harness/scenario.mjs";
import { rests, until } from "../harness/wait.mjs";
import { Webhooks } from "../harness/webhook.mjs";

const shared = stage({ node: false });
const ROOMS = ["a", "b", "c"];
const OPERATOR = (await stoa("token", "--identity", "operator", "--grants", "nodes")).trim();

async function admin(node, path) {
  const headers = { authorization: `Bearer ${OPERATOR}` };
  const answer = await fetch(node.http + path, { headers });
  const text = await answer.text();
  assert.ok(answer.ok, `${path}: ${text}`);
  return text && JSON.parse(text);
}

/** A cluster whose nodes `served` have the URL of a receiver, and what that receiver is owed. */
class Site {
  static async start(served) {
    const hooks = await Webhooks.listen();
    const webhook = { STOA_WEBHOOK__URLS: JSON.stringify([`${hooks.url}?key=hush`]), STOA_WEBHOOK__API_KEY: KEY };
    const cluster = await Cluster.start(3, (id) => ({ env: served.includes(id) ? webhook : {} }));
    return Object.assign(new Site(), { hooks, cluster, owed: new Map() });
  }

  get log() {
    return this.cluster.all.flatMap((node) => node.log);
  }

  get alive() {
    return this.cluster.all.filter(({ child }) => child.exitCode === null && !child.signalCode);
  }

  /** The id of the node that delivers. */
  holder() {
    return until("a node to deliver", async () => {
      const { jobs } = await admin(this.alive[0], "/v1/jobs");
      return jobs.find((job) => job.kind === "webhook" && job.status === "running")?.node;
    });
  }

  /** Opens and closes each room, through every node that lives. */
  async useRooms(names = ROOMS) {
    for (const node of this.alive) {
      await until("the node to be ready", async () => (await fetch(`${node.http}/readyz`)).ok);
      const rooms = new RoomServiceClient(node.http, KEY, SECRET);
      await Promise.all(names.map(async (name) => {
        const { sid } = await rooms.createRoom({ name });
        await rooms.deleteRoom(name);
        this.owed.set(name, [...(this.owed.get(name) ?? []), `room_started ${sid}`, `room_finished ${sid}`]);
      }));
    }
  }

  /** Has events pile up in rooms for which the receiver fails, while those of another room arrive. */
  async pileUp() {
    const before = this.hooks.failed.length;
    this.hooks.fails = (event) => ROOMS.includes(event.room.name);
    await this.useRooms([...ROOMS, "healthy"]);
    await this.delivered(["healthy"]);
    await until("an attempt for each room", () => new Set(this.hooks.failed.slice(before)).size >= ROOMS.length);
  }

  /** Ends the holder while it owes events, and prints how long the receiver then waits. */
  async endHolder(signal, what) {
    await this.pileUp();
    const holder = await this.holder();
    await this.cluster.nodes.get(holder).end(signal);
    const endedAt = performance.now();
    this.hooks.fails = () => false;
    await this.delivered();
    console.log(`${signal} of ${what}: all delivered after ${Math.round(performance.now() - endedAt)} ms`);
    assert.notEqual(await this.holder(), holder);
    await this.useRooms();
    await this.delivered();
    return this.cluster.nodes.get(holder);
  }

  /** Waits for all that is owed, and checks it as a receiver that discards known ids sees it. */
  async delivered(names = [...this.owed.keys()]) {
    const { hooks } = this;
    const bodies = () => [...new Map(hooks.raw.map(({ body }) => [JSON.parse(body).id, body])).values()];
    const isOf = (rooms) => (body) => rooms.includes(JSON.parse(body).room.name);
    for (const name of names) {
      const got = () => bodies().filter(isOf([name])).map((body) => JSON.parse(body));
      await until(`the events of room ${name}`, () => got().length >= this.owed.get(name).length);
      assert.deepEqual(got().map(({ event, room }) => `${event} ${room.sid}`), this.owed.get(name));
    }
    const attempts = new Set([...hooks.failed, ...hooks.raw.map(({ body }) => body)].filter(isOf(names)));
    assert.deepEqual(attempts, new Set(bodies().filter(isOf(names))), "every attempt has the same body");
    assert.deepEqual(hooks.refused, [], "every signature is valid");
  }

  async close() {
    await this.cluster.close();
    this.hooks.close();
  }
}

scenario("webhooks outlive the leader that owes them, and a crash of the whole cluster", shared, async ({ later }) => {
  const site = later(await Site.start([1, 2, 3]));
  assert.equal(await site.holder(), await site.cluster.leader());
  await site.endHolder("SIGKILL", "the leader");

  await site.pileUp();
  await Promise.all(site.cluster.all.map((node) => node.end("SIGKILL")));
  site.hooks.fails = () => false;
  await Promise.all(site.cluster.all.map((node) => node.spawn()));
  await site.delivered();
  await rests("the log of an idle cluster", async () => BigInt((await admin(site.alive[0], "/v1/nodes")).applied).toString());
  assert.ok(!site.log.some((line) => line.includes("hush")), "the URL is in no log");
});

scenario("a follower that dies or stops leaves its webhooks to the other node with the URL", shared, async ({ later }) => {
  const site = later(await Site.start([2, 3]));
  assert.notEqual(await site.holder(), await site.cluster.leader());
  const killed = await site.endHolder("SIGKILL", "a follower");
  await killed.spawn();
  await site.endHolder("SIGTERM", "a follower");
});
