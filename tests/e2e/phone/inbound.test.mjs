// Calls that come in: trunks, rules, audio, keys, PINs and a meeting's admission.

import { strict as assert } from "node:assert";
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { copyFileSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { EgressClient, RoomConfiguration, SipClient } from "livekit-server-sdk";

import { manage } from "../../harness/admission.mjs";
import { Worker } from "../../harness/agents.mjs";
import { KEY, ROOT, SECRET, StoaNode } from "../../harness/node.mjs";
import {
  callerIn,
  callList,
  endOfCallTo,
  findingsNamed,
  ladderOf,
  newNumber,
  numberOfRoom,
  roomsOf,
  SIP_SECTION,
  sipOf,
  sipPort,
  traceOf,
  trunkTo,
} from "../../harness/phone/api.mjs";
import { Carrier } from "../../harness/phone/carrier.mjs";
import { temporaryFolder } from "../../harness/phone/folder.mjs";
import { Softphone } from "../../harness/phone/softphone.mjs";
import { amplitude } from "../../harness/phone/sound.mjs";
import { PythonParticipant } from "../../harness/puppet.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";

const ADA = "+15550111";
const BOB = "+15550122";

const SIP_ONLY = ["sip-only", "the secret of a key that may not record"];
const KEYS = `keys = { ${SIP_ONLY[0]} = "${SIP_ONLY[1]}" }\nkey_grants.${SIP_ONLY[0]} = ["sipAdmin"]\n`;

const shared = stage({ node: { config: KEYS + SIP_SECTION } });

/** Two callers of one number, who hear each other's tones. */
async function twoCallers(carrier, number) {
  const ada = Object.assign(await carrier.call(shared.node, ADA, number), { hertz: 500 });
  const bob = Object.assign(await carrier.call(shared.node, BOB, number), { hertz: 700 });
  await Promise.all([ada.response(), bob.response()]);
  await Promise.all([ada.hears(700), bob.hears(500)]);
  return [ada, bob];
}

/** Whether a call has got the loudest frame of a built-in prompt. */
function hasHeard(call, prompt) {
  const file = readFileSync(join(ROOT, `phone/service/prompts/${prompt}.wav`)).subarray(44);
  const samples = Array.from({ length: file.length / 2 }, (_, at) => file.readInt16LE(2 * at));
  const loudest = samples.indexOf(Math.max(...samples));
  const first = loudest - (loudest % 160);
  return call.frames.some((frame) => frame.samples.every((sample, at) => Math.abs(sample - samples[first + at]) < 600));
}

async function appliedIndex(node) {
  return /^stoa_raft_applied_index\S* (\d+)$/m.exec(await (await fetch(`${node.http}/metrics`)).text())[1];
}

scenario("a softphone with the password reaches the rule's agent, and hangs up", shared, async ({ later }) => {
  const { node } = shared;
  const number = newNumber();
  const login = { authUsername: "desk", authPassword: "the-trunks-password" };
  const { sipTrunkId } = await sipOf(node).createSipInboundTrunk("support", [number], login);
  const roomConfig = new RoomConfiguration({ agents: [{ agentName: "support", metadata: "by telephone" }] });
  const rule = await sipOf(node).createSipDispatchRule(
    { type: "individual", roomPrefix: "call" },
    { trunkIds: [sipTrunkId], roomConfig },
  );
  const worker = later(await Worker.register(node, { agentName: "support" }));
  const account = ["auth_user=desk", `auth_pass=${login.authPassword}`];
  const phone = later(await Softphone.start({ user: ADA, account }));

  phone.do("dial", `sip:${number}@127.0.0.1:${sipPort(node)}`);
  const { job, token } = await worker.told("assignment");
  const room = job.room.name;
  assert.match(room, /^call_\+15550111_\w+$/);
  assert.equal(job.metadata, "by telephone");
  await phone.told("CALL_RINGING");
  await callerIn(node, room, `sip_${ADA}`, "ringing");

  const agent = later(await PythonParticipant.join(node, room, "agent", { token, publish: ["microphone"] }));
  const caller = await callerIn(node, room, `sip_${ADA}`);
  await Promise.all([phone.hears(440), agent.hears(caller.identity)]);
  await agent.event("activeSpeakersChanged", ({ identities }) => identities.includes(caller.identity));
  await phone.hearsWithout(440, 1000);
  const { "sip.callID": id, "sip.callIDFull": fullId, ...attributes } = caller.attributes;
  assert.deepEqual([caller.kind, caller.name, id.slice(0, 4), fullId.length > 0], [3, `Phone ${ADA}`, "SCL_", true]);
  assert.deepEqual(attributes, {
    "sip.callStatus": "active",
    "sip.hostname": "127.0.0.1",
    "sip.phoneNumber": ADA,
    "sip.ruleID": rule.sipDispatchRuleId,
    "sip.trunkID": sipTrunkId,
    "sip.trunkPhoneNumber": number,
  });

  await agent.ask("press", { code: 11, digit: "#" });
  await until("the agent's key", () => phone.events.some(({ type, param }) => /DTMF/.test(type) && param === "#"));
  phone.do("sndcode", "7");
  await agent.event("sipDtmfReceived", ({ digit, identity }) => digit === "7" && identity === caller.identity);

  phone.do("hangup");
  await agent.event("participantDisconnected", ({ identity }) => identity === caller.identity);
  const { cause, codec, status } = await endOfCallTo(node, number);
  assert.deepEqual([cause, codec, status], ["the far end hung up", "PCMU", 200]);
  assert.ok(!node.tail(20_000).includes(login.authPassword));
});

scenario("each codec is heard both ways, and closing the room hangs up", shared, async ({ room, later }) => {
  const { node } = shared;
  const number = await numberOfRoom(node, room);
  const phones = [];
  for (const [codec, hertz, transport] of [
    ["PCMA", 500, "udp"],
    ["G722", 700, "tcp"],
    ["opus", 900, "tcp"],
  ]) {
    const phone = later(await Softphone.start({ user: codec, codec, hertz }));
    phone.do("dial", `sip:${number}@127.0.0.1:${sipPort(node)};transport=${transport}`);
    phones.push({ phone, hertz });
  }

  for (const { phone, hertz } of phones) {
    for (const other of phones.filter((one) => one.phone !== phone)) await phone.hearsWithout(other.hertz, hertz);
  }
  await roomsOf(node).deleteRoom(room);
  await Promise.all(phones.map(({ phone }) => phone.told("CALL_CLOSED")));
  await endOfCallTo(node, number);
  const ended = (await callList(node)).ended.filter(({ to }) => to === number);
  assert.deepEqual(ended.map(({ end }) => end.codec).sort(), ["G722", "PCMA", "opus"]);
});

scenario("calls of no trunk write nothing, and the list says what they lack", {}, async ({ room, later }) => {
  // The calls and rooms of other scenarios would write to a shared node's log.
  const node = await StoaNode.start({ config: SIP_SECTION });
  later({ log: node.log, close: () => node.stop() });
  // Its worker runs before any call.
  await until("the worker", () => spawnSync("pgrep", ["-P", `${node.pid}`, "-f", "mixer phone"]).status === 0);
  const elsewhere = await numberOfRoom(node, room, { trunk: { allowedAddresses: ["203.0.113.0/24"] } });
  const guarded = await numberOfRoom(node, room, { trunk: { authUsername: "desk", authPassword: "the right one" } });
  const ruleless = newNumber();
  await sipOf(node).createSipInboundTrunk("no rule", [ruleless], { allowedAddresses: ["127.0.0.1"] });
  for (const login of [
    {},
    { authUsername: "desk", authPassword: "1000" },
    { authUsername: "reception", authPassword: "reception" },
    { authUsername: "desk", authPassword: "password" },
    { authUsername: "desk", authPassword: "12345678" },
    { authUsername: "desk", authPassword: "00000000" },
  ]) {
    await assert.rejects(sipOf(node).createSipInboundTrunk("open", [newNumber()], login), /sip\.open_trunks/);
  }
  const carrier = later(await Carrier.listen());
  const phone = later(await Softphone.start({ user: ADA, account: ["auth_user=desk", "auth_pass=wrong"] }));
  phone.do("dial", `sip:${guarded}@127.0.0.1:${sipPort(node)}`);
  assert.match((await phone.told("CALL_CLOSED")).param, /403/);

  const statusOf = async (number) => (await (await carrier.call(node, ADA, number)).response()).status;
  assert.deepEqual([await statusOf(elsewhere), await statusOf(guarded), await statusOf(ruleless)], [403, 407, 404]);
  const scan = await carrier.call(node, "100", "9000");
  const stranger = scan.remote;
  await scan.response();
  // With the tag of that refusal, the INVITEs below would belong to a dialog.
  scan.remote = stranger;
  const counted = async () =>
    (await node.counted("stoa_sip_calls_refused_total", "reason", "no_trunk")) +
    (await node.counted("stoa_sip_dropped_total", "what", "flood"));
  // The node writes a few entries of its own after its start and after requests. An INVITE would spoil every round.
  await until("a round of refused calls that leaves the log as it was", async () => {
    const before = await appliedIndex(node);
    const first = await counted();
    for (let sent = 50; sent <= 1000; sent += 50) {
      for (let more = 0; more < 50; more += 1) scan.request("INVITE");
      await until(`${sent} INVITEs to be refused`, async () => (await counted()) >= first + sent);
    }
    return (await appliedIndex(node)) === before;
  });

  const isUnanswered = ({ reason }) => reason === "challenge";
  await until("the unanswered challenge", async () => (await callList(node)).refused.some(isUnanswered));
  const { refused, calls } = await callList(node);
  const causeOf = (number) => refused.find((it) => it.to === number && !isUnanswered(it)).cause;
  assert.match(causeOf(elsewhere), /^the source is not in the allowed_addresses of ST_/);
  assert.match(causeOf(guarded), /^the caller does not have the auth_password of ST_/);
  assert.match(causeOf(ruleless), /no dispatch rule/);
  assert.match(causeOf("9000"), /^the called number is not in the numbers of ST_/);
  assert.deepEqual(calls, []);

  const unanswered = refused.find(isUnanswered);
  assert.match(unanswered.cause, /^ST_\w+ asks for a password, and the caller never sent it/);
  assert.deepEqual(ladderOf(await traceOf(node, unanswered)), ["received INVITE", "sent 407", "received ACK"]);
  const wrongPassword = refused.find(({ reason }) => reason === "password");
  const { entries } = await traceOf(node, wrongPassword);
  assert.ok(entries.some(({ text }) => /username="desk".* response=\[hidden\]/.test(text)));

  // Where nothing lists the called number, a callee rule without a prefix would lead into any room.
  const { sipTrunkId } = await sipOf(node).createSipInboundTrunk("any number", [], { allowedAddresses: ["127.0.0.1"] });
  await sipOf(node).createSipDispatchRule({ type: "callee", roomPrefix: "" }, { trunkIds: [sipTrunkId] });
  await until("the rule to be named as the cause", async () => {
    const status = await statusOf("boardroom");
    const isOfRule = ({ cause }) => /^SDR_\w+ would let callers dial any room/.test(cause);
    return status === 404 && (await callList(node)).refused.some(isOfRule);
  });
});

scenario(
  "the health tells of a carrier's calls that keep failing, and of no scanner's",
  {},
  async ({ room, later }) => {
    const node = await StoaNode.start({ config: SIP_SECTION });
    later({ log: node.log, close: () => node.stop() });
    const [sip, carrier, number] = [sipOf(node), later(await Carrier.listen()), newNumber()];
    const trunk = await sip.createSipInboundTrunk("desk", ["100", number], { allowedAddresses: ["203.0.113.0/24"] });
    const rule = await sip.createSipDispatchRule({ type: "direct", roomName: room });
    const failing = async () => (await findingsNamed(node, "inboundCallsFailing")).join();
    const refuse = async (to) => assert.equal((await (await carrier.call(node, ADA, to)).response()).status, 403);

    for (const to of ["100", "100", "100", "0019005550100", "0019005550100", "0019005550100"]) await refuse(to);
    await refuse(number);
    await refuse(number);
    assert.equal(await failing(), "");
    await refuse(number);
    await until("the finding", async () =>
      /last 3 .* not in the allowed_addresses .*127\.0\.0\.1/.test(await failing()),
    );

    // The address is right now, but nobody is in the room.
    const mended = { ...trunk, allowedAddresses: ["127.0.0.1"] };
    await sip.updateSipInboundTrunk(trunk.sipTrunkId, { ...mended, ringingTimeout: { seconds: 1n } });
    for (let made = 0; made < 3; made += 1) {
      assert.equal((await (await carrier.call(node, `${ADA}${made}`, number)).response()).status, 486);
    }
    const text = await until("the rule's finding", failing);
    assert.match(text, new RegExp(`last 3 inbound calls of ${rule.sipDispatchRuleId} .* waited for audio`));
    assert.doesNotMatch(text, /allowed_addresses/);

    await sip.updateSipInboundTrunk(trunk.sipTrunkId, mended);
    const ada = Object.assign(await carrier.call(node, ADA, number), { hertz: 500 });
    const bob = await carrier.call(node, BOB, number);
    await Promise.all([ada.response(), bob.response()]);
    await bob.hears(500);
    ada.request("BYE");
    await until("the finding to end", async () => (await failing()) === "");
  },
);

scenario("a challenge may be answered under a new Call-ID, but only once", shared, async ({ room, later }) => {
  const { node } = shared;
  const number = await numberOfRoom(node, room, { trunk: { authUsername: "desk", authPassword: "the right one" } });
  const carrier = later(await Carrier.listen());
  const challenge = await (await carrier.call(node, ADA, number)).response();
  const nonce = /nonce="(.*?)"/.exec(challenge.headers["Proxy-Authenticate"])[1];

  const md5 = (...parts) => createHash("md5").update(parts.join(":")).digest("hex");
  const uri = `sip:${number}@127.0.0.1`;
  const proof = md5(md5("desk", "stoa", "the right one"), nonce, md5("INVITE", uri));
  const digest = `Digest username="desk", realm="stoa", nonce="${nonce}", uri="${uri}", response="${proof}"`;
  const answer = () => carrier.call(node, ADA, number, { "Proxy-Authorization": digest });
  await answer();
  later({ close: () => roomsOf(node).deleteRoom(room) });
  await callerIn(node, room, `sip_${ADA}`, "ringing");
  assert.equal((await (await answer()).response()).status, 407);
});

scenario("keys arrive once, and a call outlasts a hold and a new port", shared, async ({ room, later }) => {
  const { node } = shared;
  const [ada, bob] = await twoCallers(later(await Carrier.listen()), await numberOfRoom(node, room));
  const info = (key) => ada.request("INFO", { "Content-Type": "application/dtmf-relay" }, `Signal=${key}\r\n`);
  // The first key comes both ways.
  ada.press("1122#");
  await ada.response(info("1"));
  await until("the keys by RTP", () => bob.keys.includes("#"));
  for (const key of "33*") await ada.response(info(key));
  await until("the keys by INFO", () => bob.keys.endsWith("*"));
  assert.equal(bob.keys, "1122#33*");

  const isMuted = async () => (await callerIn(node, room, `sip_${ADA}`)).tracks[0].muted;
  assert.match((await ada.offer("sendonly")).body, /a=recvonly/);
  await until("the held caller to be muted", isMuted);
  await until("the music on hold to end", () => bob.level(500) < 0.05);

  await ada.openMedia();
  ada.frames = [];
  assert.match((await ada.offer("sendrecv")).body, /a=sendrecv/);
  await Promise.all([ada.hears(700), bob.hears(500)]);
  assert.equal(await isMuted(), false);

  await ada.offer("sendonly");
  await until("the second hold", isMuted);
  const { identity, tracks } = await callerIn(node, room, `sip_${ADA}`);
  await roomsOf(node).mutePublishedTrack(room, identity, tracks[0].sid, true);
  await ada.offer("sendrecv");
  ada.press("9");
  await until("a key after the hold", () => bob.keys.endsWith("9"));
  assert.equal(await isMuted(), true);
});

scenario("the right PIN enters its room, and wrong ones do not", shared, async ({ room, later }) => {
  const { node } = shared;
  const number = await numberOfRoom(node, room, { pin: "4711" });
  const carrier = later(await Carrier.listen());
  const wrong = await carrier.call(node, BOB, number);
  const right = await carrier.call(node, ADA, number);
  await Promise.all([wrong.response(), right.response()]);
  await until("the prompt", () => hasHeard(right, "enter-pin"));

  wrong.press("1#47110##");
  right.press("9#12*4711#");
  await until("the confirmation", () => hasHeard(right, "pin-accepted"));
  await wrong.gets("BYE");
  assert.deepEqual([hasHeard(wrong, "wrong-pin"), hasHeard(wrong, "pin-accepted")], [true, false]);
  await callerIn(node, room, `sip_${ADA}`);
  assert.equal((await roomsOf(node).listParticipants(room)).length, 1);
});

scenario(
  "a call that waits at the prompt is held against the rules as they are now",
  shared,
  async ({ room, later }) => {
    const { node } = shared;
    const number = await numberOfRoom(node, room, { pin: "4711" });
    const carrier = later(await Carrier.listen());
    const call = await carrier.call(node, ADA, number);
    await call.response();

    const rules = await sipOf(node).listSipDispatchRule();
    const own = rules.find(({ rule }) => rule.rule.value.roomName === room);
    await sipOf(node).deleteSipDispatchRule(own.sipDispatchRuleId);
    call.press("4711###");
    await call.gets("BYE");
    assert.deepEqual(await roomsOf(node).listRooms([room]), []);
  },
);

scenario("a meeting's waiting room, removal and lock hold for callers", shared, async ({ room, later }) => {
  const { node } = shared;
  const number = await numberOfRoom(node, room);
  const carrier = later(await Carrier.listen());
  const first = Object.assign(await carrier.call(node, BOB, number), { hertz: 700 });
  await callerIn(node, room, `sip_${BOB}`, "ringing");
  await manage(node, room, "PATCH", "admission", { waitingRoom: true });

  const ada = await carrier.call(node, ADA, number);
  const waiting = async () => JSON.stringify(await manage(node, room, "GET", "admission")).includes(`sip_${ADA}`);
  await until("the caller to wait", waiting);
  assert.equal((await roomsOf(node).listParticipants(room)).length, 1);
  await manage(node, room, "PATCH", `visitors/${encodeURIComponent(`sip_${ADA}`)}`, { admitted: true });
  await Promise.all([ada.response(), first.response()]);
  await ada.hears(700);

  await manage(node, room, "PATCH", `visitors/${encodeURIComponent(`sip_${ADA}`)}`, { admitted: false });
  await ada.gets("BYE");
  assert.equal((await (await carrier.call(node, ADA, number)).response()).status, 603);
  await roomsOf(node).removeParticipant(room, `sip_${BOB}`);
  await first.gets("BYE");
  assert.equal((await (await carrier.call(node, BOB, number)).response()).status, 603);
  await manage(node, room, "PATCH", "admission", { locked: true });
  assert.equal((await (await carrier.call(node, "+15550133", number)).response()).status, 403);
});

scenario("a caller hears only what their permission and their room allow", shared, async ({ room, later }) => {
  const { node } = shared;
  const carrier = later(await Carrier.listen());
  const [ada, bob] = await twoCallers(carrier, await numberOfRoom(node, room));
  const allow = (permission) => roomsOf(node).updateParticipant(room, `sip_${ADA}`, { permission });
  await allow({ canSubscribe: false, canPublish: false });
  await until("both to be cut off", () => ada.level(700) < 0.05 && bob.level(500) < 0.05);
  await allow({ canSubscribe: true, canPublish: true });
  await Promise.all([ada.hears(700), bob.hears(500)]);

  const other = `${room}-office`;
  const clerk = Object.assign(await carrier.call(node, "200", await numberOfRoom(node, other)), { hertz: 900 });
  await callerIn(node, other, "sip_200", "ringing");
  await roomsOf(node).moveParticipant(room, `sip_${ADA}`, other);
  await clerk.response();
  await Promise.all([ada.hears(900), clerk.hears(500)]);
  await until("the old room to fall silent", () => ada.level(700) < 0.05 && bob.level(500) < 0.05);
});

scenario("an agent reads the headers of a ringing call, and ends the call", shared, async ({ room, later }) => {
  const { node } = shared;
  const number = await numberOfRoom(node, room);
  const agent = later(await PythonParticipant.join(node, room, "agent"));
  const headers = { "X-Account": "42", "X-Twilio-CallSid": "CA01", "Proxy-Authorization": "Digest x" };
  const ada = await later(await Carrier.listen()).call(node, ADA, number, headers);
  assert.equal((await callerIn(node, room, `sip_${ADA}`, "ringing")).attributes["sip.twilio.callSid"], "CA01");
  const call = async (method, request) =>
    JSON.parse(await agent.ask("call", { to: `sip_${ADA}`, method, payload: JSON.stringify(request) }));

  const all = await call("lk.sip.GetRemoteHeaders", { exclude: ["contact", "x-twilio-callsid"] });
  const dialog = { "Call-ID": ada.id, From: `<sip:${ADA}@carrier.example>`, To: `<sip:${number}@127.0.0.1>` };
  assert.deepEqual(all.headers, { ...dialog, "X-Account": "42" });
  assert.deepEqual(await call("lk.sip.GetRemoteHeaders", { include: ["x-account"] }), {
    headers: { "X-Account": "42" },
  });
  await assert.rejects(call("lk.sip.GetRemoteHeaders", { includes: [] }), /unknown field `includes`/);
  await assert.rejects(call("lk.sip.EndCall", { headers: { Via: "x" } }), /belongs to the dialog/);

  await agent.ask("publish", { source: "microphone" });
  await ada.response();
  await ada.hears(440);
  assert.deepEqual(await call("lk.sip.EndCall", { headers: { "X-Outcome": "solved" } }), {});
  assert.equal((await ada.gets("BYE")).headers["X-Outcome"], "solved");
  assert.equal((await endOfCallTo(node, number)).cause, "lk.sip.EndCall ended the call");
});

scenario("a rule's egress records its call, and needs a key that may record", shared, async ({ room, later }) => {
  const { node } = shared;
  const configOf = (tracks) => RoomConfiguration.fromJson({ egress: { tracks } });
  const refused = numberOfRoom(node, room, { rule: { roomConfig: configOf({ gcp: { bucket: "calls" } }) } });
  await assert.rejects(refused, /S3|s3/);

  const filepath = "{room_name}-{track_id}";
  const number = await numberOfRoom(node, room, { rule: { roomConfig: configOf({ filepath }) } });
  const own = (await sipOf(node).listSipDispatchRule()).find(({ rule }) => rule.rule.value.roomName === room);
  const limited = new SipClient(node.http, ...SIP_ONLY);
  const id = own.sipDispatchRuleId;
  await assert.rejects(limited.createSipDispatchRule({ type: "direct", roomName: room }, own), /roomRecord/);
  await assert.rejects(limited.updateSipDispatchRule(id, own), /roomRecord/);
  await assert.rejects(limited.updateSipDispatchRuleFields(id, { rule: own.rule }), /roomRecord/);
  const changed = await limited.updateSipDispatchRuleFields(id, { name: "recorded" });
  assert.equal(changed.roomConfig.egress.tracks.filepath, filepath);

  await later(await Carrier.listen()).call(node, ADA, number);
  const { tracks } = await callerIn(node, room, `sip_${ADA}`, "ringing");
  const egresses = new EgressClient(node.http, KEY, SECRET);
  const egress = await until("the egress", async () => (await egresses.listEgress({ roomName: room }))[0]);
  assert.equal(egress.request.value.trackId, tracks[0].sid);
  await roomsOf(node).deleteRoom(room);

  // This path is too long only once its variables are filled in.
  const [other, roomConfig] = [`${room}-long`, configOf({ filepath: "{room_name}".repeat(200) })];
  await later(await Carrier.listen()).call(node, ADA, await numberOfRoom(node, other, { rule: { roomConfig } }));
  await until("the finding", async () => (await findingsNamed(node, "egressNotStarted")).join().includes(other));
  await roomsOf(node).deleteRoom(other);
});

extended("the health reports a trunk whose PINs are locked", shared, async ({ room, later }) => {
  const { node } = shared;
  const number = await numberOfRoom(node, room, { pin: "4711" });
  const carrier = later(await Carrier.listen());
  const calls = [];
  for (let caller = 0; caller < 34; caller += 1) {
    calls.push(await carrier.call(node, newNumber(), number));
    await calls[caller].response();
  }
  for (const call of calls) call.press("1#1#1#");

  await until("the finding", async () => (await findingsNamed(node, "pinsLocked")).length === 1);
  assert.equal((await (await carrier.call(node, ADA, number)).response()).status, 403);
});

extended("settings bring back early media and beeps, and replace a prompt", {}, async ({ room, later }) => {
  const start = async (keys) => {
    const node = await StoaNode.start({ config: SIP_SECTION + keys });
    later({ log: node.log, close: () => node.stop() });
    return node;
  };
  const carrier = later(await Carrier.listen());
  const node = await start("early_media = true\nspoken_prompts = false\ncarrier_attributes = false\n");
  const number = await numberOfRoom(node, room, { pin: "1" });
  const ada = await carrier.call(node, ADA, number, { "X-Twilio-CallSid": "CA01" });
  await ada.response();
  await until("a beep", () => ada.frames.some(({ samples }) => amplitude(samples, 880, 8000) > 0.5));
  ada.press("1#");
  assert.equal((await callerIn(node, room, `sip_${ADA}`)).attributes["sip.twilio.callSid"], undefined);

  await sipOf(node).createSipParticipant(await trunkTo(node, carrier.port), BOB, room);
  const bob = Object.assign(await carrier.incoming(BOB), { hertz: 700 });
  bob.answer(bob.invite, {}, 183);
  await ada.hears(700);

  const folder = temporaryFolder(later);
  copyFileSync(join(ROOT, "phone/service/prompts/waiting-room.wav"), join(folder, "enter-pin.wav"));
  const other = await start(`prompts_dir = "${folder}"\n`);
  const call = await carrier.call(other, ADA, await numberOfRoom(other, room, { pin: "1" }));
  await call.response();
  await until("the operator's prompt", () => hasHeard(call, "waiting-room"));
});

extended("a call outlasts a minute on hold and the refreshes of both sides", shared, async ({ room, later }) => {
  const { node } = shared;
  const number = await numberOfRoom(node, room);
  const carrier = later(await Carrier.listen());
  const timer = { Supported: "timer", "Session-Expires": "90" };
  const ada = await carrier.call(node, ADA, number, timer);
  const bob = Object.assign(await carrier.call(node, BOB, number, { "Session-Expires": "90" }), { hertz: 700 });
  assert.equal((await ada.response()).headers["Session-Expires"], "90;refresher=uac");
  await bob.response();
  await ada.offer("inactive", timer);
  ada.hertz = undefined;

  for (const [refresh, direction] of ["inactive", "sendrecv"].entries()) {
    bob.answer(await bob.gets("INVITE", refresh), { "Session-Expires": "90;refresher=uac" });
    assert.equal((await ada.offer(direction, timer)).status, 200);
  }
  ada.hertz = 500;
  await Promise.all([ada.hears(700), bob.hears(500)]);

  ada.hertz = undefined;
  await ada.gets("BYE");
  const ended = await until("the silent call to end", async () =>
    (await callList(node)).ended.find(({ to }) => to === number),
  );
  assert.match(ended.end.cause, /media timeout/);
});
