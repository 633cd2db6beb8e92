// What a segment of 4 s at 5 Mbit/s costs the node when it is made at request, beside sending as many bytes of the
// stored file. Processor time a request, clear and in each scheme, without and with the segment cache.
//
//     node bench/segments.mjs [--requests 1000] [--viewers 50]

import { parseArgs } from "node:util";

import { EAGER, ffmpeg, film, LibraryClient } from "../harness/library.mjs";
import { StoaNode } from "../harness/node.mjs";
import { bytesOf, streamsOf } from "../harness/playback.mjs";

const { values } = parseArgs({ options: { requests: { type: "string", default: "1000" }, viewers: { type: "string", default: "50" } } });
const [requests, viewers] = [Number(values.requests), Number(values.viewers)];
const rate = ["-b:v", "5M", "-minrate", "5M", "-maxrate", "5M", "-bufsize", "1M"];
const piece = await film("piece.mp4", { seconds: 4, video: "testsrc2=s=640x360:r=25,noise=alls=40:allf=t", more: rate });
// Each viewer has a segment of its own, because concurrent requests for one share its making.
const long = piece.replace("piece", "long");
await ffmpeg("-stream_loop", `${viewers}`, "-i", piece, "-c", "copy", long);

/** Milliseconds of the node's processor time for one request. */
async function cost(node, request) {
  const before = await node.cpu();
  await Promise.all(Array.from({ length: viewers }, async (_, viewer) => {
    for (let sent = viewer; sent < requests; sent += viewers) await (await request(viewer)).arrayBuffer();
  }));
  return (1000 * ((await node.cpu()) - before)) / requests;
}

for (const [cacheMib, schemes] of [[0, ["clear", "aes128", "cenc", "cbcs"]], [512, ["cbcs"]]]) {
  const node = await StoaNode.start({ dev: true, env: { ...EAGER, STOA_LIBRARY__PLAY__SEGMENT_CACHE_MIB: `${cacheMib}` } });
  try {
    const library = new LibraryClient(node);
    const { id } = await library.upload(long);
    const { hls, mp4 } = await library.play(id);
    const { length } = await bytesOf((await streamsOf(library.url(hls)))[0].segments[1]);
    const stored = await cost(node, (viewer) => fetch(library.url(mp4), { headers: { range: `bytes=${viewer * length}-${(viewer + 1) * length - 1}` } }));
    console.log(`${length} bytes of the stored file: ${stored.toFixed(2)} ms`);
    for (const scheme of schemes) {
      if (scheme !== "clear") await library.ask("PUT", `/v1/assets/${id}/encryption`, { scheme });
      const [{ segments }] = await streamsOf(library.url(hls));
      const ms = await cost(node, (viewer) => fetch(segments[viewer]));
      console.log(`${scheme}${cacheMib ? ", cached" : ""}: ${ms.toFixed(2)} ms, ratio ${(ms / stored).toFixed(2)}`);
    }
  } finally {
    await node.stop();
  }
}
