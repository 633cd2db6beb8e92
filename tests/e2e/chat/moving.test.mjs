// Migration of a community: the bodies that other tools send.

import { strict as assert } from "node:assert";
import { gzipSync } from "node:zlib";

import { backendToken, ok } from "../../harness/chat.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";

const shared = stage();
const people = (room, ...names) => names.map((name) => `${name}.${room}`);
const token = backendToken();

/** One request whose body is sent as it is. */
const raw = async (path, body, headers) => {
  const authorization = `Bearer ${token}`;
  const answer = await fetch(`${shared.node.http}/v1${path}`, { method: "POST", body, headers: { authorization, ...headers } });
  return { status: answer.status, body: await answer.json() };
};

scenario("bodies are read as tools send them", shared, async ({ room }) => {
  const [a] = people(room, "ana");
  const body = JSON.stringify({ accounts: [{ user: a, profile: { name: "Ana \ud83d" } }] });
  const type = { "content-type": "application/json" };
  assert.equal((await raw("/accounts/import", `\ufeff${body}`, type)).body.accounts[0].outcome, "created");
  assert.equal((await raw("/accounts/import", gzipSync(body), { ...type, "content-encoding": "gzip" })).body.accounts[0].outcome, "exists");
  const profile = await ok(shared.node, "GET", `/profiles?as=${a}`, { token });
  assert.equal(profile.profiles[0].name, "Ana \ufffd");
  const form = await raw("/accounts/import", "user=ana", { "content-type": "application/x-www-form-urlencoded" });
  assert.match(form.body.detail, /form/);
  assert.match((await raw("/accounts/import", '{"accounts": [],}', type)).body.detail, /line 1 column 17/);
  // The same request, with its keys in another order.
  const once = { ...type, "idempotency-key": room };
  const [one, two] = [`{"user":"${a}x","profile":{"name":"x"}}`, `{"profile":{"name":"x"}, "user":"${a}x"}`];
  assert.equal((await raw(`/groups?as=${a}`, '{"name":"n","about":"x"}', once)).body.id, (await raw(`/groups?as=${a}`, '{"about":"x","name":"n"}', once)).body.id);
  for (const account of [one, two]) assert.equal((await raw("/accounts", account, once)).status, 200);
});
