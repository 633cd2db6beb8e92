// The kernel's counts of what running nodes do. They need root, and nothing of the program but its symbols.

import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, readlinkSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";

import { threadsOf } from "./threads.mjs";

/** What is counted, in the order of counters.c. A wake-up is a thread's turn on the processor. */
const KINDS = ["allocations", "systemCalls", "wakeUps"];

/** Rust's allocations reach mimalloc by these, and those of libraries in C reach libc by the others. */
const PROGRAM_ALLOCATORS = [
  "mi_wmalloc_small",
  "mi_wzalloc_small",
  ...["mi_malloc", "mi_zalloc", "mi_realloc"].flatMap((name) => [name, `${name}_aligned`]),
];
const LIBC_ALLOCATORS = ["malloc", "calloc", "realloc"];

/** @type {Map<string, string[]>} */
const probesByFile = new Map();

/**
 * Where functions begin in an ELF file, each as `FILE:OFFSET`.
 * @type {(file: string, functions: string[]) => string[]}
 */
function probes(file, functions) {
  if (probesByFile.has(file)) return probesByFile.get(file);

  const script = `readelf --wide --segments --symbols "$0" | grep -E ' LOAD | (${functions.join("|")})(@|$)'`;
  const listing = execFileSync("sh", ["-c", script, file], { encoding: "utf8" });
  const [, codeOffset, codeAddress] = /LOAD +(\w+) (\w+) .* R E /.exec(listing).map(Number);

  const found = functions.map((name) => {
    const address = new RegExp(`: (\\w+) +\\d+ FUNC .* \\d+ ${name}(@|$)`, "m").exec(listing)?.[1];
    if (!address) throw new Error(`${file} has no function ${name}, so its allocations cannot be counted`);
    return `${file}:0x${(Number.parseInt(address, 16) - codeAddress + codeOffset).toString(16)}`;
  });
  probesByFile.set(file, found);
  return found;
}

/** @type {(pid: number) => string[]} */
function allocatorsOf(pid) {
  const [libc] = /\/\S*\/libc\.so\S*/.exec(readFileSync(`/proc/${pid}/maps`, "utf8"));
  return [...probes(readlinkSync(`/proc/${pid}/exe`), PROGRAM_ALLOCATORS), ...probes(libc, LIBC_ALLOCATORS)];
}

export class Counters {
  #folder = mkdtempSync(join(tmpdir(), "stoa-counters-"));
  #threads;
  #child;
  #lines;

  /**
   * Begins to count for the nodes' threads whose names match.
   * @param {import("../harness/node.mjs").StoaNode[]} nodes
   * @param {RegExp} names
   */
  constructor(nodes, names) {
    const program = join(this.#folder, "counters");
    execFileSync("cc", ["-std=c2x", "-o", program, join(import.meta.dirname, "counters.c")]);

    const allocators = allocatorsOf(nodes[0].pid);
    this.#threads = nodes.flatMap((node) => threadsOf(node.pid)).filter(({ name }) => names.test(name));
    const args = [...allocators, "--", ...this.#threads.map(({ id }) => id)];
    this.#child = spawn(program, args, { stdio: ["pipe", "pipe", "inherit"] });
    // `read` reports its end.
    this.#child.stdin.on("error", () => {});
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
  }

  /** @returns {Promise<import("./measure.mjs").Counts>} */
  async read() {
    this.#child.stdin.write("\n");
    const { value: line } = await this.#lines.next();
    if (!line) throw new Error("the kernel does not count: that takes root, tracepoints and uprobes");

    const numbers = line.split(" ").map(Number);
    const counts = Object.fromEntries(KINDS.map((kind) => [kind, {}]));
    for (const { name } of this.#threads) {
      for (const kind of KINDS) counts[kind][name] = (counts[kind][name] ?? 0) + numbers.shift();
    }
    return counts;
  }

  async close() {
    this.#child.stdin.end();
    if (this.#child.exitCode === null && !this.#child.signalCode) await once(this.#child, "exit");
    rmSync(this.#folder, { recursive: true });
  }
}
