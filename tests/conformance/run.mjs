// Plays scenarios with one client. README.md has examples.

import { parseArgs } from "node:util";

import { loadScenario, scenarioNames } from "./scenario-file.mjs";
import { loadClient, play, startServer } from "./suite.mjs";

const USAGE =
  "usage: node conformance/run.mjs CLIENT [SCENARIO...] [--quick] [--except A,B] [--jobs 3] [--within SECONDS]";

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    quick: { type: "boolean" },
    except: { type: "string" },
    jobs: { type: "string", default: "3" },
    within: { type: "string", default: "120" },
  },
});
const [clientName, ...names] = positionals;
if (!clientName || !(flags.jobs >= 1 && flags.within > 0)) {
  console.error(USAGE);
  process.exit(2);
}

const excepted = (flags.except?.split(",") ?? []).map((name) => loadScenario(name).name);
const waiting = (names.length > 0 ? names : scenarioNames())
  .map(loadScenario)
  .filter(({ name, quick }) => (quick || !flags.quick) && !excepted.includes(name));
const client = await loadClient(clientName);
const server = await startServer();
const failed = [];

async function work() {
  while (waiting.length > 0) {
    const scenario = waiting.shift();
    const startedAt = performance.now();
    const error = await play(client, scenario, server.node, flags.within * 1000).catch((failure) => failure);
    const seconds = ((performance.now() - startedAt) / 1000).toFixed(1);

    console.log(
      error
        ? `FAILED ${scenario.name} (${seconds} s)\n${error.message.replaceAll(/^/gm, "    ")}`
        : `ok ${scenario.name} (${seconds} s)`,
    );
    if (error) failed.push(scenario.name);
  }
}

const count = waiting.length;
await Promise.all(Array.from({ length: Number(flags.jobs) }, work));
await server.stop();

console.log(`${count - failed.length} of ${count} passed${failed.length > 0 ? `; failed: ${failed.join(" ")}` : ""}`);
process.exit(failed.length > 0 ? 1 : 0);
