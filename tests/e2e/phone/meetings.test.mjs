// Dialling in to a meeting: a host's PIN on the call page, and what holds for its callers.

import { strict as assert } from "node:assert";
import { mkdirSync } from "node:fs";
import { join } from "node:path";

import { assertAccessible } from "../../harness/accessibility.mjs";
import { Attendee, inviteLink, linkBearer, manage } from "../../harness/admission.mjs";
import { backendToken, chatToken, ok, rest } from "../../harness/chat.mjs";
import { Cluster } from "../../harness/cluster.mjs";
import { Person } from "../../harness/messages-page.mjs";
import { ROOT } from "../../harness/node.mjs";
import { callList, endOfCallTo, numberOfRoom, roomsOf, SIP_SECTION, sipOf } from "../../harness/phone/api.mjs";
import { Carrier } from "../../harness/phone/carrier.mjs";
import { PythonParticipant } from "../../harness/puppet.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { adminToken } from "../../harness/token.mjs";
import { until } from "../../harness/wait.mjs";

const NUMBER = "+1 555 0100";
const CONFIG = `${SIP_SECTION}meeting_numbers = ["${NUMBER}", "+49 30 5550100"]\n`;
const WIDTHS = { wide: 1280, narrow: 360 };

const shared = stage({ node: { config: CONFIG }, chromium: true });

async function addTrunk(node) {
  if ((await sipOf(node).listSipInboundTrunk()).length > 0) return;
  await sipOf(node).createSipInboundTrunk("meetings", [], { allowedAddresses: ["127.0.0.1"] });
}

async function dialIn(node, from, keys, later) {
  await addTrunk(node);
  const call = await later(await Carrier.listen()).call(node, from, NUMBER.replaceAll(" ", ""));
  await call.response();
  call.press(keys);
  return call;
}

function causeOfEnd(node, from) {
  const look = async () => (await callList(node)).ended.find((call) => call.from === from)?.end.cause;
  return until(`the call of ${from} to end`, look);
}

/** The keys that the dialog tells a guest to press. */
function shownPin({ page }, other) {
  return until("a PIN", async () => {
    const shown = await page.$eval(".dial-in dd:last-child", ({ textContent }) => textContent.replaceAll(" ", ""));
    return shown !== other && shown;
  });
}

async function inspect({ page }, name) {
  mkdirSync(join(ROOT, "tests/out"), { recursive: true });
  for (const [size, width] of Object.entries(WIDTHS)) {
    await page.setViewport({ width, height: 800 });
    await page.$eval(".dial-in", (section) => section.scrollIntoView());
    await page.screenshot({ path: join(ROOT, `tests/out/dial-in-${name}-${size}.png`) });
    assert.ok(await page.$eval("dialog[open]", (dialog) => dialog.scrollWidth <= dialog.clientWidth), size);
  }
  await page.setViewport({ width: WIDTHS.wide, height: 800 });
  await assertAccessible(page);
}

scenario("a host shows a number and a PIN, and admits who calls with it", shared, async ({ room, later }) => {
  const { node, chromium } = shared;
  await manage(node, room, "PATCH", "admission", { waitingRoom: true });
  const host = later(await Attendee.open(chromium, (await inviteLink(node, room, "host")).url, "Ada", { join: 1 }));
  await host.press("Invite");
  await host.press("Create a PIN");
  await host.reads(NUMBER);
  const first = await shownPin(host);
  assert.match(first, /^\d{12}#$/);
  await inspect(host, "link");

  const waiting = async () => ((await manage(node, room, "GET", "admission")).waiting ?? []).map(({ name }) => name);
  const early = await dialIn(node, "+15550111", first, later);
  await until("the caller to wait", async () => (await waiting()).includes("Phone 0111"));
  await host.press("Replace PIN");
  const second = await shownPin(host, first);
  await early.gets("BYE");
  assert.match(await causeOfEnd(node, "+15550111"), /PIN ended while the caller waited/);
  assert.deepEqual(await waiting(), []);

  await dialIn(node, "+15550122", first + second, later);
  await host.page.keyboard.press("Escape");
  await host.reads("Phone 0122 wants to join");
  await host.press("Admit");
  await host.isWith("Phone 0122");
  const participants = await roomsOf(node).listParticipants(room);
  assert.ok(participants.every((participant) => !participant.toJsonString().includes("5550122")));

  await host.press("Invite");
  assert.equal(await shownPin(host), second);
  await host.press("Revoke all guest links");
  await host.press("Press again");
  await host.reads("Create a PIN");
  assert.deepEqual(host.errors(), []);
});

extended("the owner's PIN stands beside the short link", shared, async ({ later }) => {
  const { node } = shared;
  const accounts = [{ user: "olga", password: "password of olga" }];
  await ok(node, "POST", "/accounts/import", { token: backendToken(), body: { accounts } });
  await ok(node, "PUT", "/room-owners/olga", { token: backendToken() });
  const olga = await Person.at(shared, "/", "olga", later, { width: WIDTHS.wide, height: 800 });
  await olga.press("Sign in");
  await olga.type("User name", "olga", false);
  await olga.type("Password", "password of olga");
  await olga.press("New meeting");
  await olga.reads("You join as its host");
  await olga.page.locator("form button[type=submit]").click();

  await olga.press("Invite");
  await olga.press("Create a PIN");
  await olga.reads("This PIN is the same for every meeting");
  await inspect(olga, "owned");
  await dialIn(node, "+15550133", await shownPin(olga), later);
  // The page isolates the direction of a name.
  await olga.reads("\u2068Phone 0133\u2069 wants to join");
});

extended("in a meeting, only hosts and back ends call a telephone's methods", shared, async ({ room, later }) => {
  const { node } = shared;
  const enter = async (role) => {
    const { token } = await linkBearer(room, await inviteLink(node, room, role), role)(node);
    return later(await PythonParticipant.join(node, room, role, { token }));
  };
  const [guest, host] = await Promise.all([enter("guest"), enter("host")]);
  const { pin } = await manage(node, room, "POST", "dial-in", {});
  const call = await dialIn(node, "+15550144", `${pin}#`, later);
  const isCaller = ({ name }) => name === "Phone 0144";
  const { identity } = await until("the caller", async () =>
    (await roomsOf(node).listParticipants(room)).find(isCaller),
  );

  const end = { to: identity, method: "lk.sip.EndCall", payload: "" };
  await assert.rejects(guest.ask("call", end), /only hosts and agents/);
  const { headers } = JSON.parse(await host.ask("call", { ...end, method: "lk.sip.GetRemoteHeaders" }));
  assert.deepEqual(Object.keys(headers), ["Call-ID", "Contact"]);

  const response = await fetch(`${node.http}/twirp/livekit.RoomService/PerformRpc`, {
    method: "POST",
    headers: { authorization: `Bearer ${await adminToken(room)}`, "content-type": "application/json" },
    body: JSON.stringify({ room, destinationIdentity: identity, method: end.method }),
  });
  assert.deepEqual(await response.json(), { payload: "{}" });
  await call.gets("BYE");
});

extended("a call into a room with only encrypted audio is refused", shared, async ({ room, later }) => {
  const { node, chromium } = shared;
  const number = await numberOfRoom(node, room);
  later(await chromium.join(node, room, "ana", { publish: ["microphone"], e2ee: "our secret" }));

  const call = await later(await Carrier.listen()).call(node, "+15550155", number);
  assert.equal((await call.response()).status, 488);
  assert.match((await endOfCallTo(node, number)).cause, /encrypted end to end/);
});

extended("a PIN of one node works at another, and a guest makes none", {}, async ({ room, later }) => {
  const cluster = later(await Cluster.start(3, () => ({ sections: CONFIG })));
  const [first, second, third] = cluster.all;
  await addTrunk(third);
  const { pin } = await manage(second, room, "POST", "dial-in", { validFor: 3600 });
  await dialIn(third, "+15550155", `${pin}#`, later);
  await until("the caller", async () => (await roomsOf(first).listParticipants(room)).length === 1);
  assert.ok(cluster.all.every((node) => !node.tail(20_000).includes(pin)));

  const token = chatToken({ sub: "guest", im: undefined, video: { room, roomJoin: true } });
  for (const method of ["GET", "POST", "DELETE"]) {
    assert.equal((await rest(first, method, `/rooms/${room}/dial-in`, { token })).status, 403);
  }
});
