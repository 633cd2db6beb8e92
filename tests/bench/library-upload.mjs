// A resumable upload into the library, beside copying the same file with a sync and a SHA-256, and the time from its
// end until its playlist is served.
//
//   node bench/library-upload.mjs [MEGABYTES]

import { rm } from "node:fs/promises";

import { IngestClient, MB, padded, sha256Of, tusUpload } from "../e2e/library/kit/ingest.mjs";
import { EAGER, film, run } from "../harness/library.mjs";
import { StoaNode } from "../harness/node.mjs";

const bytes = Number(process.argv[2] ?? 1_000) * MB;

async function seconds(work) {
  const began = performance.now();
  await work();
  return (performance.now() - began) / 1000;
}

const path = await padded(await film("short.mp4"), bytes);
const plain = await seconds(async () => {
  await sha256Of(path);
  await run("dd", [`if=${path}`, `of=${path}.copy`, "bs=1M", "conv=fdatasync"]);
});
await rm(`${path}.copy`);

const node = await StoaNode.start({ dev: true, env: EAGER });
try {
  const [library, idle] = [new IngestClient(node), await node.cpu()];
  let id;
  const upload = await seconds(async () => (id = await tusUpload(node.http, library.token, path, { chunkSize: 100 * MB })));
  const [cpu, memory] = [(await node.cpu()) - idle, await node.memory()];
  const playable = await seconds(async () => {
    await library.prepared(id);
    await (await fetch(library.url((await library.play(id)).hls))).text();
  });
  console.log(`${bytes / MB} MB: upload ${upload.toFixed(1)} s, ${(upload / plain).toFixed(2)} times hashing and copying`);
  console.log(`node: ${cpu.toFixed(1)} core-seconds, ${Math.round(memory / MB)} MB resident; playable ${playable.toFixed(1)} s after the end`);
} finally {
  await node.stop();
}
