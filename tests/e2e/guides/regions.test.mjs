// The example of the page on regions, as it is written but for its ports.

import { strict as assert } from "node:assert";
import { dirname } from "node:path";

import { codeBlocks, shell } from "../../harness/guide.mjs";
import { JoiningCluster } from "../../harness/join.mjs";
import { STOA } from "../../harness/node.mjs";
import { extended } from "../../harness/scenario.mjs";

const PAGE = "docs/operating/regions.md";

extended("the example of two regions prints the answer that the page shows", {}, async ({ later }) => {
  const [first, second] = later(await JoiningCluster.plan(2)).all;
  const ports = { 8100: first.base, 8110: first.base + 10, 8200: second.base };
  const block = (language) => codeBlocks(PAGE, language)[0].replaceAll(/\b(8100|8110|8200)\b/g, (port) => ports[port]);

  const commands = `trap 'kill -9 $(jobs -p) || true; wait' EXIT\n${block("sh")}`;
  const printed = await shell(commands, first, { env: { PATH: `${dirname(STOA)}:${process.env.PATH}` } });
  assert.deepEqual(JSON.parse(printed), JSON.parse(block("json")));
});
