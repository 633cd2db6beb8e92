// The feature level with real processes, of which some pretend to be an older program.

import { strict as assert } from "node:assert";
import { readFile, readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { gzipSync } from "node:zlib";

import { backendToken, enroll } from "../harness/chat.mjs";
import { Cluster, statusAt, stoa } from "../harness/cluster.mjs";
import { StoaNode } from "../harness/node.mjs";
import { scenario } from "../harness/scenario.mjs";
import { adminToken } from "../harness/token.mjs";
import { until } from "../harness/wait.mjs";

const OLD = { STOA_LEVEL_MAX: "6" };
const INCOMPATIBLE = 78;

const level = (node, action) => stoa("cluster", "level", action, "--url", node.http);
const shows = (node, words) => until(`${words}`, async () => words.test(await statusAt(node)));

async function ask(node, token, method, path, body) {
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
  const answer = await fetch(node.http + path, { method, headers, body: body && JSON.stringify(body) });
  return { status: answer.status, body: await answer.json() };
}

async function upgrade(node) {
  await node.end("SIGTERM");
  node.env = { ...node.env, STOA_LEVEL_MAX: undefined };
  await node.spawn();
}

async function single(later, options) {
  const node = await StoaNode.start(options);
  later({ log: node.log, close: () => node.stop() });
  return node;
}

/** Appends an entry with one command to a stopped node's log (cluster/raft/src/log/record.rs); returns its index. */
async function plant(node, command) {
  const [HEADER, NORMAL, ENTRIES, TIME_AND_ORIGIN] = [40, 3, [2, 3, 4], 26];
  const dir = join(node.data, "data/cluster/log");
  const segments = await Promise.all((await readdir(dir)).sort().map(async (name) => [join(dir, name), await readFile(join(dir, name))]));
  const isRecord = (bytes, at) => bytes.toString("latin1", at + 9, at + 12) === "stL";
  const [path, bytes] = segments.findLast(([, bytes]) => isRecord(bytes, 0));
  let [end, last] = [0];
  for (; isRecord(bytes, end); end += HEADER + bytes.readUInt32LE(end + 4)) {
    if (ENTRIES.includes(bytes[end + 8])) last = bytes.subarray(end, end + HEADER);
  }
  const record = Buffer.concat([last, Buffer.alloc(TIME_AND_ORIGIN), Buffer.from([command.length, 0, 0, 0, ...command])]);
  const index = last.readBigUInt64LE(16) + 1n;
  record.writeUInt32LE(record.length - HEADER, 4);
  record[8] = NORMAL;
  record.writeBigUInt64LE(index, 16);
  // A gzip trailer begins with the CRC-32.
  gzipSync(record.subarray(4)).subarray(-8, -4).copy(record);
  await writeFile(path, Buffer.concat([bytes.subarray(0, end), record, bytes.subarray(end + record.length)]));
  return index;
}

scenario("a cluster refuses new commands until every node is upgraded and the level is raised", {}, async ({ room, later }) => {
  const cluster = later(await Cluster.start(3, (id) => ({ env: id === 1 ? OLD : {} })));
  const [first, second, third] = cluster.all;
  const backend = await adminToken(room);
  await enroll(second, ["ada", "bob"]);
  await ask(second, backendToken(), "POST", "/v1/groups/import", { groups: [{ id: "team", owner: "ada" }] });
  /** Hiding earlier messages from an imported member is a rule of level 7. */
  async function importMember() {
    const members = [{ user: "bob", joinedAt: 1_600_000_000_000 }];
    return (await ask(second, backendToken(), "POST", "/v1/groups/team/members/import", { members })).body.rows[0];
  }
  await shows(second, /level 6 of \d+: node 1 runs/);
  const refused = await importMember();
  assert.equal(refused.name, "FeatureNotYet");
  assert.match(JSON.stringify(refused), /node 1 runs/);
  await assert.rejects(level(second, "raise"), /node 1 runs/);

  await level(third, "hold");
  await upgrade(first);
  for (const node of cluster.all) await shows(node, /node 3 holds/);
  await assert.rejects(level(second, "raise"), /node 3 holds/);
  assert.match(await level(first, "release"), /comes in 2[34] h/);
  assert.match(await level(second, "raise"), /level (\d+) of \1:/);
  assert.equal((await importMember()).outcome, "created");

  const operator = (await stoa("token", "--identity", "operator", "--grants", "nodes")).trim();
  const { body: status } = await ask(second, operator, "GET", "/v1/nodes");
  for (const node of status.nodes) {
    assert.deepEqual([node.program, node.levels, node.holds], [status.version, { lowest: 6, highest: status.level.current }, false]);
    assert.ok(node.applied > 0);
  }
  assert.match(await stoa("cluster", "jobs", "--url", second.http), /^kind +name +status +node +attempts +last error/);
  for (const route of ["GET /v1/jobs", "POST /v1/level/hold", "POST /v1/level/release", "POST /v1/level/raise"]) {
    assert.equal((await ask(second, backend, ...route.split(" "))).status, 403, route);
  }

  for (const [method, path, name] of [["PUT", "/v1/nodes", "MethodUnknown"], ["DELETE", "/v1/nodes/first", "MalformedRequest"]]) {
    assert.equal((await ask(second, operator, method, path)).body.name, name, `${method} ${path}`);
  }

  await shows(first, /level (\d+) of \1:/);
  await first.end("SIGKILL");
  Object.assign(first.env, OLD);
  const { code, printed } = await first.failsToStart();
  assert.equal(code, INCOMPATIBLE);
  assert.match(printed, /needs feature level/);
  first.env.STOA_LEVEL_MAX = "5";
  assert.match((await first.failsToStart()).printed, /level_max is 5, but this program serves only from feature level 6/);
});

scenario("a single node is held before its upgrade, and keeps a backup when it is released", {}, async ({ later }) => {
  const node = await single(later, { env: { ...OLD, STOA_CLUSTER__LEVEL_AFTER_H: "0" } });
  await assert.rejects(stoa("cluster", "level", "hold", "--data", join(node.data, "typo")), /No such file/);
  await stoa("cluster", "level", "hold", "--data", join(node.data, "data"));
  await upgrade(node);
  await shows(node, /level 6 of \d+: node 1 holds/);
  await level(node, "release");
  await shows(node, /level (\d+) of \1:/);
  assert.match(`${await readdir(join(node.data, "data/cluster"))}`, /before-level-\d+\.backup/);
});

scenario("an unreadable entry ends the process until the operator skips it", {}, async ({ later }) => {
  const node = await single(later);
  await node.end("SIGTERM");
  const index = await plant(node, [126, 1, 2, 3]);
  for (const start of ["first", "second"]) {
    const { code, printed } = await node.failsToStart();
    assert.equal(code, INCOMPATIBLE, `${start} start: ${printed}`);
    assert.ok(printed.includes(`--skip-entry ${index}`), printed);
  }
  node.args.push("--skip-entry", `${index}`);
  await node.spawn();
});
