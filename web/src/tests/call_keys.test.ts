// Tests of which key presses are a call's shortcuts.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Keys } from "../call/keys";

const page = Object.assign(new EventTarget(), { querySelector: () => null });
Object.assign(globalThis, { document: page, window: new EventTarget(), Element: class {}, HTMLElement: class {} });

function send(type: string, key = "", fieldType?: string): void {
  const event = Object.assign(new Event(type), { key, code: "" });
  page.dispatchEvent(Object.defineProperty(event, "target", { value: { type: fieldType } }));
}

/** How often these keys, pressed outside any field of a newly joined call, switch the microphone. */
function switches(...pressed: string[]): number {
  let count = 0;
  const toggle = (): void => {
    count += 1;
  };
  const keys = new Keys({ shortcuts: { m: toggle }, escape: () => {}, isMuted: () => true, setMicrophone: toggle });
  for (const key of pressed) send("keydown", key);
  keys.close();
  return count;
}

test("somebody whose field was taken away does not open the microphone by typing on", () => {
  assert.equal(switches("m", " "), 2);
  send("input", "", "textarea");
  send("keydown", "Enter", "textarea");
  send("focusin");
  assert.equal(switches("m", " ", "Enter", "m"), 0);
});

test("the shortcuts return when the user leaves the text", () => {
  for (const leave of [
    () => send("pointerdown"),
    () => send("keydown", "Tab"),
    () => send("keydown", "Escape"),
    () => send("keydown", "Enter", "text"),
  ]) {
    send("focusin", "", "text");
    assert.equal(switches("m"), 0);
    leave();
    assert.equal(switches("m"), 1);
  }
});
