// Nodes that restart at other addresses, and nodes that listen in both address families.

import "../harness/own-network.mjs";

import { strict as assert } from "node:assert";
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";

import { chatToken, ok } from "../harness/chat.mjs";
import { Cluster, stoa } from "../harness/cluster.mjs";
import { JoiningCluster, meshAddress, rooms } from "../harness/join.mjs";
import { freeBase } from "../harness/ports.mjs";
import { extended, scenario } from "../harness/scenario.mjs";
import { until } from "../harness/wait.mjs";

const status = (node) => ok(node, "GET", "/nodes", { token: chatToken({ sub: "olga", nodeAdmin: true }) });
const roles = async (node) => (await status(node)).nodes.map((one) => `${one.role} ${one.node}`).join();
const endAll = (nodes) => Promise.all(nodes.map((node) => node.end()));
const startAll = (nodes) => Promise.all(nodes.map((node) => node.spawn()));

/** Gives a stopped node other ports, from its next start. */
function move(node, base) {
  node.base = base;
  node.args[node.args.indexOf("--port-base") + 1] = `${base}`;
}

/** Waits until all of `nodes` reach each other, and the cluster has stored where they are. */
async function settled(nodes) {
  const expected = nodes.map((node) => `${meshAddress(node)} ${node.http} true`).sort();
  for (const node of nodes) {
    await until("the true addresses", async () => {
      const seen = await status(node);
      assert.deepEqual(seen.nodes.map(({ address, http, linked }) => `${address} ${http} ${linked}`).sort(), expected);
      assert.deepEqual(seen.warnings.filter((warning) => /^Node \d+ /.test(warning)), []);
      return true;
    });
  }
}

async function joinByToken(node, member) {
  node.env.STOA_CLUSTER__TOKEN = await stoa("cluster", "token", "--url", member.http);
  node.env.STOA_CLUSTER__PEERS = meshAddress(member);
  await node.spawn();
  delete node.env.STOA_CLUSTER__TOKEN;
  delete node.env.STOA_CLUSTER__PEERS;
}

scenario("nodes with an offline CA find each other from one known address after all have moved", {}, async ({ room, later }) => {
  const cluster = later(await Cluster.start(3));
  const [first, second, third] = cluster.all;

  await endAll(cluster.all);
  for (const node of cluster.all) move(node, await freeBase());
  for (const node of [second, third]) node.args.push("--join", meshAddress(first));
  await third.spawn(false);
  await until("a warning without a leader", async () => (await cluster.status(third)).includes(`Node 3 is at ${meshAddress(third)};`));
  await startAll([first, second]);
  await settled(cluster.all);
  await first.end();
  await until("a write without the known node", () => rooms(second).createRoom({ name: room }));
});

scenario("a moved node's disk is replaced as soon as the status has no warning, and the empty node takes its vote", {}, async ({ later }) => {
  const cluster = later(await JoiningCluster.plan(4));
  const [first, second, moved, empty] = cluster.all;
  await first.spawn();
  for (const node of [second, moved]) await joinByToken(node, first);
  await cluster.voters([1, 2, 3], [first]);

  await moved.end();
  move(moved, empty.base);
  await moved.spawn();
  await until("a link to the moved node, and no warning", async () => {
    const { nodes, warnings } = await status(first);
    return nodes.every(({ linked }) => linked) && !warnings.some((warning) => /^Node \d+ /.test(warning));
  });

  await moved.end("SIGKILL");
  await joinByToken(empty, first);
  await cluster.voters([1, 2, 4], [first]);
});

extended("two nodes that swap their addresses elect a leader without the third", {}, async ({ later }) => {
  const cluster = later(await Cluster.start(3));
  const [first, second, third] = cluster.all;
  await endAll(cluster.all);
  const swapped = [third.base, second.base];
  [second, third].forEach((node, index) => move(node, swapped[index]));
  await startAll([second, third]);
  await first.spawn();
  await settled(cluster.all);
});

extended("a member whose address an empty node has taken comes back elsewhere, and can become a learner", {}, async ({ later }) => {
  const cluster = later(await JoiningCluster.plan(3));
  const [first, moved, empty] = cluster.all;
  first.env.STOA_CLUSTER__REPLACE_AFTER_S = "600";
  await first.spawn();
  await joinByToken(moved, first);
  await cluster.voters([1, 2], [first]);
  const demote = (id, node) => stoa("cluster", "add", "--url", moved.http, "--node", `${id}`, "--address", meshAddress(node), "--learner");
  await demote(1, first);
  assert.equal(await roles(moved), "learner 1,voter 2");
  await assert.rejects(demote(2, moved), /last voter/);
  await stoa("cluster", "add", "--url", moved.http, "--node", "1", "--address", meshAddress(first));
  await demote(2, moved);

  await moved.end();
  const elsewhere = empty.base;
  move(empty, moved.base);
  move(moved, elsewhere);
  await joinByToken(empty, first);
  await until("the new node to vote", async () => (await roles(first)) === "voter 1,learner 2,voter 3");
  await moved.spawn();
  await settled(cluster.all);
  assert.equal(await roles(first), "voter 1,learner 2,voter 3");
});

extended("a voter that restarts elsewhere gets its vote back from the node that took its address", {}, async ({ later }) => {
  const cluster = later(await JoiningCluster.plan(4));
  const [first, second, moved, empty] = cluster.all;
  for (const node of cluster.all) node.env.STOA_CLUSTER__REPLACE_AFTER_S = "600";
  await first.spawn();
  for (const node of [second, moved]) await joinByToken(node, first);
  await cluster.voters([1, 2, 3], [first]);

  await moved.end();
  const elsewhere = empty.base;
  move(empty, moved.base);
  move(moved, elsewhere);
  await joinByToken(empty, first);
  await until("the new node to vote", async () => (await roles(first)) === "voter 1,voter 2,learner 3,voter 4");
  await moved.spawn();
  await cluster.voters([1, 2, 3, 4]);
  await settled(cluster.all);
});

extended("nodes with a shared secret follow a new list, and a wrong cluster.address is reported and not stored", {}, async ({ later }) => {
  const cluster = later(await JoiningCluster.plan(3));
  const [first, second, third] = cluster.all;
  const secret = randomBytes(16).toString("hex");
  const start = () => {
    const env = { STOA_CLUSTER__PEERS: cluster.all.map(meshAddress).join(), STOA_CLUSTER__SECRET: secret };
    return startAll(cluster.all.map((node) => Object.assign(node.env, env) && node));
  };
  await start();
  await cluster.voters([1, 2, 3]);
  await endAll(cluster.all);
  for (const node of cluster.all) move(node, await freeBase());
  await start();
  await settled(cluster.all);

  await third.end();
  move(third, await freeBase());
  third.env.STOA_CLUSTER__ADDRESS = meshAddress(second);
  await third.spawn();
  const warning = `has a link from ${meshAddress(third)}, and does not answer at ${meshAddress(second)}`;
  for (const node of [first, third]) await until("the warning", async () => (await cluster.status(node)).includes(warning));

  await third.end();
  delete third.env.STOA_CLUSTER__ADDRESS;
  // It answers like a node with other API keys.
  const refuser = createServer((_, response) => response.writeHead(401, { connection: "close" }).end());
  await once(refuser.listen(0, "127.0.0.1"), "listening");
  later({ close: async () => refuser.close() });
  const url = `http://127.0.0.1:${refuser.address().port}`;
  third.env.STOA_CLUSTER__HTTP = url;
  await third.spawn();
  await until("the new URL", async () => {
    const text = await cluster.status(first);
    return new RegExp(`${meshAddress(third)} +${url}`).test(text) && !/warning: Node \d+ /.test(text);
  });
  await until("one warning of other keys", async () => (await cluster.status(first)).match(/does not take the API key/g)?.length === 1);
});

extended("nodes that bind :: advertise both families, and link in either", {}, async ({ later }) => {
  for (const command of ["address add fd63::1/64 dev nowhere nodad", "-6 route add default dev nowhere"]) execFileSync("ip", command.split(" "));
  const cluster = later(await JoiningCluster.plan(2));
  const [first, second] = cluster.all;
  for (const node of cluster.all) Object.assign(node.env, { STOA_BIND: "::", STOA_METRICS_ADDRESSES: "10.63.0.1,fd63::1" });
  first.host = "10.63.0.1";
  second.host = "[fd63::1]";
  second.env.STOA_CLUSTER__ADDRESS = meshAddress(second);
  await first.spawn();
  await joinByToken(second, first);
  await settled(cluster.all);
  assert.match(first.tail(1000), /addresses=\[10\.63\.0\.1, fd63::1\]/);
  for (const [node, other] of [[first, 2], [second, 1]]) await until("the relay", () => node.counted("stoa_relay_up", "node", other));
});
