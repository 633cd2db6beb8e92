// The memory of a node whose clients never read, or send many large bodies.

import { strict as assert } from "node:assert";

import { Chatter, backendToken, enroll, newCmid, ok, text } from "../../harness/chat.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";

const shared = stage();
const people = (room, ...names) => names.map((name) => `${name}.${room}`);

scenario("of a group's members one in ten never reads: the others get everything, and the node holds little", shared, async ({ room, later }) => {
  const { node } = shared;
  const [COUNT, DEAF, SAID, BYTES] = [50, 5, 400, 8_000];
  const users = Array.from({ length: COUNT }, (_, n) => `m${n}.${room}`);
  const [o] = people(room, "olga");
  await enroll(node, [o, ...users]);
  const g = `crowd-${room}`;
  const token = backendToken();
  await ok(node, "POST", "/groups/import", { token, body: { groups: [{ id: g, owner: o, kind: "GROUP_KIND_COMMUNITY", members: users }] } });
  const crowd = await Promise.all(users.map(async (user) => later(await Chatter.connect(node, user, {}))));
  const [deaf, rest_] = [crowd.slice(0, DEAF), crowd.slice(DEAF)];
  for (const one of deaf) one.socket.pause();
  const memory = await node.memory();
  const took = [];
  const body = text("x".repeat(BYTES));
  const lanes = Array.from({ length: 4 }, async () => {
    for (let n = 0; n < SAID / 4; n += 1) {
      const since = performance.now();
      await ok(node, "POST", `/messages?as=${o}`, { token, body: { conversation: `g:${g}`, cmid: newCmid(), content: body } });
      took.push(performance.now() - since);
    }
  });
  await Promise.all(lanes);
  const grown = (await node.memory()) - memory;
  // Each who does not read may have 1 MB waiting and half of that to resume with; the system's own buffers are not the
  // node's.
  assert.ok(grown < 96 << 20, `the node grew by ${grown >> 20} MiB`);
  for (const who of rest_) await until(`${who.user} to have everything`, () => who.held(`g:${g}`).last === SAID);
  took.sort((one, other) => one - other);
  assert.ok(took[Math.floor(took.length * 0.95)] < 1_000, `a message took ${took.at(-1)} ms`);
  for (const who of rest_) {
    assert.deepEqual(who.faults.map(String), []);
    assert.equal(who.closed, undefined);
  }
  // Those who read at last catch up, by what waited, by hints and by pulling, or are sent away and come back.
  for (const who of deaf) who.socket.resume();
  for (const who of deaf) {
    await until(`${who.user} to catch up`, async () => {
      if (who.closed !== undefined) await who.open();
      return who.held(`g:${g}`).last === SAID;
    });
  }
});

scenario("200 large bodies at once take little memory, and the next request is served", shared, async ({ room }) => {
  const { node } = shared;
  const token = backendToken();
  const raw = (body) =>
    fetch(`${node.http}/v1/accounts/import`, { method: "POST", duplex: "half", headers: { authorization: `Bearer ${token}`, "content-type": "application/json" }, body });
  const memory = await node.memory();
  const flood = await Promise.all(Array.from({ length: 200 }, () => raw(`{"accounts":[]${" ".repeat(900_000)}}`).then((answer) => answer.status)));
  assert.ok(flood.every((status) => [200, 413, 429, 503].includes(status)), `${flood}`);
  assert.ok((await node.memory()) - memory < 256 << 20, "200 large bodies at once");
  await enroll(node, people(room, "ana"));
  assert.deepEqual(node.log.filter((line) => line.includes("panicked")), []);
});
