// Phones whose numbers have several spellings, and the rows that are stored under one of them.

import { strict as assert } from "node:assert";
import { after } from "node:test";

import { scenario, stage } from "../../harness/scenario.mjs";
import { SMS_SECRET, admin, attempt, codeIn, logInByCode, messagesTo, requestCode, smsSection } from "../../harness/sms.mjs";
import { startSmsc } from "../../harness/sms/smsc.mjs";

/** Numbers as they are typed, where SMS go, and the ids of their opt-outs, which stored rows depend on. */
const STORED = {
  argentine: { typed: "11 2345-6789", e164: "+5491123456789", id: "fa90213740ad924dd79f1fe2b3645f73" },
  brazilian: { typed: "+55 11 8765-4321", e164: "+5511987654321", id: "2bab2589450fc538174a438230c3f655" },
};
/** How old rows spell `39 312 345 6789` in Italy. */
const DOUBLED = "+39393123456789";

let smsc;
const shared = stage({
  async node() {
    smsc = await startSmsc();
    const keys = { secret: SMS_SECRET, countries: ["*"], default_country: "AR", repeat_after_s: 0, carriers: [smsc.carrier("only")] };
    const codes = { resend_after_s: 0, number_per_hour: 20, number_per_day: 20 };
    return { config: `behind_proxy = true\nchat.sign_up = true\n${smsSection({ ...keys, codes })}` };
  },
});
after(() => smsc.close());

/** Requests a code in one spelling, reads it on the phone `e164`, and enters it. */
async function logIn(e164, typed, { user } = {}) {
  const before = smsc.textsTo(e164).length;
  assert.equal((await requestCode(shared.node, typed)).status, 200);
  const code = codeIn(await smsc.textTo(e164, before + 1));
  return (await logInByCode(shared.node, typed, code, { user })).body.tokens;
}

const optOutsOf = async (number) => (await admin(shared.node, "GET", `/sms/opt-outs?number=${number}`)).optOuts ?? [];
const refusalOf = async (to) => (await attempt(shared.node, "POST", "/sms/test", { to })).body.name;

scenario("accounts and opt-outs hold for every spelling", shared, async () => {
  const { node } = shared;
  for (const [user, { typed, e164, id }] of Object.entries(STORED)) {
    await logIn(e164, typed, { user });
    assert.equal((await admin(node, "POST", "/sms/opt-outs", { number: typed })).id, id);
  }
  await admin(node, "POST", "/sms/opt-outs", { number: DOUBLED });

  for (const [user, { typed, e164, id }] of Object.entries(STORED)) {
    for (const number of [typed, e164]) {
      assert.equal((await logIn(e164, number)).user, user);
      assert.equal(await refusalOf(number), "SmsOptedOut");
    }
    assert.equal((await messagesTo(node, e164)).length, 3);
    assert.equal((await admin(node, "POST", "/sms/opt-outs", { number: e164 })).id, id);
    assert.deepEqual((await optOutsOf(e164)).map((optOut) => optOut.id), [id]);
  }
  assert.equal(await refusalOf("+39 312 345 6789"), "SmsOptedOut");
});
