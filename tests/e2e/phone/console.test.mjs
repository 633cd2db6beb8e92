// The console's tab of telephone calls.

import { assertAccessible } from "../../harness/accessibility.mjs";
import { openConsole } from "../../harness/console.mjs";
import { callerIn, numberOfRoom, roomsOf, SIP_SECTION } from "../../harness/phone/api.mjs";
import { Carrier } from "../../harness/phone/carrier.mjs";
import { extended, extendedStage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";

const shared = extendedStage({ node: { config: SIP_SECTION }, chromium: true });

extended(
  "the console names the condition that a call failed, and how a call ended",
  shared,
  async ({ room, later }) => {
    const { node, chromium } = shared;
    const carrier = later(await Carrier.listen());
    const elsewhere = await numberOfRoom(node, room, { trunk: { allowedAddresses: ["203.0.113.0/24"] } });
    await (await carrier.call(node, "+15550111", elsewhere)).response();
    const number = await numberOfRoom(node, room);
    for (const caller of ["+15550122", "+15550133"]) await carrier.call(node, caller, number);
    await Promise.all(carrier.calls.slice(1).map((call) => call.response()));
    await callerIn(node, room, "sip_+15550122");
    await roomsOf(node).removeParticipant(room, "sip_+15550122");

    const page = later(await openConsole(chromium, node, "#telephone"));
    for (const text of [
      "the source is not in the allowed_addresses of ST_",
      "the participant was removed",
      "+15550133",
    ]) {
      await until(text, async () => (await page.evaluate(() => document.body.textContent)).includes(text));
    }
    await assertAccessible(page);
  },
);
