// Workers of LiveKit's Agents frameworks, and people who talk with their agents.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";

import { daemon } from "./daemon.mjs";
import { serveInShell } from "./example.mjs";
import { KEY, ROOT, SECRET } from "./node.mjs";
import { PYTHON } from "./puppet.mjs";
import { until } from "./wait.mjs";

/** The folder of the JavaScript applications. Their packages are large, so the default run does not install them. */
export function appsFolder() {
  const folder = join(ROOT, "tests/apps");
  if (!existsSync(join(folder, "node_modules"))) throw new Error(`run npm ci --ignore-scripts in ${folder}`);
  return folder;
}

/** How a worker of each framework is started. Both agents greet, and repeat what is typed. */
export const FRAMEWORKS = {
  Python: { command: ".venv/bin/python agent.py start", folder: () => join(ROOT, "examples/voice-agent") },
  // With `start`, two workers would want the same port.
  JavaScript: { command: "node agent.mjs dev", folder: appsFolder },
};

/** Starts a worker, and waits until it has registered at `node`. Its `close()` kills it with its agents. */
export async function startWorker({ command, folder }, node, agentName, later, { key = KEY, secret = SECRET } = {}) {
  const access = { LIVEKIT_URL: node.ws, LIVEKIT_API_KEY: key, LIVEKIT_API_SECRET: secret };
  const env = { ...process.env, ...access, LIVEKIT_AGENT_NAME: agentName };
  return registered(serveInShell(command, { cwd: folder(), env }), later);
}

/** Waits until a worker that was started by `serveInShell` has registered. */
export async function registered(worker, later) {
  later({
    script: "worker",
    close: worker.close,
    get log() {
      return [worker.printed, worker.output];
    },
  });
  await until("the worker to register", () => {
    if (worker.exitCode !== null) throw Object.assign(new Error(`the worker ended: ${worker.output}`), { fatal: true });
    return worker.printed.includes("registered worker");
  });
  return worker;
}

/** A person with a microphone. */
export function call(node, token, later) {
  const child = daemon([PYTHON, join(ROOT, "tests/python/agent_caller.py"), node.ws, token], { stdio: "pipe" });
  const log = [];
  createInterface({ input: child.stdout }).on("line", (line) => log.push(line));
  const events = (name) => log.map((line) => JSON.parse(line)).filter(({ event }) => event === name);
  const captions = (pattern) => events("caption").filter(({ text }) => pattern.test(text));

  return later({
    log,
    close: child.close,
    do: (line) => child.stdin.write(`${line}\n`),
    reads: (pattern, number = 0, withinMs) =>
      until(`the caption ${pattern}`, () => captions(pattern)[number], withinMs),
    hears: (agent) => until("the agent's voice", () => events("sound").some(({ identity }) => identity === agent)),
    hangUp: () => {
      child.stdin.end();
      return child.ended;
    },
  });
}
