// Operators by the command line and by an identity provider, over three nodes.

import { strict as assert } from "node:assert";
import { after, before } from "node:test";

import { ok, rest } from "../../harness/chat.mjs";
import { Cluster, stoa } from "../../harness/cluster.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { adminToken, IdentityProvider, signIn } from "./kit.mjs";

const shared = stage({ node: false });
let provider;
let one;
let two;
let three;

before(async () => {
  provider = await IdentityProvider.start();
  shared.cluster = await Cluster.start(3, () => ({ sections: provider.section }));
  [one, two, three] = shared.cluster.all;
  provider.register([one]);
});
after(async () => {
  await shared.cluster?.close();
  await provider?.close();
});

const refusalOf = ({ status, body }) => [status, body.code];
const look = (node, token) => rest(node, "GET", "/nodes", { token });
const tryPassword = (node, name, password) => rest(node, "POST", "/console/session", { body: { name, password } });

/** Starts a sign-in at node 1, and returns the body that finishes it. */
async function backFromProvider(subject) {
  const redirectUrl = `${one.http}/console`;
  const { url, ticket } = await ok(one, "POST", "/console/oidc/start", { body: { redirectUrl } });
  const { code, state } = await provider.visit(url, subject);
  return { redirectUrl, ticket, code, state };
}

const finish = (node, body) => rest(node, "POST", "/console/oidc/finish", { body });

scenario(
  "the first operator is made by a command, and its session is good on every node until it signs out",
  shared,
  async () => {
    assert.deepEqual(await ok(one, "GET", "/console/sign-in"), { provider: "School" });
    const first = (await stoa("operator", "add", "Lead", "--role", "admin", "--url", one.http)).trim();
    await assert.rejects(
      stoa("operator", "add", "lead", "--role", "viewer", "--url", two.http),
      /another operator has the name lead/,
    );

    const token = await signIn(two, " LEAD", first);
    for (const node of [three, one, two])
      assert.equal((await ok(node, "GET", "/console/session", { token })).operator.role, "admin");
    assert.equal((await ok(one, "GET", "/console/sign-in")).password, true);
    assert.deepEqual(refusalOf(await look(one, `${token}x`)), [401, 1020]);
    assert.equal((await rest(one, "GET", `/operators?access_token=${token}`)).status, 401);

    const other = await signIn(one, "lead", first);
    await ok(one, "DELETE", "/console/session", { token });
    assert.deepEqual([refusalOf(await look(three, token)), (await look(three, other)).status], [[401, 1020], 200]);

    const second = (await stoa("operator", "reset-password", "lead", "--url", one.http)).trim();
    assert.deepEqual(refusalOf(await look(two, other)), [401, 1020]);
    assert.deepEqual(refusalOf(await tryPassword(two, "lead", first)), [401, 3040]);
    await signIn(two, "lead", second);
  },
);

scenario(
  "the provider's groups and the list of users give roles, and any node finishes the sign-in",
  shared,
  async () => {
    provider.people.set("1", { email: "Head@example.org", email_verified: true, groups: ["staff"] });
    provider.people.set("2", { email: "helpdesk@example.org", email_verified: true, groups: ["staff", "support"] });
    provider.people.set("3", { email: "head@example.org", email_verified: false });
    const signInAs = async (subject) => finish(three, await backFromProvider(subject));

    const { operator: head } = (await signInAs("1")).body;
    assert.deepEqual([head.name, head.role, head.signIn], ["head@example.org", "admin", "oidc"]);
    const stranger = await signInAs("3");
    assert.deepEqual(refusalOf(stranger), [403, 1022]);
    assert.match(stranger.body.detail, /subject "3", no verified address, and no claim "groups"/);
    assert.deepEqual(refusalOf(await tryPassword(one, "head@example.org", "no password at all")), [401, 3040]);

    const { token, operator } = (await signInAs("2")).body;
    assert.deepEqual([operator.role, (await look(two, token)).status], ["moderator", 200]);

    provider.isUserInfoDown = true;
    const unanswered = await signInAs("2");
    provider.isUserInfoDown = false;
    assert.deepEqual([refusalOf(unanswered), (await look(two, token)).status], [[502, 1023], 200]);

    provider.people.get("2").groups = [];
    assert.deepEqual(refusalOf(await signInAs("2")), [403, 1022]);
    assert.deepEqual(refusalOf(await look(two, token)), [401, 1020]);

    await ok(one, "PATCH", "/operators/head@example.org", { token: adminToken(), body: { disabled: true } });
    assert.match((await signInAs("1")).body.detail, /disabled/);
  },
);

scenario("a code is good once, and only for the browser that started its sign-in", shared, async () => {
  provider.people.set("4", { groups: ["staff"] });
  const own = await backFromProvider("4");
  const foreign = await backFromProvider("4");

  assert.match((await finish(two, { ...own, code: foreign.code, state: foreign.state })).body.detail, /did not start/);
  assert.match((await finish(two, { ...own, code: foreign.code })).body.detail, /code is wrong/);
  assert.equal((await finish(two, own)).body.operator.role, "viewer");
  assert.deepEqual(refusalOf(await finish(three, own)), [403, 1022]);
});
