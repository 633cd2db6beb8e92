// The hot paths cost no more allocations, system calls and wake-ups than their budgets. It needs root.

import assert from "node:assert/strict";

import { BUDGETS } from "../counts/budgets.mjs";
import { measure } from "../counts/measure.mjs";
import { PATHS } from "../counts/paths.mjs";
import { scenario } from "../harness/scenario.mjs";

/** A count is over its budget if it is so on this many fresh nodes. What disturbs a run only adds to it. */
const RUNS_MAX = 3;
/** A count below this share of its budget means a stale budget, or that something is no longer counted. */
const SHARE_MIN = 1 / 3;

const ADVICE =
  "Remove the added work, or raise the budget in tests/counts/budgets.mjs and say why in the commit. Lower a budget " +
  'that has become loose. docs/reference/code.md says more, under "The budgets of the hot paths".';

for (const [name, path] of Object.entries(PATHS)) {
  scenario(`${path.unit} stays within its budgets`, {}, async () => {
    const budgets = BUDGETS[name];
    const kinds = Object.keys(budgets);
    const least = await measure(path);
    const isOver = (kind) => least[kind].count > budgets[kind];
    const isFarBelow = (kind) => least[kind].count < SHARE_MIN * budgets[kind];

    for (let runs = 1; runs < RUNS_MAX && kinds.some(isOver); runs += 1) {
      const again = await measure(path);
      for (const kind of kinds.filter((kind) => again[kind].count < least[kind].count)) least[kind] = again[kind];
    }

    const describe = (kind) => {
      const { count, byThread } = least[kind];
      return `${name}.${kind} is ${count}, and its budget ${budgets[kind]}. By thread: ${JSON.stringify(byThread)}`;
    };
    const broken = kinds.filter((kind) => isOver(kind) || isFarBelow(kind));
    assert.ok(broken.length === 0, [...broken.map(describe), ADVICE].join("\n"));
  });
}
