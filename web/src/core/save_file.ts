// Downloads of what the page holds in memory.

import { h } from "./dom";

/** The browser reads the file some time after the click. */
const KEPT_MS = 60_000;

/** Has the browser save `file` under this name. */
export function saveFile(file: Blob, name: string): void {
  const href = URL.createObjectURL(file);
  h("a", { attrs: { href, download: name } }).click();
  setTimeout(() => URL.revokeObjectURL(href), KEPT_MS);
}
