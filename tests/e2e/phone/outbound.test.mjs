// Calls that go out, their limits, and transfers.

import { strict as assert } from "node:assert";
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";

import { DisconnectReason, JobStatus } from "@livekit/protocol";
import { AgentDispatchClient } from "livekit-server-sdk";

import { enter, Worker } from "../../harness/agents.mjs";
import { KEY, ROOT, SDK_ENV, SECRET } from "../../harness/node.mjs";
import {
  callerIn,
  callList,
  endOfCallTo,
  findingsNamed,
  newNumber,
  REQUEST_TIMEOUT_S,
  reloadWith,
  roomsOf,
  SIP_SECTION,
  sipOf,
  sipToken,
  trunkTo,
} from "../../harness/phone/api.mjs";
import { Carrier } from "../../harness/phone/carrier.mjs";
import { sippResponding } from "../../harness/phone/sipp.mjs";
import { Softphone } from "../../harness/phone/softphone.mjs";
import { PYTHON } from "../../harness/puppet.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { joinToken } from "../../harness/token.mjs";
import { protocolTimer, until } from "../../harness/wait.mjs";

const shared = stage({ node: { config: `${SIP_SECTION}outbound_prefixes = ["+1 555"]\noutbound_calls_max = 2\n` } });

/** Dials a new number at a scripted carrier, and returns its call there before it is answered. */
async function dial(room, later, options = {}) {
  const { node } = shared;
  const carrier = later(await Carrier.listen());
  later({ close: () => roomsOf(node).deleteRoom(room) });
  const trunk = await trunkTo(node, carrier.port);
  const number = newNumber();
  // Without a timeout, the SDK waits only two seconds longer than the call rings.
  const request = { participantIdentity: "callee", timeout: REQUEST_TIMEOUT_S, ...options };
  const again = () => sipOf(node).createSipParticipant(trunk, number, room, request);
  const result = again();
  result.catch(() => {});
  return { carrier, call: await carrier.incoming(number), trunk, number, result, again };
}

scenario("a softphone is dialled, and hears another that is", shared, async ({ room, later }) => {
  const { node } = shared;
  const phones = [];
  for (const [codec, hertz, transport] of [
    ["G722", 500, 1],
    ["opus", 700, 2],
  ]) {
    const number = newNumber();
    const phone = later(await Softphone.start({ user: number, codec, hertz }));
    const trunk = await trunkTo(node, phone.port, { transport });
    const participantAttributes = { "sip.ruleID": "SDR_of_an_earlier_call" };
    const options = { participantIdentity: codec, participantAttributes, waitUntilAnswered: true };
    await sipOf(node).createSipParticipant(trunk, number, room, options);
    phones.push(Object.assign(phone, { number }));
  }
  await Promise.all([phones[0].hears(700), phones[1].hears(500)]);
  assert.equal((await callerIn(node, room, "opus")).attributes["sip.ruleID"], undefined);

  phones[0].do("hangup");
  await roomsOf(node).removeParticipant(room, "opus");
  await phones[1].told("CALL_CLOSED");
  assert.equal((await endOfCallTo(node, phones[0].number)).cause, "the far end hung up");
  assert.equal((await endOfCallTo(node, phones[1].number)).cause, "the participant was removed");
});

extended(
  "a callee is hung up when the agent has failed, unless another is on its way",
  shared,
  async ({ room, later }) => {
    const { node } = shared;
    const worker = later(await Worker.register(node, { agentName: "seller" }));
    const dispatch = (name) => new AgentDispatchClient(node.http, KEY, SECRET).createDispatch(name, "seller");
    const loseAgent = async (name) => {
      await dispatch(name);
      const { job } = await worker.assignment(name);
      const dialled = await dial(name, later);
      dialled.call.answer();
      await callerIn(node, name, "callee");
      worker.say("updateJob", { jobId: job.id, status: JobStatus.JS_FAILED });
      return dialled;
    };

    const rescued = `${room}-rescued`;
    await loseAgent(rescued);
    await dispatch(rescued);
    const { call, number } = await loseAgent(room);
    await call.gets("BYE");
    assert.equal((await endOfCallTo(node, number)).cause, "its agent failed, and nobody else came");
    await callerIn(node, rescued, "callee");
  },
);

scenario("a call is dialled once, within the limits, and sends its extension", shared, async ({ room, later }) => {
  const { node } = shared;
  const { carrier, call, trunk, number, again } = await dial(room, later, { dtmf: "1w2#", headers: { "X-Case": "7" } });
  assert.equal(call.invite.headers["X-Case"], "7");
  carrier.respond(call.invite, 180);
  await callerIn(node, room, "callee", "ringing");
  await assert.rejects(again(), { code: "already_exists" });

  const other = (to, options) =>
    sipOf(node).createSipParticipant(trunk, to, room, { participantIdentity: to, ...options });
  await assert.rejects(other("+19005550100"), /sip\.outbound_prefixes/);
  await assert.rejects(other(newNumber(), { headers: { "X-Case": "7\r\nVia: x" } }), /line break/);
  await assert.rejects(other(newNumber(), { headers: { From: "x" } }), /belongs to the dialog/);
  const second = newNumber();
  await other(second);
  carrier.respond((await carrier.incoming(second)).invite, 100);
  await assert.rejects(other(newNumber()), /sip\.outbound_calls_max/);
  assert.match((await findingsNamed(node, "callLimitReached")).join(), /sip\.outbound_calls_max is reached/);

  const [limits, hourly] = ["outbound_calls_max = 2", "outbound_calls_max = 3\noutbound_per_hour = 1"];
  assert.deepEqual((await reloadWith(node, limits, hourly)).applied, [
    "sip.outbound_calls_max",
    "sip.outbound_per_hour",
  ]);
  await until("the old limit's finding to end", async () => !(await findingsNamed(node, "callLimitReached")).length);
  await assert.rejects(other(newNumber()), /sip\.outbound_per_hour/);
  // The telephone stays on until a restart, and so do its prefixes.
  const section = `${SIP_SECTION}outbound_prefixes = ["+1 555"]\n`;
  assert.deepEqual((await reloadWith(node, section + hourly, "# off")).applied, []);
  await assert.rejects(other("+19005550100"), /sip\.outbound_prefixes/);
  await reloadWith(node, "# off", section + limits);

  call.answer();
  await until("the extension", () => call.keys === "12#");
  await callerIn(node, room, "callee");
  const stale = { "sip.callStatus": "dialing", ticket: "7" };
  const { attributes } = await roomsOf(node).updateParticipant(room, "callee", { attributes: stale });
  assert.deepEqual([attributes["sip.callStatus"], attributes.ticket], ["active", "7"]);
  const office = `${room}-office`;
  await roomsOf(node).createRoom({ name: office });
  await roomsOf(node).moveParticipant(room, "callee", office);
  await until("the move to be listed", async () => (await callList(node)).calls.some((it) => it.room === office));
  await assert.rejects(again(), { code: "already_exists" });
  await roomsOf(node).deleteRoom(office);

  const invites = carrier.messages.filter(({ method }) => method === "INVITE");
  assert.equal(new Set(invites.map(({ headers }) => headers["Call-ID"])).size, 2);
  await roomsOf(node).deleteRoom(room);
  await Promise.all([endOfCallTo(node, number), endOfCallTo(node, second)]);
});

scenario("a call keeps its URI, and follows a redirect and a route", shared, async ({ room, later }) => {
  const { node } = shared;
  const [front, second, proxy] = (await Promise.all([1, 2, 3].map(() => Carrier.listen()))).map(later);
  later({ close: () => roomsOf(node).deleteRoom(room) });
  const trunk = await trunkTo(node, `${front.port};user=phone`);
  const number = newNumber();
  const dialTo = async (to, more) => {
    const response = await fetch(`${node.http}/twirp/livekit.SIP/CreateSIPParticipant`, {
      method: "POST",
      headers: { authorization: `Bearer ${await sipToken({ call: true })}`, "content-type": "application/json" },
      body: JSON.stringify({ sipTrunkId: trunk, sipCallTo: to, roomName: room, ...more }),
    });
    return response.json();
  };

  const barred = "sip:+19005550100@127.0.0.1";
  assert.match((await dialTo(number, { sipRequestUri: { raw: barred } })).msg, /sip\.outbound_prefixes/);
  const uri = `sip:${number}@carrier.invalid;user=phone;x=1`;
  await dialTo(number, { sipRequestUri: { raw: uri } });
  const { invite } = await front.incoming(number);
  assert.deepEqual([invite.uri, invite.headers.To], [uri, `<sip:${number}@127.0.0.1:${front.port};user=phone>`]);

  front.respond(invite, 302, { Contact: `<${barred}:${proxy.port}>, <sip:${number}@localhost:${second.port}>;q=0.5` });
  const call = await second.incoming(number);
  const routed = { "Record-Route": `<sip:localhost:${proxy.port};lr>` };
  call.answer(call.invite, { ...routed, Require: "100rel", RSeq: 1 }, 183);
  const getsAtProxy = (method) => until(method, () => proxy.messages.find((message) => message.method === method));
  proxy.respond(await getsAtProxy("PRACK"), 200);
  call.answer(call.invite, routed);
  await getsAtProxy("ACK");
  await roomsOf(node).deleteRoom(room);
  await getsAtProxy("BYE");
  await endOfCallTo(node, number);
});

scenario("the room hears a callee from the answer on, and no early media", shared, async ({ room, later }) => {
  const { call } = await dial(room, later);
  const listener = (await dial(room, later, { participantIdentity: "listener" })).call;
  listener.answer();
  await callerIn(shared.node, room, "listener");
  call.hertz = 700;
  call.answer(call.invite, {}, 183);
  const before = listener.frames.length;
  await until("a second of early media", () => call.frames.length > 50 && listener.frames.length > before + 50);
  assert.ok(listener.frames.every(({ samples }) => samples.every((sample) => Math.abs(sample) < 1000)));

  call.answer();
  await listener.hears(700);
  await roomsOf(shared.node).deleteRoom(room);
  await until("both calls to end", async () => (await callList(shared.node)).calls.every((it) => it.room !== room));
});

scenario("a failed call gives the back end its status, and the room its reason", shared, async ({ room, later }) => {
  const { node } = shared;
  const watcher = later(await enter(node, await joinToken(room, "watcher")));
  for (const [status, code, reason] of [
    [486, "resource_exhausted", DisconnectReason.USER_REJECTED],
    [404, "not_found", DisconnectReason.USER_UNAVAILABLE],
    [503, "failed_precondition", DisconnectReason.SIP_TRUNK_FAILURE],
    [408, "deadline_exceeded", DisconnectReason.USER_UNAVAILABLE],
  ]) {
    const participantIdentity = `callee-${status}`;
    const isUnanswered = status === 408;
    const options = { participantIdentity, waitUntilAnswered: true, ringingTimeout: isUnanswered ? 1 : 60 };
    const { carrier, call, result } = await dial(room, later, options);
    carrier.respond(call.invite, isUnanswered ? 180 : status);

    await assert.rejects(result, (error) => {
      assert.deepEqual([error.code, error.metadata.sip_status_code], [code, `${status}`]);
      return true;
    });
    await call.gets(isUnanswered ? "CANCEL" : "ACK");
    const hasLeft = (one) => one.identity === participantIdentity && one.disconnectReason === reason;
    await watcher.told("update", ({ participants }) => participants.some(hasLeft));
    const parts = ["call ended", room, participantIdentity, `status=${status}`];
    await until("the log's line", () => node.log.some((line) => parts.every((part) => line.includes(part))));
  }
});

scenario("the history says that a hang-up has failed", shared, async ({ room, later }) => {
  const { node } = shared;
  const { carrier, call, number } = await dial(room, later);
  call.answer();
  await callerIn(node, room, "callee");
  carrier.password = "one that the trunk does not have";
  await roomsOf(node).removeParticipant(room, "callee");
  await until("the failed BYE", async () =>
    /.; the BYE has failed with 407/.test((await endOfCallTo(node, number)).cause),
  );
});

scenario("a transfer reports its refusal and its success", shared, async ({ room, later }) => {
  const { node } = shared;
  const { carrier, call, number } = await dial(room, later);
  call.answer();
  await callerIn(node, room, "callee");
  await assert.rejects(sipOf(node).transferSipParticipant(room, "callee", "tel:+19005550100"), /outbound_prefixes/);
  const rerouted = "tel:+15550177;npdi;rn=+19005550100";
  await assert.rejects(sipOf(node).transferSipParticipant(room, "callee", rerouted), /no parameters/);

  const transfer = async (attempt, status) => {
    const result = sipOf(node).transferSipParticipant(room, "callee", "+1 555 0177");
    result.catch(() => {});
    const refer = await call.gets("REFER", attempt);
    assert.equal(refer.headers["Refer-To"], "<tel:+15550177>");
    carrier.respond(refer, 202);
    call.request("NOTIFY", { Event: "refer", "Content-Type": "message/sipfrag" }, `SIP/2.0 ${status}\r\n`);
    return result;
  };
  await assert.rejects(transfer(0, "486 Busy Here"), ({ metadata }) => metadata.sip_transfer_reason === "STR_REJECTED");
  await transfer(1, "200 OK");
  await call.gets("BYE");
  assert.equal((await endOfCallTo(node, number)).cause, "the call was transferred");
});

extended("Python's SDK raises its own error for SIPp's refusals and its silence", shared, async ({ later }) => {
  const { node } = shared;
  for (const [response, code, status, reason] of [
    ["486 Busy Here", "resource_exhausted", 486, DisconnectReason.USER_REJECTED],
    ["404 Not Found", "not_found", 404, DisconnectReason.USER_UNAVAILABLE],
    [undefined, "deadline_exceeded", 408, DisconnectReason.USER_UNAVAILABLE],
  ]) {
    const number = newNumber();
    // A session without media does not last for all three calls.
    const watcher = later(await enter(node, await joinToken("dialled", `watcher-${status}`)));
    const trunk = await trunkTo(node, await sippResponding(response, later));
    const command = [join(ROOT, "tests/python/sip_api.py"), "dial", node.http, trunk, number];
    const { stdout } = await promisify(execFile)(PYTHON, command, { env: SDK_ENV });
    assert.deepEqual(JSON.parse(stdout), { code, status });

    const hasLeft = (one) => one.identity === `sip_${number}` && one.disconnectReason === reason;
    await watcher.told("update", ({ participants }) => participants.some(hasLeft));
  }
});

extended("a request waits for a telephone that rings for 45 seconds", shared, async ({ room, later }) => {
  const { carrier, call, result } = await dial(room, later, { waitUntilAnswered: true, ringingTimeout: 90 });
  carrier.respond(call.invite, 180);
  protocolTimer(45_000, () => call.answer());
  assert.equal((await result).participantIdentity, "callee");
});
