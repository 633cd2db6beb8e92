// An adapter that is a program, and speaks JSON lines on its standard input and output.

import { spawn } from "node:child_process";
import { createInterface } from "node:readline";

const running = new Set();
process.on("exit", () => {
  for (const child of running) child.kill("SIGKILL");
});

export class AdapterProcess {
  #child;
  #context;
  #ended;
  /** The command that waits for its response: `{resolve, reject}`. */
  #waiting;
  #failure;

  /**
   * @param {string} program
   * @param {string[]} args
   * @param {{token: () => string, log: (line: string) => void}} context What `start` was given.
   * @param {Record<string, string>} env Further environment variables.
   */
  constructor(program, args, context, env = {}) {
    this.#context = context;
    this.#child = spawn(program, args, { env: { ...process.env, ...env } });
    running.add(this.#child);

    createInterface({ input: this.#child.stdout }).on("line", (line) => this.#receive(line));
    createInterface({ input: this.#child.stderr }).on("line", context.log);
    // A write to a dead adapter is reported by "close".
    this.#child.stdin.on("error", () => {});
    this.#child.on("error", (error) => this.#fail(`${program} did not start: ${error.message}`));

    this.#ended = new Promise((resolve) => {
      this.#child.on("close", (code, signal) => {
        running.delete(this.#child);
        this.#fail(`the adapter ended with ${signal ?? code}`);
        resolve();
      });
    });
  }

  request(command) {
    if (this.#failure) return Promise.reject(this.#failure);

    return new Promise((resolve, reject) => {
      this.#waiting = { resolve, reject };
      this.#write(command);
    });
  }

  async kill() {
    this.#child.kill("SIGKILL");
    await this.#ended;
  }

  #write(object) {
    this.#child.stdin.write(`${JSON.stringify(object)}\n`);
  }

  #receive(line) {
    let object;
    try {
      object = JSON.parse(line);
    } catch {
      return this.#fail(`the adapter wrote a line that is not JSON: ${line}`);
    }

    if (object.ask === "token") return this.#write({ token: this.#context.token() });
    if (!this.#waiting) return this.#fail(`the adapter responded to no command: ${line}`);

    this.#waiting.resolve(object);
    this.#waiting = undefined;
  }

  #fail(reason) {
    // `fatal` ends a wait for a condition at once.
    this.#failure ??= Object.assign(new Error(reason), { fatal: true });
    this.#waiting?.reject(this.#failure);
    this.#waiting = undefined;
  }
}
