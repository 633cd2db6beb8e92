// A machine's slow disk and wrong clock. They come from a preloaded library, so the program knows nothing of them.

import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { run } from "../../tests/harness/library.mjs";

/**
 * Compiles the library into a folder, and returns its path.
 * @param {string} folder
 * @returns {Promise<string>}
 */
export async function buildLibrary(folder) {
  const library = join(folder, "hardware.so");
  const source = join(import.meta.dirname, "hardware.c");
  // C23, by the name that Debian 12's GCC knows too.
  await run("cc", ["-std=c2x", "-shared", "-fPIC", "-o", library, source, "-ldl"]);
  return library;
}

/** It begins without faults. */
export class Hardware {
  /** @type {string} */
  #file;

  /**
   * @param {string} library
   * @param {string} file where the faults are kept for the node
   */
  constructor(library, file) {
    this.#file = file;
    /** @type {Record<string, string>} */
    this.env = { LD_PRELOAD: library, HARDWARE_FAULTS: file };
    writeFileSync(file, new Int32Array(3));
  }

  /**
   * Replaces the faults, also of a node that runs.
   * @param {{ syncMs?: [number, number], clockAheadS?: number }} faults
   * @returns {void}
   */
  set({ syncMs = [0, 0], clockAheadS = 0 }) {
    // In place, because the node has mapped the file.
    writeFileSync(this.#file, Int32Array.of(...syncMs, clockAheadS), { flag: "r+" });
  }
}
