// Tests of the limits of text fields.

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { limitBytes, limitCharacters } from "../core/length";

/** What a field with this text says against being sent. */
function objection(limit: ReturnType<typeof limitBytes>, value: string, type = "text"): string {
  let said = "an earlier objection";
  const setCustomValidity = (text: string): void => {
    said = text;
  };
  limit({ currentTarget: Object.assign(new EventTarget(), { value, type, setCustomValidity }) });
  return said;
}

test("a text is counted as it is sent, and the limit is named", () => {
  assert.equal(objection(limitBytes(6), " 棋棋 "), "");
  assert.match(objection(limitBytes(6), "棋棋a"), /At most 6 bytes/);
  assert.match(objection(limitBytes(6), " 棋棋 ", "password"), /At most 6 bytes/);
  assert.equal(objection(limitCharacters(2), "👍👍"), "");
  assert.match(objection(limitCharacters(2), "abc"), /At most 2 characters/);
});

test("no field has maxlength, which cuts a pasted text without a word", () => {
  const source = new URL("../../src/", import.meta.url);
  const files = readdirSync(source, { recursive: true, encoding: "utf8" }).filter(
    (path) => /\.(tsx?|html)$/.test(path) && !path.startsWith("tests/"),
  );
  const cuts = (path: string): boolean =>
    /maxlength"?\s*[=:]|"maxlength"/i.test(readFileSync(new URL(path, source), "utf8"));
  assert.ok(files.includes("join/view.ts"));
  assert.deepEqual(files.filter(cuts), []);
});
