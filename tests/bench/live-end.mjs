// Benchmark of recordings in the library: the time from the end of a live until its asset's last HLS segment is read.
// Arguments: [seconds of the live, default 20] [kbit/s, default 4000] [times real time, default 1]

import { EAGER, LibraryClient, ffmpeg, film } from "../harness/library.mjs";
import { StoaNode } from "../harness/node.mjs";
import { token } from "../harness/token.mjs";
import { until } from "../harness/wait.mjs";

const [SECONDS = 20, KBPS = 4_000, SPEED = 1] = process.argv.slice(2).map(Number);
const ROUNDS = 3;

const rate = ["-b:v", "-maxrate", "-bufsize"].flatMap((option) => [option, `${KBPS}k`]);
const source = await film("live.mp4", { seconds: 2, video: "testsrc2=s=1280x720:r=25,noise=alls=30:allf=t", more: rate });
const node = await StoaNode.start({ dev: true, env: { ...EAGER, STOA_LIBRARY__RECORDINGS__ENABLED: "true", STOA_LIVE__PUSH__OPEN: "true" } });
try {
  const [library, recorder] = [new LibraryClient(node), new LibraryClient(node, await token({ roomRecord: true }, { identity: "recorder" }))];
  /** Follows the last URI of each playlist, down to a segment. */
  const follow = async (url) => {
    const response = await fetch(url);
    if (!response.ok) throw new Error(`${url}: ${response.status}`);
    const text = await response.text();
    return !text.startsWith("#EXTM3U") || follow(new URL(text.split("\n").findLast((line) => line && !line.startsWith("#")), url));
  };
  for (let round = 0; round < ROUNDS; round += 1) {
    const stream = `live-${round}`;
    await recorder.ask("PUT", `/v1/streams/${stream}/recording`);
    await ffmpeg("-readrate", `${SPEED}`, "-stream_loop", "-1", "-i", source, "-t", `${SECONDS}`, "-c", "copy", "-f", "flv", `rtmp://127.0.0.1:${node.base + 11}/live/${stream}`);
    const ended = performance.now();
    const { bytes, duration } = await until("the asset to play", async () => {
      const [asset] = (await library.ask("GET", `/v1/assets?stream=${stream}`)).assets;
      const urls = await library.play(asset.id);
      return (await follow(library.url(urls.hls))) && { ...asset, ...urls };
    });
    const seconds = (performance.now() - ended) / 1_000;
    console.log(`${duration.toFixed(1)} s of ${(bytes / 1e6).toFixed(0)} MB play ${seconds.toFixed(1)} s after the end`);
    if (seconds > 5) process.exitCode = 1;
  }
} finally {
  await node.stop();
}
