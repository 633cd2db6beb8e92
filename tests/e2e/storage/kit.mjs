// What users store, and what operators see of it.

import { strict as assert } from "node:assert";
import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { open, readFile } from "node:fs/promises";
import { join } from "node:path";

import { backendToken } from "../../harness/chat.mjs";
import { statusAt, stoa } from "../../harness/cluster.mjs";
import { describe, download, sha256, upload } from "../../harness/files.mjs";
import { JoiningCluster, meshAddress } from "../../harness/join.mjs";
import { EAGER, film } from "../../harness/library.mjs";
import { STOA, WITH_KEY } from "../../harness/node.mjs";
import { until } from "../../harness/wait.mjs";
import { filesIn, IngestClient } from "../library/kit/ingest.mjs";

const video = film("stored.mp4", { seconds: 1, size: "160x90" });

/** Runs `stoa`, which may fail: `{code, printed}`. */
export function attempt(args, env = {}) {
  const options = { env: { ...process.env, ...WITH_KEY, ...env } };
  return new Promise((done) => {
    execFile(STOA, args, options, (error, stdout, stderr) => done({ code: error?.code ?? 0, printed: stdout + stderr }));
  });
}

/** Runs `stoa`, which must succeed, and returns what it printed. */
export async function succeeds(args, env) {
  const { code, printed } = await attempt(args, env);
  assert.equal(code, 0, printed);
  return printed;
}

/** Runs `stoa`, which must fail for this reason. */
export async function fails(args, reason, env) {
  const { code, printed } = await attempt(args, env);
  assert.equal(code, 1, printed);
  assert.match(printed, reason);
}

/** The arguments and variables that restore a backup as a node. */
export const restoring = (backup, node, ...flags) => [
  ["restore", backup, "--data", dataOf(node), ...flags],
  { ...node.env, STOA_PORT_BASE: `${node.base}` },
];

/** Plans so many machines with these variables, and starts none. */
export async function machines(count, env = {}) {
  const cluster = await JoiningCluster.plan(count);
  for (const node of cluster.all) Object.assign(node.env, EAGER, env);
  return cluster;
}

/** Starts `node`, and waits until it has a vote in the cluster of `member`. Sets its `id`. */
export async function joinAt(member, node) {
  const token = (await stoa("cluster", "token", "--url", member.http)).trim();
  Object.assign(node.env, { STOA_CLUSTER__PEERS: meshAddress(member), STOA_CLUSTER__TOKEN: token });
  await node.spawn();

  const ownRow = new RegExp(`^\\s*(\\d+)\\s+voter\\s.*${meshAddress(node)}\\s`, "m");
  node.id = await until("its vote", async () => {
    const status = await statusAt(node);
    return !status.includes("in progress") && Number(ownRow.exec(status)?.[1]);
  });
}

/** Starts the first of `nodes`, and lets the others join it. */
export async function form([first, ...others]) {
  await first.spawn();
  first.id = 1;
  for (const node of others) await joinAt(first, node);
}

/** Waits until the status at a node warns of nothing about stored objects. */
export function whole(node) {
  return until("a whole store", async () => {
    const status = await statusAt(node);
    if (/^warning: .*stored objects/im.test(status)) throw new Error(status);
    return status;
  });
}

export async function storeFile(node) {
  const bytes = randomBytes(30_000);
  return { file: (await upload(node, backendToken(), bytes)).id, sha256: sha256(bytes) };
}

export async function storeAsset(node) {
  const { id, state } = await new IngestClient(node).upload(await video);
  assert.equal(state, "ready");
  return { asset: id, sha256: sha256(await readFile(await video)) };
}

export const fetchFile = async (node, { file }) => download(node, (await describe(node, backendToken(), file)).url);

/** Every one of `nodes` serves all of `stored`, byte for byte. */
export async function assertServed(nodes, stored) {
  for (const node of nodes) {
    for (const one of stored) {
      const served = one.asset ? await new IngestClient(node).served(one.asset) : sha256((await fetchFile(node, one)).bytes);
      assert.equal(served, one.sha256, `${one.asset ?? one.file} at ${node.http}`);
    }
  }
}

/** The paths of the copies in a node's data or in a backup, whose names have `part` in them. */
export async function copiesIn(folder, part = "") {
  const paths = (await filesIn(folder)).map(({ path }) => path);
  return paths.filter((path) => /\/stored\/\w\w\/[^/]+$/.test(path) && path.includes(part));
}

export const dataOf = (node) => join(node.data, "data");

/** Changes a few bytes of a file, and not its size. */
export async function damage(path) {
  const file = await open(path, "r+");
  await file.write(randomBytes(16), 0, 16, 100);
  await file.close();
}
