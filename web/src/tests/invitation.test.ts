// Tests of where an invitation's token is kept.

import assert from "node:assert/strict";
import { test } from "node:test";
import { staysInAddress } from "../join/guests_link";
import { invitationToken } from "../join/invitation";

/** Opens a link with these claims in a browser with these devices, and says whether its address keeps the token. */
function isKept(claims: object, mediaDevices: object): boolean {
  const token = `header.${Buffer.from(JSON.stringify(claims)).toString("base64url")}.signature`;
  let isReplaced = false;
  const globals = {
    navigator: { mediaDevices },
    location: { hash: `#token=${token}`, pathname: "/", search: "?room=hall" },
    history: { replaceState: () => (isReplaced = true) },
    sessionStorage: { setItem: () => {} },
  };
  for (const [name, value] of Object.entries(globals)) {
    Object.defineProperty(globalThis, name, { value, configurable: true });
  }

  assert.equal(invitationToken("hall", staysInAddress), token);
  return !isReplaced;
}

test("only a guests' link on a phone stays in the address, for another browser to open", () => {
  assert.equal(isKept({ inviteLink: "guest" }, {}), true);
  assert.equal(isKept({ inviteLink: "guest" }, { getDisplayMedia() {} }), false);
  assert.equal(isKept({ inviteLink: "host" }, {}), false);
  assert.equal(isKept({ sub: "ada" }, {}), false);
});
