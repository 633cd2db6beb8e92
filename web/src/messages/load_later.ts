// Loads what follows the first screen.

import { withWords } from "../core/words";

export type Later = typeof import("./later");

/** Undefined until it has come. */
export let later: Later | undefined;

export async function loadLater(): Promise<Later> {
  later ??= await withWords(import("./later"));
  return later;
}
