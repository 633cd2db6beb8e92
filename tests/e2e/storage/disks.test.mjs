// A few cases of the sweep over damaged files. `cargo xtask sweep --disks N` runs more.

import { strict as assert } from "node:assert";
import { execFile } from "node:child_process";
import { dirname, join } from "node:path";
import { promisify } from "node:util";

import { STOA } from "../../harness/node.mjs";
import { extended, scenario } from "../../harness/scenario.mjs";

const CHAOS = process.env.CHAOS ?? join(dirname(STOA), "stoa-chaos");

async function sweep(from, cases) {
  const words = ["disks", "--stoa", STOA, "--from", String(from), "--cases", String(cases)];
  const { stdout } = await promisify(execFile)(CHAOS, words).catch((error) => {
    assert.fail(`${error.stdout}${error.stderr}`);
  });
  assert.match(stdout, new RegExp(`${cases} cases from seed ${from}, nothing found`));
}

scenario("a flipped bit in a file of each kind of owner gives no wrong answer", {}, () => sweep(0, 5), {
  timeoutMs: 600_000,
});

extended("neither does a file that is cut short, deleted, old or another cluster's", {}, () => sweep(5, 20), {
  timeoutMs: 900_000,
});
