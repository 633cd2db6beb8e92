// Builds of the node and other servers, in turns, as one table. docs/reference/operating.md explains the options.
// `cargo xtask bench compare` builds two commits for it, `bench figures` writes the manual's figures from its results,
// and `cargo xtask release` trains the compiler with its loads.

import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { parseArgs } from "node:util";

import { ROOT } from "../harness/node.mjs";
import { NODES_EACH } from "../harness/ports.mjs";
import { watchNeighbours } from "./compare/neighbours.mjs";
import { PARTS } from "./compare/parts.mjs";
import { table } from "./compare/table.mjs";

/**
 * @typedef {"LiveKit" | "NATS" | "nginx" | "floor"} Peer Another server.
 * @typedef {{name: string, program: string, peer?: Peer}} Side
 * @typedef {object} Setup
 * @property {string} folder An empty folder on the disk that is measured.
 * @property {string} lastingFolder One beside it, which a side keeps through all its runs.
 * @property {string} loadgen
 * @property {number} history
 * @property {number} viewers
 * @property {number} players
 * @property {number[]} writers
 * @property {number} [seconds] Replaces each part's own duration.
 * @typedef {Record<string, number>} Figures
 * @typedef {object} Measurement
 * @property {Figures} figures
 * @property {string} [overload] Why the figures do not count, although the work was done.
 * @property {string} [caveat] What a reader of the figures should know.
 * @typedef {object} Part
 * @property {(setup: Setup) => Record<string, string>} rows The titles of its figures, by their names.
 * @property {(side: Side, setup: Setup) => Promise<Measurement>} measure Throws if the run failed.
 * @property {number} [serversEach] The most servers that a run on one side starts on the harness's ports.
 * @property {boolean} [needsLoadgen]
 * @property {Peer[]} [peers] The other servers that can do the same work.
 */

const USUAL_PARTS = "camera,calls,joins,chat,acks,disk,start,idle";
const USAGE = `options: --programs [EARLIER,..]CURRENT [--only ${Object.keys(PARTS)}]
         [--runs N] [--history N] [--seconds N] [--viewers N] [--players N] [--writers N,N] [--data FOLDER]
         [--loadgen PROGRAM] [--livekit-server PROGRAM] [--nats-server PROGRAM] [--nginx] [--floor]
         [--keep-overloaded] [--json FILE] [--check]`;

/** @type {(reason: string) => never} */
function refuse(reason) {
  console.error(`${reason}\n${USAGE}`);
  process.exit(2);
}

function readOptions() {
  const options = {
    programs: { type: "string" },
    only: { type: "string", default: USUAL_PARTS },
    runs: { type: "string", default: "3" },
    history: { type: "string", default: "500000" },
    seconds: { type: "string" },
    viewers: { type: "string", default: "100" },
    players: { type: "string", default: "1000" },
    writers: { type: "string", default: "1,64,1024" },
    data: { type: "string", default: join(ROOT, "target/bench-compare") },
    loadgen: { type: "string" },
    "livekit-server": { type: "string" },
    "nats-server": { type: "string" },
    nginx: { type: "boolean" },
    floor: { type: "boolean" },
    "keep-overloaded": { type: "boolean" },
    json: { type: "string" },
    // Ends after the options have been checked, and before any program is looked for.
    check: { type: "boolean" },
  };
  try {
    return parseArgs({ options }).values;
  } catch (error) {
    return refuse(error.message);
  }
}

const options = readOptions();

/** @type {(name: string, text: string) => number} */
const positive = (name, text) =>
  /^[1-9]\d*$/.test(text) ? Number(text) : refuse(`--${name} is a positive whole number, not ${text}`);

const numbers = { writers: options.writers.split(",").map((text) => positive("writers", text)) };
for (const name of ["runs", "history", "seconds", "viewers", "players"].filter((name) => name in options)) {
  numbers[name] = positive(name, options[name]);
}

const chosen = [...new Set(options.only.split(","))];
const unknown = chosen.find((name) => !Object.hasOwn(PARTS, name));
if (unknown !== undefined) refuse(`--only knows no part "${unknown}"`);

const programs = options.programs?.split(",").map((path) => resolve(path)) ?? [];
// Without programs, the options are checked for the two that will be built.
const sideCount = (/** @type {Part} */ part) => (programs.length || 2) + (part.peers?.length ?? 0);
const servers = chosen.reduce((sum, name) => sum + (PARTS[name].serversEach ?? 0) * sideCount(PARTS[name]), 0);
if (numbers.runs * servers > NODES_EACH) {
  refuse(`--runs is at most ${Math.floor(NODES_EACH / servers)} with these parts, for lack of ports`);
}
if (options.check) process.exit(0);

if (programs.length === 0) refuse("--programs takes paths with commas between them");

// One generator loads all sides.
const loadgen = resolve(options.loadgen ?? join(dirname(programs.at(-1)), "stoa-loadgen"));
if (chosen.some((name) => PARTS[name].needsLoadgen) && !existsSync(loadgen)) {
  refuse(`${loadgen} does not exist: name the load generator with --loadgen`);
}

const current = programs.length - 1;
/** @type {(program: string, index: number) => string} */
function buildName(program, index) {
  if (index === current) return "current";
  return programs.length === 2 ? "earlier" : `${index + 1}-${basename(dirname(program))}`;
}

/** The generator is the floor, and starts nginx itself. */
const peers = {
  LiveKit: options["livekit-server"],
  NATS: options["nats-server"],
  nginx: options.nginx && loadgen,
  floor: options.floor && loadgen,
};
/** @type {Side[]} */
const sides = programs.map((program, index) => ({ name: buildName(program, index), program }));
for (const [peer, program] of Object.entries(peers)) {
  const takesPart = chosen.some((name) => PARTS[name].peers?.includes(peer));
  if (program && takesPart) sides.push({ name: peer, program: resolve(program), peer });
}
for (const { program } of sides) {
  if (!existsSync(program)) refuse(`${program} does not exist`);
}

mkdirSync(options.data, { recursive: true });
const scratch = mkdtempSync(join(resolve(options.data), "run-"));
process.on("exit", () => rmSync(scratch, { recursive: true, force: true, maxRetries: 5 }));
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));

const setup = { ...numbers, loadgen };
/** @type {import("./compare/table.mjs").Row[]} */
const rows = [];
/** @type {string[]} */
const notes = [];

/**
 * One run of a part on one side. It has no result if it failed.
 * @type {(part: Part, side: Side, label: string) => Promise<Figures | undefined>}
 */
async function measureOnce(part, side, label) {
  const folder = mkdtempSync(join(scratch, `${side.name}-`));
  const lastingFolder = join(scratch, side.name);
  mkdirSync(lastingFolder, { recursive: true });
  try {
    const disturbance = watchNeighbours();
    const { figures, overload, caveat } = await part.measure(side, { ...setup, folder, lastingFolder });
    if (!Object.values(figures).every(Number.isFinite)) {
      throw new Error(`a counter could not be read: ${JSON.stringify(figures)}`);
    }

    const listed = Object.entries(figures)
      .map(([name, figure]) => `${name} ${figure.toFixed(2)}`)
      .join(", ");
    const fault = overload || (await disturbance());
    if (fault && !options["keep-overloaded"]) throw new Error(`${fault} (${listed})`);

    console.error(`${label}: ${listed}`);
    if (fault) notes.push(`${label} was OVERLOADED: ${fault}`);
    if (caveat) notes.push(`${label}: ${caveat}`);
    return figures;
  } catch (error) {
    console.error(`${label} failed: ${error.message}`);
    notes.push(`${label} FAILED and is left out: ${error.message.split("\n")[0]}`);
    return undefined;
  } finally {
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  }
}

for (const name of chosen) {
  const part = PARTS[name];
  const takingPart = sides.filter((side) => !side.peer || part.peers?.includes(side.peer));
  const runs = new Map(takingPart.map((side) => [side, []]));

  for (let run = 1; run <= numbers.runs; run += 1) {
    // A machine's speed drifts, so no side is always first.
    for (const side of run % 2 === 1 ? takingPart : takingPart.toReversed()) {
      const label = `${name}, ${side.name}, run ${run}`;
      // A moment's disturbance should not cost all runs of a part.
      const figures = (await measureOnce(part, side, label)) ?? (await measureOnce(part, side, `${label} again`));
      if (!figures) process.exitCode = 1;
      runs.get(side).push(figures ?? {});
    }
  }

  for (const [figure, title] of Object.entries(part.rows(setup))) {
    const runsOf = (/** @type {Side} */ side) => runs.get(side)?.map((figures) => figures[figure]);
    rows.push({ id: `${name}.${figure}`, title, runs: sides.map(runsOf) });
  }
}

const names = sides.map(({ name }) => name);
console.log(`\n${sides.map(({ name, program }) => `${name}: ${program}`).join("\n")}\n`);
console.log(table(names, current, rows));
if (notes.length > 0) console.log(`\n${notes.map((note) => `- ${note}`).join("\n")}`);
if (options.json) writeFileSync(options.json, JSON.stringify({ sides, rows, notes }));
// Sockets of a failed run may still be open.
process.exit();
