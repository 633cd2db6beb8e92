import { strict as assert } from "node:assert";
import { test } from "node:test";
import { namedInvite } from "../core/options";

test("an invite link in a message keeps its token and the devices that are off, and does not join by itself", () => {
  const here = "https://chat.example";
  assert.equal(
    namedInvite(`${here}/?room=a&join=1&mic=0#token=x.y.z`, here, "Bo"),
    `${here}/?room=a&name=Bo&mic=0#token=x.y.z`,
  );
});
