// Bootstrap under the conditions of an orchestrator: late and changing names, a wrong secret, lost volumes. Needs root,
// to give the nodes a hosts file of their own.

import { randomBytes } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";

import { stoa } from "../harness/cluster.mjs";
import { JoiningCluster, loseDisk, meshAddress, rooms, unready } from "../harness/join.mjs";
import { scenario } from "../harness/scenario.mjs";
import { until } from "../harness/wait.mjs";

const secret = () => randomBytes(16).toString("hex");

scenario("names may resolve late and move, and every node in turn may lose its disk", {}, async ({ room, later }) => {
  const cluster = later(await JoiningCluster.plan(3));
  const publish = (nodes) => writeFile(join(cluster.dir, "hosts"), nodes.map((node, index) => `${node.host} stoa-${index}.test\n`).join(""));
  await writeFile(join(cluster.dir, "nsswitch.conf"), "hosts: files\n");
  await publish(cluster.all.slice(0, 2));
  const env = { STOA_CLUSTER__PEERS: cluster.all.map((node, index) => `stoa-${index}.test:${node.base + 10}`).join(), STOA_CLUSTER__SECRET: secret() };
  const mounts = 'mount --bind "$0/hosts" /etc/hosts && mount --bind "$0/nsswitch.conf" /etc/nsswitch.conf && exec "$@"';
  for (const node of cluster.all) {
    Object.assign(node.env, env);
    node.under = ["unshare", "--mount", "sh", "-c", mounts, cluster.dir];
    await node.spawn(false);
  }
  await unready(cluster.all[0], /stoa-2.test:\d+: the name does not resolve/);
  await publish(cluster.all);
  await cluster.voters([1, 2, 3]);
  await until("a room", () => rooms(cluster.all[0]).createRoom({ name: room }));

  const move = (node, host) => {
    node.host = node.env.STOA_BIND = host;
    return publish(cluster.all);
  };
  await Promise.all(cluster.all.map((node) => node.end()));
  for (const node of cluster.all) await move(node, "127.0.0.2");
  await Promise.all(cluster.all.map((node) => node.spawn()));
  let ids = [1, 2, 3];
  for (const node of cluster.all) {
    const line = (await cluster.status(node)).split("\n").find((line) => line.includes(`.test:${node.base + 10}`));
    ids = [...ids.filter((id) => id !== parseInt(line, 10)), ids.at(-1) + 1];
    const began = performance.now();
    await loseDisk(node);
    await move(node, "127.0.0.3");
    await node.spawn();
    await until("the old rooms", async () => (await rooms(node).listRooms([room])).length === 1);
    await cluster.voters(ids);
    console.log(`voters ${ids} after ${Math.round(performance.now() - began)} ms`);
  }
});

scenario("a single node keeps its data when it gets peers; a wrong secret or two lost disks found nothing", {}, async ({ room, later }) => {
  const cluster = later(await JoiningCluster.plan(3));
  const [lowest, mistaken, single] = cluster.all;
  await single.spawn();
  await rooms(single).createRoom({ name: room });
  await single.end();
  const env = { STOA_CLUSTER__PEERS: cluster.all.map(meshAddress).join(), STOA_CLUSTER__SECRET: secret() };
  for (const node of cluster.all) Object.assign(node.env, env);
  mistaken.env.STOA_CLUSTER__SECRET = secret();
  await Promise.all(cluster.all.map((node) => node.spawn(false)));
  for (const node of cluster.all) await unready(node, /cluster.secret differs/);
  Object.assign(mistaken.env, env);
  await mistaken.killAndStartAgain();
  await cluster.voters([1, 2, 3]);
  await until("the old rooms", async () => (await rooms(lowest).listRooms([room])).length === 1);

  await Promise.all([lowest, mistaken].map(loseDisk));
  await Promise.all([lowest, mistaken].map((node) => node.spawn(false)));
  await unready(lowest, /in no cluster yet.*no leader/);
  const backup = join(cluster.dir, "backup");
  await stoa("backup", backup, "--url", single.http, "--without-leader");
  await loseDisk(single);
  await stoa("restore", backup, "--data", join(single.data, "data"));
  await single.spawn();
  await cluster.voters([1, 4, 5]);
  await until("the old rooms", async () => (await rooms(lowest).listRooms([room])).length === 1);
});

scenario("a lasting token brings back a first node with a long history", {}, async ({ later }) => {
  const cluster = later(await JoiningCluster.plan(3));
  const [first, ...others] = cluster.all;
  await first.spawn();
  for (let index = 0; index < 300; index += 1) await until("a room", () => rooms(first).createRoom({ name: `room-${index}` }));
  const token = await stoa("cluster", "token", "--uses", "0", "--ttl", "0", "--url", first.http);
  for (const node of cluster.all) Object.assign(node.env, { STOA_CLUSTER__PEERS: cluster.all.map(meshAddress).join(), STOA_CLUSTER__TOKEN: token });
  await Promise.all(others.map((node) => node.spawn()));
  await cluster.voters([1, 2, 3]);
  await loseDisk(first);
  await first.spawn();
  await until("the old rooms", async () => (await rooms(first).listRooms()).length === 300);
  await cluster.voters([2, 3, 4]);
});
