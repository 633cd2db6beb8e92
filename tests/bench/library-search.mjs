// Benchmark of search in the media library: its latency beside that of reading one asset, and the index's memory.
// `node bench/library-search.mjs [ASSETS]`; the program is found as the tests find it.

import { fill, importer, UNTHROTTLED } from "../harness/catalog.mjs";
import { StoaNode } from "../harness/node.mjs";

const ASSETS = Number(process.argv[2] ?? 100_000);
const ROUNDS = 100;

async function milliseconds(work) {
  const start = performance.now();
  await work();
  return performance.now() - start;
}

const node = await StoaNode.start({ dev: true, env: UNTHROTTLED });
try {
  const library = importer(node);
  console.log(`${ASSETS} assets created in ${((await milliseconds(() => fill(library, ASSETS))) / 1_000).toFixed(1)} s`);
  const before = await node.memory();
  const first = await milliseconds(() => library.ask("GET", "/v1/assets"));
  console.log(`first search, which builds the index: ${first.toFixed(0)} ms, ${Math.round(((await node.memory()) - before) / ASSETS)} bytes an asset`);
  const [{ id }] = (await library.ask("GET", "/v1/assets")).assets;
  const paths = [`/${id}`, "?query=no777x", "?query=cafe+summer", "?query=世界", "?tag=shelf+3", "?category=sport", "?sort=name"];
  let reading;
  for (const path of paths) {
    const times = [];
    for (let round = 0; round < ROUNDS; round += 1) times.push(await milliseconds(() => library.ask("GET", `/v1/assets${path}`)));
    times.sort((a, b) => a - b);
    const [median, p99] = [times[ROUNDS / 2], times[Math.floor(ROUNDS * 0.99) - 1]];
    reading ??= median;
    console.log(`${path.padEnd(30)} median ${median.toFixed(1)} ms (${(median / reading).toFixed(1)} × reading one), p99 ${p99.toFixed(1)} ms`);
  }
} finally {
  await node.stop();
}
