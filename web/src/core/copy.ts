// Clipboard helpers.

import { h, setText } from "./dom";
import { setIcon, type IconName } from "./icons";

/** How long a button says that it copied. */
const SAID_MS = 2_000;

/** Puts `text` on the clipboard; false: the browser does not let us. */
export async function copy(text: string): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    return copyBySelection(text);
  }
}

/** Says on `button` for a moment how copying went; `label` and `icon` are what it shows otherwise. */
export function sayCopied(button: HTMLElement, text: Element, copied: boolean, [icon, label, done]: [IconName, string, string], otherwise: string): void {
  clearTimeout(Number(button.dataset["timer"]));
  setIcon(button, copied ? "check" : "warning");
  setText(text, copied ? done : otherwise);
  const timer = setTimeout(() => {
    setIcon(button, icon);
    setText(text, label);
  }, SAID_MS);
  button.dataset["timer"] = String(timer);
}

/** The old way, for pages that are not on a secure address. */
function copyBySelection(text: string): boolean {
  const area = h("textarea", { attrs: { readonly: "" } });
  area.value = text;
  area.style.position = "fixed";
  area.style.opacity = "0";
  // A dialog that is open keeps the focus to itself.
  const holder = document.querySelector("dialog[open]") ?? document.body;
  holder.append(area);
  area.select();
  const copied = document.execCommand("copy");
  area.remove();
  return copied;
}
