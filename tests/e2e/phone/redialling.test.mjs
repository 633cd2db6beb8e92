// Who a caller is: what holds for the next call of a number, and what does not for a stranger's.

import { strict as assert } from "node:assert";

import { manage } from "../../harness/admission.mjs";
import {
  endOfCallTo,
  newNumber,
  numberOfRoom,
  roomsOf,
  SIP_SECTION,
  sipOf,
  trunkTo,
} from "../../harness/phone/api.mjs";
import { Carrier } from "../../harness/phone/carrier.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";

const MEETINGS = "+15550100";
const ADA = "+15550111";

const shared = stage({ node: { config: `${SIP_SECTION}meeting_numbers = ["${MEETINGS}"]\n` } });

/** A carrier, and a function that dials in to the room's meeting through it. */
async function meetingIn(room, later) {
  const { node } = shared;
  const trunks = await sipOf(node).listSipInboundTrunk();
  if (trunks.every(({ name }) => name !== "any")) {
    await sipOf(node).createSipInboundTrunk("any", [], { allowedAddresses: ["127.0.0.1"] });
  }

  const carrier = later(await Carrier.listen());
  const { pin } = await manage(node, room, "POST", "dial-in", {});
  const dialIn = async (from, keys = `${pin}#`, headers = {}) => {
    const call = await carrier.call(node, from, MEETINGS, headers);
    assert.equal((await call.response()).status, 200);
    call.press(keys);
    return call;
  };
  return { carrier, dialIn };
}

/** A function that dials, by default a new number under the identity `customer`. */
async function customersOf(room, carrier) {
  const trunk = await trunkTo(shared.node, carrier.port);
  return async (number = newNumber(), participantIdentity = "customer") => {
    await sipOf(shared.node).createSipParticipant(trunk, number, room, { participantIdentity });
    const call = await carrier.incoming(number);
    call.answer();
    await call.gets("ACK");
    return Object.assign(call, { number });
  };
}

function participantOf(room, call) {
  const isOfCall = ({ attributes }) => attributes["sip.callIDFull"] === call.id;
  return until("the caller", async () => (await roomsOf(shared.node).listParticipants(room)).find(isOfCall));
}

function decide(room, identity, decision) {
  return manage(shared.node, room, "PATCH", `visitors/${encodeURIComponent(identity)}`, decision);
}

scenario("a host's decisions hold for a number, however it calls again", shared, async ({ room, later }) => {
  const { node } = shared;
  const { carrier, dialIn } = await meetingIn(room, later);
  const { identity } = await participantOf(room, await dialIn(ADA));
  const permission = { canPublish: false, canSubscribe: false };
  await roomsOf(node).updateParticipant(room, identity, { name: "Ada", permission });

  const second = await dialIn(ADA);
  const again = await participantOf(room, second);
  assert.deepEqual([again.name, again.permission.canPublish, again.permission.canSubscribe], ["Ada", false, false]);

  const number = await numberOfRoom(node, room);
  const byRule = await participantOf(room, await carrier.call(node, ADA, number));
  assert.equal(byRule.permission.canSubscribe, false);
  await second.gets("BYE");

  await decide(room, byRule.identity, { admitted: false });
  assert.equal((await (await carrier.call(node, ADA.slice(1), number)).response()).status, 603);
  await (await dialIn(ADA)).gets("BYE");
  const trunk = await trunkTo(node, carrier.port);
  await assert.rejects(sipOf(node).createSipParticipant(trunk, ADA, room), { code: "permission_denied" });
});

scenario("decisions hold for a number that was dialled under another identity", shared, async ({ room, later }) => {
  const { node } = shared;
  const { carrier, dialIn } = await meetingIn(room, later);
  const dial = await customersOf(room, carrier);

  const removed = await dial();
  await roomsOf(node).removeParticipant(room, "customer");
  const muted = await dial();
  await (await dialIn(removed.number)).gets("BYE");

  await decide(room, "customer", { muted: true });
  const { permission } = await participantOf(room, muted);
  const again = await participantOf(room, await dialIn(muted.number));
  assert.ok(permission.canPublishSources.length > 0);
  assert.deepEqual(again.permission.canPublishSources, permission.canPublishSources);
  await muted.gets("BYE");
});

scenario("decisions hold for a number in another form, and an admission does not", shared, async ({ room, later }) => {
  const { node } = shared;
  const { carrier, dialIn } = await meetingIn(room, later);
  const dial = await customersOf(room, carrier);
  await dial("0305550101");
  await roomsOf(node).removeParticipant(room, "customer");
  const removed = await dialIn("+49305550101");
  await dial("0305550102", "muted");
  await decide(room, "muted", { muted: true });

  const muted = await participantOf(room, await dialIn("+49305550102"));
  assert.ok(muted.permission.canPublishSources.length > 0);
  await removed.gets("BYE");
  await decide(room, muted.identity, { muted: false });
  const unmuted = await participantOf(room, await dialIn("+49305550102"));
  assert.notDeepEqual(unmuted.permission.canPublishSources, muted.permission.canPublishSources);

  await manage(node, room, "PATCH", "admission", { locked: true });
  await (await dialIn("0049305550102")).gets("BYE");
});

scenario("the next callee of an identity neither undoes a removal nor shares one", shared, async ({ room, later }) => {
  const { node } = shared;
  const { carrier, dialIn } = await meetingIn(room, later);
  const dial = await customersOf(room, carrier);
  const muted = await dial();
  await decide(room, "customer", { muted: true });
  const removed = await dial();
  await roomsOf(node).removeParticipant(room, "customer");

  // Whoever leaves a locked room counts as admitted.
  await manage(node, room, "PATCH", "admission", { locked: true });
  const replaced = await dial();
  await dial();
  await replaced.gets("BYE");
  await manage(node, room, "PATCH", "admission", { locked: false });
  await (await dialIn(removed.number)).gets("BYE");

  const { permission } = await participantOf(room, await dialIn(muted.number));
  assert.ok(permission.canPublishSources.length > 0);
  await decide(room, "customer", { admitted: true });
  await participantOf(room, await dialIn(removed.number));
});

scenario("each call of a number follows the latest decision under any identity", shared, async ({ room, later }) => {
  const rooms = roomsOf(shared.node);
  const { carrier, dialIn } = await meetingIn(room, later);
  const dial = await customersOf(room, carrier);
  const permissionOf = async (call) => (await participantOf(room, call)).permission;
  const letHear = (identity, canSubscribe) =>
    rooms.updateParticipant(room, identity, { permission: { canPublish: true, canSubscribe } });

  const { number } = await dial();
  await letHear("customer", false);
  const byPin = await dialIn(number);
  assert.equal((await permissionOf(byPin)).canSubscribe, false);
  await letHear((await participantOf(room, byPin)).identity, true);
  assert.equal((await permissionOf(await dial(number))).canSubscribe, true);
  await byPin.gets("BYE");

  await letHear("customer", false);
  await decide(room, "customer", { muted: true });
  const again = await dialIn(number);
  assert.equal((await permissionOf(again)).canSubscribe, false);
  await decide(room, "customer", { muted: false });
  assert.deepEqual((await permissionOf(again)).canPublishSources, []);
  await decide(room, "customer", { admitted: false });
  await again.gets("BYE");
});

scenario("a move brings no number past a decision", shared, async ({ room, later }) => {
  const carrier = later(await Carrier.listen());
  const { number } = await (await customersOf(room, carrier))();
  const dialAside = await customersOf(`${room}-aside`, carrier);
  const moveIn = async (identity) => {
    const call = await dialAside(number, identity);
    await roomsOf(shared.node).moveParticipant(`${room}-aside`, identity, room);
    return call;
  };

  await decide(room, "customer", { muted: true });
  const muted = await moveIn("second");
  assert.ok((await participantOf(room, muted)).permission.canPublishSources.length > 0);
  await decide(room, "customer", { admitted: false });
  await muted.gets("BYE");
  await assert.rejects(moveIn("third"), { code: "permission_denied" });
  const forwarding = roomsOf(shared.node).forwardParticipant(`${room}-aside`, "third", room);
  await assert.rejects(forwarding, { code: "permission_denied" });
});

scenario("a removed caller is not moved back in from another room", shared, async ({ room, later }) => {
  const { node } = shared;
  const { carrier, dialIn } = await meetingIn(room, later);
  const { identity } = await participantOf(room, await dialIn(ADA));
  await manage(node, room, "PATCH", "admission", { locked: true });
  await roomsOf(node).removeParticipant(room, identity);

  const lobby = `${room}-lobby`;
  const call = await carrier.call(node, ADA, await numberOfRoom(node, lobby));
  const move = roomsOf(node).moveParticipant(lobby, (await participantOf(lobby, call)).identity, room);
  await assert.rejects(move, { code: "permission_denied" });
  await participantOf(lobby, call);
});

scenario("dialling takes an identity from a call in a breakout room at once", shared, async ({ room, later }) => {
  const { node } = shared;
  const { carrier } = await meetingIn(room, later);
  const first = await (await customersOf(room, carrier))();
  const [breakout] = (await manage(node, room, "PUT", "breakouts", { titles: ["A"] })).rooms;
  await manage(node, room, "PUT", "breakouts/participants/customer", { room: breakout.room });
  await participantOf(breakout.room, first);

  const trunk = await trunkTo(node, carrier.port);
  await sipOf(node).createSipParticipant(trunk, newNumber(), room, { participantIdentity: "customer" });
  await first.gets("BYE");
});

scenario("a number returns to its own room, whichever identities it has had", shared, async ({ room, later }) => {
  const { node } = shared;
  const { carrier, dialIn } = await meetingIn(room, later);
  const dial = await customersOf(room, carrier);
  const assign = (identity, to) => manage(node, room, "PUT", `breakouts/participants/${identity}`, { room: to });
  const first = await dial();
  const [breakout] = (await manage(node, room, "PUT", "breakouts", { titles: ["A"] })).rooms;
  await assign("customer", breakout.room);

  const second = await dial();
  await first.gets("BYE");
  await participantOf(room, await dialIn(second.number));
  await roomsOf(node).deleteRoom(breakout.room);
  await participantOf(breakout.room, await dialIn(first.number));

  await dial(first.number, "again");
  await assign("again", room);
  for (let calls = 0; calls < 2; calls += 1) await participantOf(room, await dialIn(first.number));
});

scenario("a dialled number passes the lock, and a stranger does not", shared, async ({ room, later }) => {
  const { carrier, dialIn } = await meetingIn(room, later);
  const callee = await (await customersOf(room, carrier))();
  await manage(shared.node, room, "PATCH", "admission", { locked: true });
  await participantOf(room, await dialIn(callee.number));
  await callee.gets("BYE");
  await (await dialIn(newNumber())).gets("BYE");
});

scenario("no number passes the lock on the call of a callee without one", shared, async ({ room, later }) => {
  const { carrier, dialIn } = await meetingIn(room, later);
  const dial = await customersOf(room, carrier);
  const { number } = await dial();
  const softphone = await dial("reception");
  await manage(shared.node, room, "PATCH", "admission", { locked: true });
  await (await dialIn(number)).gets("BYE");
  await participantOf(room, softphone);
});

scenario("a refused dial leaves an identity with its call, and a move takes it", shared, async ({ room, later }) => {
  const { node } = shared;
  await roomsOf(node).createRoom({ name: room, maxParticipants: 1 });
  const { carrier, dialIn } = await meetingIn(room, later);
  const dial = await customersOf(room, carrier);
  const first = await dial();
  const [breakout] = (await manage(node, room, "PUT", "breakouts", { titles: ["A"] })).rooms;
  await manage(node, room, "PUT", "breakouts/participants/customer", { room: breakout.room });
  const other = await dial(newNumber(), "other");
  await assert.rejects(dial());
  await decide(room, "customer", { admitted: false });
  await (await dialIn(first.number)).gets("BYE");

  await manage(node, room, "PUT", "breakouts/participants/other", { room: breakout.room });
  await (await customersOf(`${room}-aside`, carrier))(newNumber(), "other");
  await roomsOf(node).moveParticipant(`${room}-aside`, "other", room);
  await other.gets("BYE");
});

extended("a callee who calls back is in their breakout room", shared, async ({ room, later }) => {
  const { carrier, dialIn } = await meetingIn(room, later);
  const { number } = await (await customersOf(room, carrier))();
  const [breakout] = (await manage(shared.node, room, "PUT", "breakouts", { titles: ["A"] })).rooms;
  await manage(shared.node, room, "PUT", "breakouts/participants/customer", { room: breakout.room });
  await participantOf(breakout.room, await dialIn(number));
});

scenario("an old restriction overwrites none that follows a move", shared, async ({ room, later }) => {
  const rooms = roomsOf(shared.node);
  const { carrier } = await meetingIn(room, later);
  const call = await (await customersOf(room, carrier))();
  const aside = `${room}-aside`;
  const permit = (where, canPublish, canSubscribe) =>
    rooms.updateParticipant(where, "customer", { permission: { canPublish, canSubscribe } });
  for (let move = 0; move < 20; move += 1) {
    await permit(room, false, true);
    await rooms.moveParticipant(room, "customer", aside);
    await permit(aside, true, true);
    await rooms.moveParticipant(aside, "customer", room);
    await permit(room, false, false);
    // A round trip through the call gives its node time to follow the move.
    await call.offer("sendrecv");
    assert.equal((await participantOf(room, call)).permission.canSubscribe, false);
  }
});

scenario("a hold that ends during a move leaves the call unmuted", shared, async ({ room, later }) => {
  const call = await (await customersOf(`${room}-0`, later(await Carrier.listen())))();
  const isMuted = async (where) => (await participantOf(where, call)).tracks[0]?.muted;
  for (let move = 0; move < 8; move += 1) {
    const from = `${room}-${move}`;
    const to = `${room}-${move + 1}`;
    await call.offer("sendonly");
    await until("the hold", () => isMuted(from));
    await Promise.all([roomsOf(shared.node).moveParticipant(from, "customer", to), call.offer("sendrecv")]);
    await until("the end of the hold", async () => (await isMuted(to)) === false);
  }
});

extended("a call on hold is shown as muted when it may speak again", shared, async ({ room, later }) => {
  const call = await (await customersOf(room, later(await Carrier.listen())))();
  const isMuted = async () => (await participantOf(room, call)).tracks[0]?.muted;
  await call.offer("sendonly");
  await until("the hold", isMuted);
  for (const muted of [true, false]) await decide(room, "customer", { muted });
  await until("the hold of the new track", isMuted);
});

extended("callers without a number share neither a seat nor wrong PINs", shared, async ({ room, later }) => {
  const { dialIn } = await meetingIn(room, later);
  const guessers = [await dialIn("private", "1#2#3#"), await dialIn("private", "1#2#3#")];
  await Promise.all(guessers.map((call) => call.gets("BYE")));

  const first = await participantOf(room, await dialIn("private"));
  const second = await participantOf(room, await dialIn("private"));
  assert.notEqual(first.identity, second.identity);
  assert.equal(first.name, "Phone anonymous");
});

extended("a forwarded caller who calls again is back in their breakout room", shared, async ({ room, later }) => {
  const { node } = shared;
  const { dialIn } = await meetingIn(room, later);
  const first = await dialIn(ADA, undefined, { To: "<sip:+15558888@127.0.0.1>" });
  const { identity } = await participantOf(room, first);
  const [breakout] = (await manage(node, room, "PUT", "breakouts", { titles: ["A"] })).rooms;
  await manage(node, room, "PUT", `breakouts/participants/${identity}`, { room: breakout.room });
  await participantOf(breakout.room, first);

  const second = await dialIn(ADA);
  await participantOf(breakout.room, second);
  await first.gets("BYE");
  await manage(node, room, "DELETE", "breakouts");
  await participantOf(room, second);
});

extended("a muted callee stays muted, and closing the room is not their refusal", shared, async ({ room, later }) => {
  const { node } = shared;
  const carrier = later(await Carrier.listen());
  const number = newNumber();
  await roomsOf(node).createRoom({ name: room });
  await decide(room, `sip_${number}`, { muted: true });

  const trunk = await trunkTo(node, carrier.port);
  const dialled = sipOf(node).createSipParticipant(trunk, number, room, { waitUntilAnswered: true });
  const cancelled = assert.rejects(dialled, ({ metadata }) => metadata.sip_status_code === "487");
  const call = await carrier.incoming(number);
  carrier.respond(call.invite, 180);
  const { canPublish, canPublishSources } = (await participantOf(room, call)).permission;
  const MICROPHONE = 2;
  assert.ok(!canPublish || (canPublishSources.length > 0 && !canPublishSources.includes(MICROPHONE)));

  await roomsOf(node).deleteRoom(room);
  await cancelled;
  assert.equal((await endOfCallTo(node, number)).status, 487);
});
