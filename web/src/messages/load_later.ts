// Loads what follows the first screen.

import { withWords } from "../core/words";

export type Later = typeof import("./later");

/** Undefined until it has come. */
export let later: Later | undefined;

let announce: () => void;

/** Resolves when it has come. After a failure, any use of it tries again. */
export const laterLoaded = new Promise<void>((done) => {
  announce = done;
});

export async function loadLater(): Promise<Later> {
  later ??= await withWords(import("./later"));
  announce();
  return later;
}
