// Whether the time of an answer tells that a number has an account: the medians of requesting a code and of a wrong
// try, for known and unknown numbers in turns.
//
//     node bench/sms.mjs [--numbers 300]

import { parseArgs } from "node:util";

import { enroll } from "../harness/chat.mjs";
import { StoaNode } from "../harness/node.mjs";
import { admin, logInByCode, requestCode } from "../harness/sms.mjs";

const { values } = parseArgs({ options: { numbers: { type: "string", default: "300" } } });
const users = Array.from({ length: Number(values.numbers) }, (_, index) => `user${index}`);
/** Each pair has a prefix of its own. */
const number = (index, isKnown) => `+49151${`${index}`.padStart(4, "0")}000${Number(isKnown)}`;
const median = (times) => times.toSorted((a, b) => a - b)[times.length >> 1];

const node = await StoaNode.start({ dev: true, config: "behind_proxy = true\nsms.daily_budget = 1000000" });
try {
  for (const [index, user] of users.entries()) {
    await enroll(node, [user]);
    await admin(node, "PUT", `/phone?as=${user}`, { number: number(index, true) });
  }
  for (const [name, request, expected] of [
    ["request a code", (to) => requestCode(node, to), 200],
    ["wrong try", (to) => logInByCode(node, to, "000000"), 401],
  ]) {
    const times = { true: [], false: [] };
    for (const index of users.keys()) {
      for (const isKnown of index % 2 ? [true, false] : [false, true]) {
        const start = performance.now();
        const { status } = await request(number(index, isKnown));
        if (status === expected) times[isKnown].push(performance.now() - start);
      }
    }
    const [known, unknown] = [median(times.true), median(times.false)];
    console.log(`${name}: known ${known.toFixed(2)} ms, unknown ${unknown.toFixed(2)} ms, ratio ${(known / unknown).toFixed(2)}`);
  }
} finally {
  await node.stop();
}
