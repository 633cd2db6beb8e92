// Incoming calls on a node that serves two applications.

import { strict as assert } from "node:assert";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";

import { APPLICATION_KEYS, BLOG, SHOP } from "../../harness/applications.mjs";
import { chatToken } from "../../harness/chat.mjs";
import { LibraryClient } from "../../harness/library.mjs";
import { StoaNode, WITH_KEY } from "../../harness/node.mjs";
import { newNumber, roomsOf, SIP_SECTION } from "../../harness/phone/api.mjs";
import { Carrier } from "../../harness/phone/carrier.mjs";
import { scenario } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";

const CALLER = "+15550111";

/** A configuration with these applications and their keys. Further keys of the last may follow it. */
function configOf(...applications) {
  const keys = applications.map(({ apiKey }) => `keys.${apiKey.key} = "${apiKey.secret}"`);
  return [...keys, SIP_SECTION, ...applications.map(({ section }) => section)].join("\n");
}

/** A new number whose callers get into the application's room `line`. */
async function numberOf(application, node) {
  const backend = await application.backend(node);
  const number = newNumber();
  await backend.ask("POST", "/twirp/livekit.SIP/CreateSIPInboundTrunk", {
    trunk: { numbers: [number], allowedAddresses: ["127.0.0.0/8"] },
  });
  await backend.ask("POST", "/twirp/livekit.SIP/CreateSIPDispatchRule", {
    rule: { dispatchRuleDirect: { roomName: `${application.name}--line` } },
  });
  return number;
}

scenario("a call reaches only its number's application, and none that is spent or removed", {}, async ({ later }) => {
  const node = await StoaNode.start({ config: configOf(BLOG, SHOP), env: { ...APPLICATION_KEYS, ...WITH_KEY } });
  later({ close: () => node.stop() });
  const carrier = later(await Carrier.listen());
  const operator = new LibraryClient(node, chatToken({ sub: "operator", im: undefined, nodeAdmin: true }));
  const [shopNumber, blogNumber] = [await numberOf(SHOP, node), await numberOf(BLOG, node)];
  const rooms = async () => (await roomsOf(node).listRooms()).map(({ name }) => name);
  const statusOf = async (number) => (await (await carrier.call(node, CALLER, number)).response()).status;
  const reload = async (config, isInForce) => {
    await writeFile(join(node.data, "stoa.toml"), config);
    await operator.ask("POST", "/v1/config/reload");
    await until("the change", async () => (await operator.ask("GET", "/v1/applications")).applications.some(isInForce));
  };

  await carrier.call(node, CALLER, blogNumber, { To: `<sip:${shopNumber}@127.0.0.1>` });
  await until("the forwarded call", async () => (await rooms()).length > 0);
  assert.deepEqual(await rooms(), ["blog--line"]);

  await reload(`${configOf(BLOG, SHOP)}\nlimits.telephone_minutes_a_month = 0`, ({ limits }) => limits.length > 0);
  assert.equal(await statusOf(shopNumber), 486);
  assert.deepEqual(await rooms(), ["blog--line"]);

  await reload(configOf(SHOP), ({ removed }) => removed);
  assert.equal(await statusOf(blogNumber), 403);
  assert.match((await operator.send("DELETE", "/v1/applications/blog")).body.detail, /SIP trunks/);
});
