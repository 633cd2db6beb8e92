// The console's tab of telephone calls.

import { strict as assert } from "node:assert";

import { assertAccessible } from "../../harness/accessibility.mjs";
import { SIP_SECTION, sipOf } from "../../harness/phone/api.mjs";
import { Carrier } from "../../harness/phone/carrier.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { addOperator, passwordOf } from "../operators/kit.mjs";
import { fill, inspect, press, reads } from "../operators/page-kit.mjs";

const shared = stage({ node: { config: SIP_SECTION }, chromium: true });

const TRUNKS = 'table[aria-label="SIP trunks"]';
const RULES = 'table[aria-label="Dispatch rules"]';
const ENDED = 'table[aria-label="Last calls"]';

async function addTrunk(page, direction, fields) {
  await press(page, "Add trunk");
  await (await page.waitForSelector("dialog[open] [name=direction]")).select(direction);
  for (const [name, value] of Object.entries(fields)) {
    await (await page.waitForSelector(`dialog [name=${name}]`)).type(value);
  }
  await assertAccessible(page);
  await page.keyboard.press("Enter");
  await page.waitForSelector("dialog[open]", { hidden: true });
  await reads(page, fields.name, TRUNKS);
}

/** Opens the form of a table's first row, and replaces the values of these fields. */
async function edit(page, table, fields) {
  await press(page, "Edit", table);
  for (const [name, value] of Object.entries(fields)) {
    await page.waitForSelector(`dialog[open] [name=${name}]`);
    await page.$eval(`dialog[open] [name=${name}]`, (field, value) => Object.assign(field, { value }), value);
  }
}

const dialogGone = (page) => until("the dialog to go", async () => !(await page.$("dialog")));

async function save(page) {
  await press(page, "Save", "dialog[open]");
  await dialogGone(page);
}

/** A trunk as it is stored, without the time of its last change. */
async function storedTrunk(node, direction, { sipTrunkId }) {
  const authorization = await sipOf(node).authHeader({}, { admin: true });
  const response = await fetch(`${node.http}/twirp/livekit.SIP/GetSIP${direction}Trunk`, {
    method: "POST",
    headers: { ...authorization, "content-type": "application/json", "twirp-version": "v7" },
    body: JSON.stringify({ sipTrunkId }),
  });
  assert.equal(response.status, 200);
  return undated((await response.json()).trunk);
}

const undated = (entry) => ({ ...entry, updatedAt: undefined });

scenario("an operator makes, tries and deletes trunks", shared, async ({ room, later }) => {
  const { node, chromium } = shared;
  const carrier = later(await Carrier.listen());
  await addOperator(node, "lead", "admin");
  const page = later(await chromium.open(`${node.http}/console#telephone`));
  await fill(page, "[name=name]", "lead", passwordOf("lead"));
  await reads(page, "No trunks yet");

  await addTrunk(page, "inbound", {
    name: "Front desk",
    numbers: "+1 555 0177",
    addresses: "127.0.0.0/8",
    room,
    agent: "greeter",
  });
  await reads(page, "greeter", RULES);
  await press(page, "Test call", TRUNKS);
  await reads(page, "Waiting for your call");
  await carrier.call(node, "+15550144", "+15550177");
  await reads(page, `A call from +15550144 has arrived for the room ${room}.`);
  await page.keyboard.press("Escape");
  await inspect(page, "telephone");
  await press(page, "Delete", TRUNKS);
  await press(page, "Really delete?");
  await reads(page, "No trunks yet");
  assert.deepEqual(await sipOf(node).listSipDispatchRule(), []);

  await addTrunk(page, "outbound", { name: "Main line", numbers: "+15550177", address: `127.0.0.1:${carrier.port}` });
  await press(page, "Test call", TRUNKS);
  await fill(page, "dialog [name=number]", "+1 555-0155");
  carrier.respond((await carrier.incoming("+15550155")).invite, 486, { Reason: 'Q.850;text="<b>busy</b>"' });
  await reads(page, "The number is busy", "dialog");
  await fill(page, "dialog [name=number]", "+15550166");
  (await carrier.incoming("+15550166")).answer();
  await reads(page, "The trunk works", "dialog");
  await assertAccessible(page);
  await page.keyboard.press("Escape");

  await reads(page, "Main line", ENDED);
  await reads(page, '486 Scripted (Reason: Q.850;text="<b>busy</b>")', ENDED);
  await press(page, "Messages", ENDED);
  await reads(page, "200 Scripted (BYE)", "dialog");
  await reads(page, "Received packets", "dialog");
  await inspect(page, "sip-messages");
  await page.click("dialog summary");
  await reads(page, "m=audio", "dialog [open]");
});

scenario("an edit in the console keeps what its form does not show", shared, async ({ later }) => {
  const { node, chromium } = shared;
  const sip = sipOf(node);
  const hidden = {
    metadata: "kept",
    authUsername: "stoa",
    authPassword: "the old one",
    headersToAttributes: { "X-A": "a" },
  };
  const outbound = await sip.createSipOutboundTrunk("Out", "127.0.0.1:29001", ["+15550188"], {
    ...hidden,
    transport: 0,
  });
  later({ close: () => sip.deleteSipTrunk(outbound.sipTrunkId) });
  await addOperator(node, "editor", "admin");
  const page = later(await chromium.open(`${node.http}/console#telephone`));
  await fill(page, "[name=name]", "editor", passwordOf("editor"));
  const rowOf = (trunk) => `${TRUNKS} tr:has([aria-description="${trunk.name}"])`;
  const outboundBefore = await storedTrunk(node, "Outbound", outbound);

  await edit(page, rowOf(outbound), { headers: "no header" });
  await press(page, "Save", "dialog[open]");
  await reads(page, "the name of a header has", "dialog[open]");
  await page.keyboard.press("Escape");
  await dialogGone(page);

  const encryption = "SIP_MEDIA_ENCRYPT_REQUIRE";
  const carrier = { address: "127.0.0.1:29002", fromHost: "example.com" };
  await edit(page, rowOf(outbound), { ...carrier, encryption, headers: "X-User: stoa\n\nX-Uri: <sip:1@example.com>" });
  await inspect(page, "trunk-form");
  await save(page);
  const encrypted = { media: { encryption }, mediaEncryption: encryption };
  const headers = { "X-User": "stoa", "X-Uri": "<sip:1@example.com>" };
  const changed = { ...outboundBefore, ...carrier, ...encrypted, headers };
  assert.deepEqual(await storedTrunk(node, "Outbound", outbound), { ...changed, authPassword: "the old one" });
  await edit(page, rowOf(outbound), { password: "new" });
  await save(page);
  assert.deepEqual(await storedTrunk(node, "Outbound", outbound), { ...changed, authPassword: "new" });

  const inbound = await sip.createSipInboundTrunk("In", [], { ...hidden, allowedNumbers: ["+15550199"], headers });
  later({ close: () => sip.deleteSipTrunk(inbound.sipTrunkId) });
  const other = await sip.createSipInboundTrunk("Other", ["+15550189"], hidden);
  later({ close: () => sip.deleteSipTrunk(other.sipTrunkId) });
  const agents = [{ agentName: "first", metadata: "kept" }, { agentName: "second" }];
  const rule = await sip.createSipDispatchRule(
    { type: "individual", roomPrefix: "call", pin: "4711" },
    {
      trunkIds: [inbound.sipTrunkId, other.sipTrunkId],
      hidePhoneNumber: true,
      roomConfig: { maxParticipants: 3, agents },
    },
  );
  later({ close: () => sip.deleteSipDispatchRule(rule.sipDispatchRuleId) });
  rule.rule.rule.value.noRandomness = true;
  await sip.updateSipDispatchRule(rule.sipDispatchRuleId, rule);
  await page.reload();
  await reads(page, inbound.sipTrunkId, TRUNKS);
  await reads(page, rule.sipDispatchRuleId, RULES);

  const inboundBefore = await storedTrunk(node, "Inbound", inbound);
  await edit(page, rowOf(inbound), { encryption });
  await save(page);
  assert.deepEqual(await storedTrunk(node, "Inbound", inbound), { ...inboundBefore, ...encrypted });

  await edit(page, RULES, { room: "desk", agent: "third" });
  await save(page);
  await reads(page, "third and second", RULES);
  rule.rule.rule.value.roomPrefix = "desk";
  rule.roomConfig.agents[0].agentName = "third";
  assert.deepEqual(
    (await sip.listSipDispatchRule()).map((one) => undated(one.toJson())),
    [undated(rule.toJson())],
  );
});
