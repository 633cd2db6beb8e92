// A node's recordings: on its disk, in ffprobe, and in webhooks.

import { strict as assert } from "node:assert";
import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";

import { token } from "../../../harness/token.mjs";
import { until } from "../../../harness/wait.mjs";
import { probe } from "./stream.mjs";

export const bearer = async () => `Bearer ${await token({ roomRecord: true }, { identity: "recorder" })}`;

/** What ffprobe makes of all of a recording. */
export async function probeRecording(node, name) {
  const seen = await probe(`${node.http}/v1/recordings/${name}`, 600, [
    "-headers",
    `Authorization: ${await bearer()}\r\n`,
  ]);
  assert.deepEqual(seen.log, [], name);
  return seen;
}

/** The file of a stream that is being written, once it is long enough to be worth something. */
export function growing(folder, stream, bytes = 100_000) {
  return until(`${stream} to be recorded`, async () => {
    const name = (await readdir(folder)).find((name) => name.startsWith(stream) && name.endsWith(".part"));
    return name && (await stat(join(folder, name))).size > bytes && name;
  });
}

export const folderOf = (node) => join(node.data, "data/recordings");

/** What back ends were told of recordings, with what only we tell of them. */
export function toldOf(webhooks, event, wanted) {
  const all = webhooks.raw.map(({ body }) => JSON.parse(body)).filter((told) => told.event === event);
  return all.map(({ recording, egressInfo }) => ({ ...recording, egressInfo })).find(wanted);
}

export const hears = (webhooks, event, wanted) => until(`the webhook ${event}`, () => toldOf(webhooks, event, wanted));
