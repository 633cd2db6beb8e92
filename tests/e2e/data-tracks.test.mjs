// Data tracks and packet trailers with the public SDKs, on one node and between nodes.

import { strict as assert } from "node:assert";
import { after, before } from "node:test";

import { RoomServiceClient } from "livekit-server-sdk";

import { Browser } from "../harness/browser.mjs";
import { balancedCluster } from "../harness/failover.mjs";
import { KEY, SECRET } from "../harness/node.mjs";
import { Puppet } from "../harness/puppet.mjs";
import { extended, scenario, stage } from "../harness/scenario.mjs";
import { joinToken } from "../harness/token.mjs";
import { until } from "../harness/wait.mjs";

/** Two packets, which the relay cuts into several datagrams. */
const LARGE_BYTES = 20_000;
const SMALL_BYTES = 24;

const shared = stage({ node: false });
let cluster;
let front;
before(async () => {
  ({ cluster, front } = await balancedCluster({ place: () => ({ announced: [], shards: 2 }) }));
});
after(() => Promise.all([front?.close(), cluster?.close()]));

/** With one connection this SDK speaks protocol 18, and opens no channel in band. */
class Client extends Puppet {
  static async join(node, room, identity, single = true) {
    const client = Object.assign(new Client("data_tracks.py"), { identity });
    await client.ask("join", { url: node.ws, token: await joinToken(room, identity), single });
    return client;
  }

  knows(side, names) {
    const has = async () => String((await this.ask("state"))[side]) === String(names);
    return until(`${this.identity} to have the ${side} tracks [${names}]`, has);
  }

  async subscribe(name) {
    await until(`${this.identity} to learn of ${name}`, async () => (await this.ask("state")).remote.includes(name));
    await this.ask("subscribe", { name });
  }

  /** Waits for frames beyond those that it has, and checks all of them. */
  async receives(name, bytes) {
    const read = async () => (await this.ask("state")).received[name];
    const { frames } = await read();
    await until(`${this.identity} to receive ${name}`, async () => (await read()).frames >= frames + 3);
    const received = await read();
    assert.deepEqual([received.bytes, received.wrong], [bytes, 0]);
  }
}

const serverApi = (node) => new RoomServiceClient(node.http, KEY, SECRET);

scenario(
  "a data track reaches subscribers at its own node and latecomers at another",
  shared,
  async ({ room, later }) => {
    const [first, second] = cluster.all;
    const joining = [Client.join(first, room, "robot"), Client.join(first, room, "near", false)];
    const [robot, near] = (await Promise.all(joining)).map(later);
    await robot.ask("publish", { name: "scan", bytes: LARGE_BYTES });
    await assert.rejects(robot.ask("publish", { name: "scan", bytes: 1 }), /name/i);
    await near.subscribe("scan");
    await near.receives("scan", LARGE_BYTES);

    // Both publishers use the same handle for their first track.
    await near.ask("publish", { name: "pose", bytes: SMALL_BYTES });
    const far = later(await Client.join(second, room, "far"));
    await Promise.all([far.subscribe("scan"), far.subscribe("pose")]);
    await Promise.all([far.receives("scan", LARGE_BYTES), far.receives("pose", SMALL_BYTES)]);
    const { dataTracks } = await serverApi(second).getParticipant(room, "robot");
    assert.deepEqual(
      dataTracks.map(({ name }) => name),
      ["scan"],
    );

    await near.ask("publish", { name: "last", bytes: SMALL_BYTES });
    await near.ask("unpublish", { name: "pose" });
    await far.knows("remote", ["last", "scan"]);
    await near.ask("leave");
    await far.knows("remote", ["scan"]);
    await serverApi(second).updateParticipant(room, "robot", { permission: { canSubscribe: true, canPublish: true } });
    await Promise.all([robot.knows("local", []), far.knows("remote", [])]);
    await assert.rejects(robot.ask("publish", { name: "again", bytes: 1 }), /allowed|authorized/i);
  },
);

scenario("the metadata of video frames reaches a subscriber at another node", shared, async ({ room, later }) => {
  const joining = [Client.join(cluster.all[0], room, "camera"), Client.join(cluster.all[1], room, "viewer")];
  const [camera, viewer] = (await Promise.all(joining)).map(later);
  await camera.ask("publish_video");
  await until("a frame id", async () => (await viewer.ask("state")).frameIds.some((id) => id >= 1000));
});

extended("a data track follows its publisher into another room", shared, async ({ room, later }) => {
  const [first, second] = cluster.all;
  const robot = later(await Client.join(first, room, "robot"));
  const stays = later(await Client.join(first, room, "stays"));
  const waits = later(await Client.join(second, `${room}-lab`, "waits"));
  await robot.ask("publish", { name: "pose", bytes: SMALL_BYTES });
  await stays.subscribe("pose");
  await stays.receives("pose", SMALL_BYTES);

  await serverApi(second).moveParticipant(room, "robot", `${room}-lab`);
  await stays.knows("remote", []);
  await waits.subscribe("pose");
  await waits.receives("pose", SMALL_BYTES);
  await waits.ask("unsubscribe", { name: "pose" });
  await waits.subscribe("pose");
  await waits.receives("pose", SMALL_BYTES);

  await serverApi(second).moveParticipant(room, "stays", `${room}-lab`);
  await stays.subscribe("pose");
  await stays.receives("pose", SMALL_BYTES);
});

extended("a subscriber gets no frames while it may not subscribe", shared, async ({ room, later }) => {
  const [first, second] = cluster.all;
  const robot = later(await Client.join(first, room, "robot"));
  const [ana, ben] = (await Promise.all(["ana", "ben"].map((name) => Client.join(second, room, name)))).map(later);
  await robot.ask("publish", { name: "pose", bytes: SMALL_BYTES });
  await Promise.all([ana.subscribe("pose"), ben.subscribe("pose")]);
  await ana.receives("pose", SMALL_BYTES);

  const permit = (canSubscribe) => serverApi(second).updateParticipant(room, "ana", { permission: { canSubscribe } });
  const frames = async () => (await ana.ask("state")).received.pose.frames;
  await permit(false);
  await until("frames to reach Ben alone", async () => {
    const before = await frames();
    await ben.receives("pose", SMALL_BYTES);
    await ben.receives("pose", SMALL_BYTES);
    return (await frames()) === before;
  });
  await permit(true);
  await ana.receives("pose", SMALL_BYTES);
});

/** Has a browser publish the track "pointer" and count the frames of the robot's track "scan". */
const pointAndScan = (browser) =>
  browser.run(async (bytes) => {
    const pointer = await window.room.localParticipant.publishDataTrack({ name: "pointer" });
    const payload = Uint8Array.from({ length: bytes }, (_, index) => index + 1);
    setInterval(() => pointer.tryPush({ payload, userTimestamp: 1n }).catch(() => {}), 50);

    const scan = await window.room.remoteParticipants.get("robot").dataTracks.getDeferred("scan");
    window.scans = 0;
    void scan.subscribe().pipeTo(new WritableStream({ write: () => void window.scans++ }));
  }, SMALL_BYTES);

scenario(
  "data tracks go on after a resume, and at another node when theirs is killed",
  shared,
  async ({ room, later }) => {
    const [first, second, third] = cluster.all;
    const chromium = later(await Browser.lightChromium());
    const witness = later(await Client.join(third, room, "witness"));
    front.prefer(first);
    const robot = later(await Client.join(front, room, "robot"));
    const listener = later(await Client.join(front, room, "listener"));
    const browser = later(await chromium.join(front, room, "browser", { single: true }));
    // This SDK sends no more after a migration that interrupts a large frame.
    await robot.ask("publish", { name: "scan", bytes: SMALL_BYTES });
    await pointAndScan(browser);
    await Promise.all([witness.subscribe("scan"), witness.subscribe("pointer"), listener.subscribe("scan")]);

    const sids = async () => (await serverApi(third).listParticipants(room)).map(({ sid }) => sid);
    const sessions = await sids();
    const allReceive = async () => {
      await witness.receives("scan", SMALL_BYTES);
      await witness.receives("pointer", SMALL_BYTES);
      await listener.receives("scan", SMALL_BYTES);
      const scans = await browser.run(() => window.scans);
      await until("the browser to receive", async () => (await browser.run(() => window.scans)) >= scans + 5);
      assert.deepEqual(await sids(), sessions, "nobody has joined again");
    };
    await allReceive();

    front.cut(first);
    const resumes = () => first.log.filter((line) => line.includes("session resumed")).length;
    await until("three resumes", () => resumes() >= 3);
    await allReceive();

    front.prefer(second);
    await first.end("SIGKILL");
    await until(
      "three migrations",
      () => second.log.filter((line) => line.includes("migrated to this node")).length >= 3,
    );
    await allReceive();
  },
);
