// Real processes that form a cluster by a token or a shared secret, and come back after losing their disks.

import { strict as assert } from "node:assert";
import { randomBytes } from "node:crypto";
import { chown, copyFile, mkdir, readdir, rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { chatToken, ok } from "../harness/chat.mjs";
import { Cluster, stoa } from "../harness/cluster.mjs";
import { JoiningCluster, loseDisk, meshAddress, rooms, unready } from "../harness/join.mjs";
import { scenario } from "../harness/scenario.mjs";
import { adminToken } from "../harness/token.mjs";
import { until } from "../harness/wait.mjs";

const token = (node, ...args) => stoa("cluster", "token", ...args, "--url", node.http);
const hasRoom = async (node, room) => (await rooms(node).listRooms([room])).length === 1;

function invite(node, member, text) {
  Object.assign(node.env, { STOA_CLUSTER__PEERS: meshAddress(member), STOA_CLUSTER__TOKEN: text });
  return node;
}

async function refused(node, words) {
  assert.match((await node.failsToStart()).printed, words);
}

scenario("a running single node grows to three by tokens, though a joiner dies halfway", {}, async ({ room, later }) => {
  const cluster = later(await JoiningCluster.plan(3));
  const [first, second, third] = cluster.all;
  await first.spawn();
  await rooms(first).createRoom({ name: room });
  const [used, another] = [await token(first), await token(first)];
  const file = join(second.data, "token");
  await writeFile(file, `\ufeff${used.trim()}\r\n`);
  second.args.push("--join", meshAddress(first), "--token-file", file);
  // The token is spent, and the identity cannot be stored.
  const identity = join(second.data, "data/cluster/identity");
  await mkdir(join(identity, "obstacle"), { recursive: true });
  await refused(second, /writing .*identity/);
  await refused(invite(third, first, used), /token was already used/);
  await rm(identity, { recursive: true });
  await second.spawn();
  await until("the room", () => hasRoom(second, room));
  assert.equal((await stat(join(identity, "ca.key"))).mode & 0o777, 0o600);

  await invite(third, second, another).spawn(false);
  await until("an id", () => stat(join(third.data, "data/cluster/identity")));
  await third.killAndStartAgain();
  await cluster.voters([1, 2, 3]);

  await rm(file);
  await Promise.all([first, second].map((node) => node.killAndStartAgain()));
  await cluster.voters([1, 2, 3]);
  for (const node of cluster.all) assert.ok(!node.log.join().includes(used.trim().split(".")[3]));

  // The first node has no peers, so only the others' calls keep it from founding a cluster.
  const withoutPeers = async () => (await cluster.status(third)).match(/Nodes? [^:]+(?=: Without cluster\.peers)/g);
  assert.deepEqual(await until("a warning of that", withoutPeers), ["Node 1"]);
  await loseDisk(first);
  await until("the others to miss it", async () => /node 1 is not reached/i.test(await cluster.status(third)));
  await refused(first, /has called it as a member, so it founds no cluster/);
  await until("a write to the real cluster", () => rooms(second).createRoom({ name: "kept" }));

  await Promise.all([second, third].map((node) => node.end()));
  await refused(first, /has called it as a member/);
  await rm(join(first.data, "data/cluster/called-as-member"));
  await first.spawn();

  // Members that come back after the founding take it out of service.
  await second.spawn(false);
  await unready(first, /started without data while another cluster called it/);
  await assert.rejects(rooms(first).createRoom({ name: "lost" }), /takes no writes|stands aside/);
  assert.match(first.log.join(), /ERROR.*empty_founder/);
  await second.end();
  await first.end();
  await first.spawn(false);
  await unready(first, /started without data/);

  third.env.STOA_CLUSTER__NODE = "7";
  await refused(third, /data of node 3: remove cluster.node/);
});

scenario("bad tokens are refused in words and then rate limited, and an own CA makes tokens once its key is there", {}, async ({ later }) => {
  const cluster = later(await JoiningCluster.plan(3));
  const [member, foreign, joiner] = cluster.all;
  await stoa("cluster", "init", "--out", cluster.dir, "--nodes", "5");
  Object.assign(foreign.env, { STOA_CLUSTER__NODE: "5", STOA_CLUSTER__CERTIFICATES: join(cluster.dir, "node-5") });
  await Promise.all([member.spawn(), foreign.spawn()]);
  await assert.rejects(token(foreign), /copy ca.key into/);
  await copyFile(join(cluster.dir, "ca.key"), join(cluster.dir, "node-5/ca.key"));
  const ofForeign = await token(foreign);
  for (const [method, path] of [["GET", ""], ["POST", ""], ["DELETE", "/00000000"]]) {
    const status = async (headers) => (await fetch(`${member.http}/v1/join-tokens${path}`, { method, headers })).status;
    assert.deepEqual([await status({}), await status({ authorization: `Bearer ${await adminToken("a")}` })], [401, 403]);
  }

  const [expired, revoked] = [await token(member, "--ttl", "1s"), await token(member, "--ttl", "0", "--uses", "0")];
  const id = revoked.split(".")[2];
  assert.match(await token(member, "list"), new RegExp(`${id} +any +never`));
  await token(member, "revoke", id);
  await refused(invite(joiner, member, ofForeign), /token is of another cluster/);
  await refused(invite(joiner, member, revoked.slice(0, 80)), /cluster.token: this is not a whole join token/);
  await refused(invite(joiner, member, revoked), /unknown or was revoked/);
  await until("the expiry", async () => /no valid/.test(await token(member, "list")));
  await refused(invite(joiner, member, expired), /token has expired/);
  await until("the rate limit", async () => {
    if (joiner.child.exitCode !== null) await joiner.spawn(false).catch(() => {});
    return member.counted("stoa_cluster_join_requests_total", "outcome", "rate_limited");
  });
  await joiner.end();
  await cluster.voters([1], [member]);

  await member.end();
  await refused(invite(member, foreign, ofForeign), /only a node without data can join/);
  await invite(joiner, foreign, ofForeign).spawn();
  await cluster.voters([5, 6], [foreign, joiner]);
});

scenario("nodes with one configuration form one cluster, and its founder returns under a new id after losing its disk", {}, async ({ room, later }) => {
  const cluster = later(await JoiningCluster.plan(3));
  const [founder, ...others] = cluster.all;
  const env = { STOA_CLUSTER__PEERS: cluster.all.map(meshAddress).join(), STOA_CLUSTER__SECRET: randomBytes(16).toString("hex") };
  await Promise.all(cluster.all.map((node) => Object.assign(node.env, env) && node.spawn()));
  await cluster.voters([1, 2, 3]);
  await until("a room", () => rooms(founder).createRoom({ name: room }));

  await Promise.all([loseDisk(founder), ...others.map((node) => node.end())]);
  await founder.spawn(false);
  await unready(founder, /in no cluster yet.*no answer/);
  assert.equal(await founder.end("SIGTERM"), 0);
  await others[0].spawn(false);
  await unready(others[0], /no leader with a quorum/);
  const began = performance.now();
  await Promise.all([founder.spawn(), others[1].spawn()]);
  await until("the room", () => hasRoom(founder, room));
  await cluster.voters([2, 3, 4]);
  console.log(`three voters again after ${Math.round(performance.now() - began)} ms`);
  await others[0].end();
  await until("a write that needs the new voter", () => rooms(founder).createRoom({ name: "after" }));
});

scenario("a first node with a shorter list of peers founds nothing while a later member calls it", {}, async ({ later }) => {
  const cluster = later(await JoiningCluster.plan(2));
  const [first, added] = cluster.all;
  const secret = randomBytes(16).toString("hex");
  Object.assign(first.env, { STOA_CLUSTER__PEERS: meshAddress(first), STOA_CLUSTER__SECRET: secret });
  Object.assign(added.env, { STOA_CLUSTER__PEERS: cluster.all.map(meshAddress).join(), STOA_CLUSTER__SECRET: secret });
  await first.spawn();
  await added.spawn();
  await cluster.voters([1, 2]);

  await loseDisk(first);
  await refused(first, new RegExp(`the node at ${meshAddress(added)} has called it as a member`));
});

scenario("a first node with an offline CA that has lost its data leaves service when its peer returns", {}, async ({ later }) => {
  const cluster = later(await Cluster.start(2));
  const [first, second] = cluster.all;
  await Promise.all([loseDisk(first), second.end()]);
  await first.spawn();
  await second.spawn(false);
  await unready(first, /started without data while another cluster called it/);
});

scenario("the CA's key of a removed node makes no certificate that passes for a member's", {}, async ({ later }) => {
  const cluster = later(await JoiningCluster.plan(4));
  const [first, second, removed, impostor] = cluster.all;
  await first.spawn();
  for (const node of [second, removed]) await invite(node, first, await token(first)).spawn();
  await cluster.voters([1, 2, 3], [first, second, removed]);
  await stoa("cluster", "remove", "--url", first.http, "--node", "3");
  await Promise.all([second.end(), removed.end()]);

  const stolen = join(removed.data, "data/cluster/identity");
  await stoa("cluster", "init", "--out", stolen, "--nodes", "2");
  Object.assign(impostor.env, { STOA_CLUSTER__NODE: "2", STOA_CLUSTER__CERTIFICATES: join(stolen, "node-2"), STOA_CLUSTER__JOIN: "true" });
  impostor.env.STOA_CLUSTER__PORT = `${second.base + 10}`;
  await impostor.spawn(false);
  await until("the refusal", () => /its key is not the one/.test(first.log.join()));
  await impostor.end();

  await second.spawn();
  await cluster.voters([1, 2], [first, second]);
});

scenario("after a reload, the replaced secret admits no node, and the new one does", {}, async ({ later }) => {
  const cluster = later(await JoiningCluster.plan(2));
  const [member, joiner] = cluster.all;
  const leaked = randomBytes(16).toString("hex");
  for (const [node, peers] of [[member, [member]], [joiner, cluster.all]]) {
    await writeFile(join(node.data, "secret"), leaked);
    Object.assign(node.env, { STOA_CLUSTER__PEERS: peers.map(meshAddress).join(), STOA_CLUSTER__SECRET_FILE: join(node.data, "secret") });
  }
  await member.spawn();

  const next = randomBytes(16).toString("hex");
  await writeFile(join(member.data, "secret"), next);
  const { applied, restartRequired } = await ok(member, "POST", "/config/reload", { token: chatToken({ sub: "olga", nodeAdmin: true }) });
  assert.deepEqual([applied, restartRequired], [["cluster.secret_file"], []]);
  await joiner.spawn(false);
  await unready(joiner, /cluster.secret differs/);

  await writeFile(join(joiner.data, "secret"), next);
  await cluster.voters([1, 2]);
});

scenario("root writes nothing into the data folder of another user", {}, async ({ later }) => {
  const [node] = later(await JoiningCluster.plan(1)).all;
  const folder = join(node.data, "data");
  await mkdir(folder);
  await chown(folder, 65532, 65532);
  await refused(node, /belongs to user 65532/);
  assert.deepEqual(await readdir(folder), []);
});
