// Verification codes on one node: sign-up, login, binding a number, and what must stay secret.

import { strict as assert } from "node:assert";
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { after } from "node:test";

import { Backend, section } from "../../harness/callbacks.mjs";
import { Chatter, chatToken, enroll, ok, rest } from "../../harness/chat.mjs";
import { FakeClock } from "../../harness/clock.mjs";
import { KEY, SECRET, StoaNode } from "../../harness/node.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import {
  SMS_SECRET, admin, approve, attempt, codeIn, from, logInByCode, messagesTo, otherThan, reaches, receiveCode, requestCode, smsEnv, smsSection,
} from "../../harness/sms.mjs";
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
      codes: { host: "chat.example.com", resend_after_s: 0, fallback_after_s: 5 },
      carriers: [first.carrier("first"), second.carrier("second")],
    });
    const config = `behind_proxy = true\nchat.sign_up = true\n${sms}${section({ before: [{ url: backend.url, kinds: ["account"], timeout_ms: 5000 }] })}`;
    return { config, env: { STOA_LOG: "info,sms=trace,sms_carriers=trace,gateway=debug" } };
  },
});
after(() => Promise.all([first, second, backend].map((peer) => peer.close())));

const codeFor = (number, ...more) => receiveCode(shared.node, first, number, ...more);

async function signUp(number, user) {
  const { body } = await logInByCode(shared.node, number, await codeFor(number), { user });
  return body.tokens.accessToken;
}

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

  Object.assign(node.env, { STOA_KEYS: `another: ${"k".repeat(32)}\n${KEY}: ${SECRET}`, STOA_CHAT__SECRET: "c".repeat(32) });
  await node.killAndStartAgain();
  const { body: again } = await logInByCode(node, number, await codeFor(number), { user: "ignored" });
  assert.deepEqual([again.tokens.user, again.created], ["ada", undefined]);
});

scenario("known and unknown numbers get the same bytes", shared, async () => {
  const [known, unknown] = ["+4915120020001", "+4915120020002"];
  await signUp(known, "bob");
  const answers = async (number) => {
    const before = first.textsTo(number).length;
    const post = async (path, body) => {
      const init = { method: "POST", headers: from(), body: JSON.stringify({ number, device: "phone", ...body }) };
      init.headers["content-type"] = "application/json";
      const response = await fetch(`${shared.node.http}/v1${path}`, init);
      return [response.status, [...response.headers.keys()], (await response.text()).replace(/"request_id":"[^"]*"/, "")];
    };
    const requested = await post("/sms/codes");
    const sms = await first.textTo(number, before + 1);
    return [requested, sms.text.replaceAll(codeIn(sms), ""), await post("/sessions/sms", { code: otherThan(codeIn(sms)) })];
  };
  const expected = await answers(known);
  assert.deepEqual([expected[0][0], expected[2][0]], [200, 401]);
  assert.deepEqual(await answers(unknown), expected);
});

scenario("a number is bound by its code, changed by codes to both, and freed with its account", shared, async () => {
  const { node } = shared;
  const [old, next, taken] = ["+4915120030001", "+4915120030002", "+4915120030003"];
  await enroll(node, ["carol"]);
  await signUp(taken, "dave");
  const token = chatToken({ sub: "carol" });
  const code = (number, purpose) => codeFor(number, { purpose }, { token });
  const bind = async (body) => (await rest(node, "PUT", "/phone", { token, body })).body;
  assert.equal((await requestCode(node, old, { purpose: "bind" })).status, 401);
  assert.equal((await bind({ number: old, code: await code(old, "bind") })).number, "+49…001");

  const [newCode, oldCode] = [await code(next, "bind"), await code(old, "confirm")];
  assert.equal((await bind({ number: next, code: newCode })).code, 6120);
  assert.equal((await bind({ number: taken, code: await code(taken, "bind"), oldCode })).code, 6121);
  assert.equal((await bind({ number: next, code: newCode, oldCode })).number, "+49…002");
  assert.equal((await rest(node, "POST", "/phone/unbind", { token, body: { oldCode } })).body.code, 6120);
  await ok(node, "POST", "/phone/unbind", { token, body: { oldCode: await code(next, "confirm") } });
  assert.deepEqual(await ok(node, "GET", "/phone", { token }), {});

  await admin(node, "DELETE", "/accounts/dave");
  assert.deepEqual(await messagesTo(node, taken), []);
  assert.equal((await logInByCode(node, taken, await codeFor(taken))).body.created, true);
});

scenario("an address gets five codes in ten minutes, and a closed country none", shared, async () => {
  const headers = from();
  const codes = [];
  for (let index = 0; index < 6; index += 1) codes.push((await requestCode(shared.node, `+491512004000${index}`, {}, { headers })).body.code);
  assert.deepEqual(codes, [...Array(5).fill(undefined), 6109]);
  assert.equal((await requestCode(shared.node, "+18765550143")).body.code, 6107);
});

scenario("an approved template gives codes their language", shared, async () => {
  await approve(shared.node, "code-de", { kind: "code", text: "Dein Code: {1}, {2} Minuten lang." });
  const code = await codeFor("+4915120050001", { language: "de-AT" });
  assert.ok(first.textsTo("+4915120050001")[0].text.startsWith(`Dein Code: ${code}, 5 Minuten lang.`));
});

scenario("a regional template is chosen whatever the case of its id", shared, async () => {
  const texts = { "code-zh": "验证码", "code-zh-TW": "驗證碼", "code-pt_BR": "Código" };
  for (const [id, text] of Object.entries(texts)) await approve(shared.node, id, { kind: "code", text: `${text} {1}` });
  const cases = [["zh-TW", "code-zh-TW"], ["zh-Hant-HK", "code-zh-TW"], ["zh-CN", "code-zh"], ["pt-br", "code-pt_BR"]];
  for (const [index, [language, id]] of cases.entries()) {
    const number = `+491512005100${index}`;
    const code = await codeFor(number, { language });
    assert.ok(first.textsTo(number)[0].text.startsWith(`${texts[id]} ${code}`), language);
  }
});

scenario("a template's answer shows what one character costs", shared, async () => {
  const cost = async (text) => {
    const { alphabet, parts, nonGsmCharacters } = await admin(shared.node, "PUT", "/sms/templates/long", { kind: "notice", text });
    return [alphabet, parts, nonGsmCharacters];
  };
  assert.deepEqual(await cost(`{1}'${"s".repeat(159)}`), ["gsm", 1, undefined]);
  assert.deepEqual(await cost(`{1}’${"s".repeat(159)}`), ["ucs2", 3, "’"]);
});

scenario("an account made by SMS sets its first password without an old one, but not its second", shared, async () => {
  const { node } = shared;
  const setPassword = (user, token, body) => rest(node, "PUT", `/accounts/${user}/password`, { token, body });
  const logIn = async (password) => (await rest(node, "POST", "/sessions", { body: { user: "fay", password, device: "desk" } })).body;
  assert.equal((await setPassword("fay", await signUp("+4915120052001", "fay"), { newPassword: "the first one" })).status, 200);
  const { accessToken } = await logIn("the first one");
  assert.equal((await setPassword("fay", accessToken, { newPassword: "the second one" })).body.code, 3040);

  await enroll(node, ["gus"]);
  const refusal = async () => (await setPassword("gus", chatToken({ sub: "gus" }), { newPassword: "the first one" })).body.detail;
  assert.match(await refusal(), /only a back end can/);
  await admin(node, "PUT", "/phone?as=gus", { number: "+4915120052002" });
  assert.match(await refusal(), /log in by code/);
});

scenario("a first password needs a login of the last ten minutes", shared, async ({ later }) => {
  const clock = later(await FakeClock.make());
  const smsc = later(await startSmsc());
  const sms = smsSection({ secret: SMS_SECRET, countries: ["DE"], carriers: [smsc.carrier("only")] });
  const node = await StoaNode.start({ config: `chat.sign_up = true\n${sms}`, env: clock.env });
  later({ close: () => node.stop() });
  const number = "+4915120053001";
  const { tokens } = (await logInByCode(node, number, await receiveCode(node, smsc, number), { user: "ada" })).body;
  // A password that is too short shows whether the request is allowed, and sets nothing.
  const refusal = async () => (await rest(node, "PUT", "/accounts/ada/password", { token: tokens.accessToken, body: { newPassword: "short" } })).body;
  assert.equal((await refusal()).name, "PasswordWeak");

  await node.end("SIGTERM");
  clock.set(11 * 60);
  await node.spawn();
  await until("the login to be too old", async () => /within 10 minutes/.test((await refusal()).detail));
});

scenario("numbers, texts and codes are neither on disk nor in the log, and the list hides codes", shared, async () => {
  const { node } = shared;
  const number = "+4915120060001";
  await signUp(number, "erin");
  const [{ id, text }] = await messagesTo(node, number);
  await reaches(node, id, "delivered");
  assert.equal(text, undefined);
  await admin(node, "POST", "/sms/opt-outs", { number });

  // A running node deletes files between their listing and their reading.
  node.child.kill("SIGSTOP");
  const files = readdirSync(join(node.data, "data"), { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const stored = Buffer.concat([...files.map((file) => readFileSync(join(file.parentPath, file.name))), Buffer.from(node.log.join("\n"))]);
  node.child.kill("SIGCONT");

  assert.ok(stored.includes("erin"));
  for (const secret of ["15120060001", "is your verification", `#${codeIn(first.textsTo(number)[0])}`]) assert.ok(!stored.includes(secret), secret);
});

scenario("a code whose receipt does not come is sent once more by the next carrier", shared, async () => {
  const number = "+4915120070001";
  first.onSubmit = () => ({ receipt: false });
  assert.equal(await codeFor(number), codeIn(await second.textTo(number)));
  const { rows } = await admin(shared.node, "GET", "/sms/statistics");
  assert.ok(rows.some((row) => row.carrier === "first" && row.overdue >= 1));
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

scenario("with --dev the code can be read in the list", shared, async ({ later }) => {
  const node = await StoaNode.start({ dev: true });
  later({ close: () => node.stop() });
  const number = "+12025550143";
  assert.equal((await ok(node, "GET", "/sms/codes")).dev, true);
  await requestCode(node, number);
  const code = codeIn(await reaches(node, (await messagesTo(node, number))[0].id, "delivered"));
  assert.equal((await logInByCode(node, number, code)).body.created, true);
});

scenario("codes need a carrier and the secret, and open no closed sign-up", shared, async ({ later }) => {
  const node = await StoaNode.start();
  later({ close: () => node.stop() });
  const number = "+4915120090001";
  assert.deepEqual([await ok(node, "GET", "/sms/codes"), await admin(node, "GET", "/sms/status")], [{}, {}]);
  assert.equal((await attempt(node, "POST", "/sms/test", { to: number })).body.code, 6101);
  await node.end();
  const smsc = later(await startSmsc());
  Object.assign(node.env, smsEnv({ countries: ["DE"], carriers: [smsc.carrier("only")] }));
  assert.match((await node.failsToStart()).printed, /sms\.secret is missing/);

  Object.assign(node.env, smsEnv({ secret: SMS_SECRET }));
  await node.spawn();
  const code = await receiveCode(node, smsc, number);
  assert.equal((await logInByCode(node, number, code)).body.code, 3041);
  await enroll(node, ["ada"]);
  await admin(node, "PUT", "/phone?as=ada", { number });
  assert.equal((await logInByCode(node, number, code)).body.tokens.user, "ada");
});
