// A background program that ends with the test's process at the latest.

import { spawn } from "node:child_process";
import { once } from "node:events";

const running = new Set();
process.on("exit", () => running.forEach((child) => child.kill("SIGKILL")));

/** Starts it. The process gains `output`, `close()`, and `ended`, which resolves with its exit code. */
export function daemon([program, ...args], options) {
  const child = spawn(program, args, { stdio: ["ignore", "ignore", "pipe"], ...options });
  running.add(child);
  child.output = "";
  child.stderr.on("data", (part) => (child.output = (child.output + part).slice(-20_000)));
  child.ended = once(child, "close").then(([code]) => code).finally(() => running.delete(child));
  child.close = () => {
    child.kill("SIGKILL");
    return child.ended;
  };
  return child;
}
