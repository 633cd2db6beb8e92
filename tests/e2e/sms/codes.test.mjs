// Verification codes on one node with two SMSCs. Their rules are tested in node/tests/it/sms.

import { strict as assert } from "node:assert";
import { after } from "node:test";

import { Backend, section } from "../../harness/callbacks.mjs";
import { Chatter, ok } from "../../harness/chat.mjs";
import { KEY, SECRET } from "../../harness/node.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { SMS_SECRET, admin, logInByCode, messagesTo, reaches, receiveCode, smsSection } from "../../harness/sms.mjs";
import { startSmsc } from "../../harness/sms/smsc.mjs";
import { until } from "../../harness/wait.mjs";

let first, second, backend;
const shared = stage({
  async node() {
    const review = (call) => (call.user === "rude" ? { allow: false, message: "choose another name" } : undefined);
    [first, second, backend] = await Promise.all([startSmsc(), startSmsc(), Backend.start(review)]);
    const sms = smsSection({
      secret: SMS_SECRET,
      countries: ["DE"],
      codes: { host: "chat.example.com", resend_after_s: 0 },
      carriers: [first.carrier("first"), second.carrier("second")],
    });
    const config = `behind_proxy = true\nchat.sign_up = true\n${sms}${section({ before: [{ url: backend.url, kinds: ["account"], timeout_ms: 5000 }] })}`;
    return { config };
  },
});
after(() => Promise.all([first, second, backend].map((peer) => peer.close())));

const codeFor = (number) => receiveCode(shared.node, first, number);

scenario("a phone number is enough to sign up, and logs in again after the API keys have changed", shared, async ({ later }) => {
  const { node } = shared;
  const number = "+4915120010001";
  assert.deepEqual(await ok(node, "GET", "/sms/codes"), { available: true, signUp: true, digits: 6 });
  const code = await codeFor(number);
  assert.match(first.textsTo(number)[0].text, new RegExp(`\n@chat\\.example\\.com #${code}$`));
  assert.equal((await logInByCode(node, number, code, { device: "other" })).body.code, 6120);
  assert.deepEqual((await logInByCode(node, number, code, { askForUser: true })).body, { needsUser: true });
  assert.equal((await logInByCode(node, number, code, { user: "rude" })).body.code, 3060);
  const { body: { tokens, created } } = await logInByCode(node, "0049 151 2001 0001", code, { user: "ada", nickname: "Ada" });
  assert.deepEqual([tokens.user, created, backend.calls.at(-1).phone], ["ada", true, number]);
  assert.equal((await logInByCode(node, number, code)).body.code, 6120);
  later(await Chatter.connect(node, "ada", { token: tokens.accessToken, device: "phone" }));
  await ok(node, "POST", "/sessions/refresh", { body: { refreshToken: tokens.refreshToken } });

  Object.assign(node.env, { STOA_KEYS: `another: ${SECRET}-another\n${KEY}: ${SECRET}`, STOA_CHAT__SECRET: `${SECRET}-chat` });
  await node.killAndStartAgain();
  const { body: again } = await logInByCode(node, number, await codeFor(number), { user: "ignored" });
  assert.deepEqual([again.tokens.user, again.created], ["ada", undefined]);
});

scenario("when the first carrier is down the code comes by the second, and statistics name both and why", shared, async () => {
  const { node } = shared;
  const number = "+4915120080001";
  await first.close();
  await until("the link to be down", async () => (await admin(node, "GET", "/sms/status")).carriers[0].link === "down");
  assert.equal((await logInByCode(node, number, await receiveCode(node, second, number))).status, 200);
  const { attempts } = await reaches(node, (await messagesTo(node, number))[0].id, "delivered");
  assert.deepEqual(attempts.map(({ carrier, cause }) => [carrier, cause]), [["first", "unreachable"], ["second", undefined]]);
  assert.ok(attempts[0].error);
  const { rows } = await admin(node, "GET", "/sms/statistics");
  const codesOf = (carrier) => rows.findLast((row) => row.carrier === carrier && row.kind === "code" && row.country === "DE");
  assert.ok(codesOf("first").failed.unreachable >= 1 && codesOf("second").delivered >= 1);
});
