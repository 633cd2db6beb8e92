// Tests of when the view of a conversation may be replaced.

import assert from "node:assert/strict";
import { test } from "node:test";
import { ThreadView } from "../messages/thread";

function isUntouched(draft: string, openDialog: object | null): boolean {
  Object.assign(globalThis, { document: { querySelector: () => openDialog } });
  return Reflect.get(ThreadView.prototype, "isUntouched", { conversation: { draft } });
}

test("a conversation is not opened again under a draft or an open menu", () => {
  assert.equal(isUntouched("", null), true);
  assert.equal(isUntouched("Page 12", null), false);
  assert.equal(isUntouched("", {}), false);
});
