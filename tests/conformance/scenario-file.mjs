// Reads scenarios, and refuses any key or step that the runner does not know.

import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";

import { load } from "js-yaml";

import { checkNames, STEPS } from "./steps.mjs";

const FOLDER = fileURLToPath(new URL("scenarios", import.meta.url));

/**
 * @typedef {{name: string, fields: object, times: number, as?: string, fails?: boolean}} Step
 * @typedef {{name: string, title: string, quick: boolean, nodes: number, passwords: boolean, steps: Step[], finalSteps:
 * Step[]}} Scenario
 */

/** @returns {Step} */
function parseStep(written) {
  const { times = 1, as, fails, ...rest } = typeof written === "string" ? { [written]: {} } : written;
  const names = Object.keys(rest);
  if (names.length !== 1) throw new Error(`a step has one name, but this has: ${names.join(", ")}`);

  const [name] = names;
  if (!STEPS.has(name)) throw new Error(`there is no step "${name}"`);

  STEPS.get(name).check(rest[name]);
  return { name, fields: rest[name], times, as, fails };
}

function withContext(context, parse) {
  try {
    return parse();
  } catch (error) {
    throw new Error(`${context}: ${error.message}`, { cause: error });
  }
}

/** @returns {Scenario} */
export function parseScenario(name, source) {
  return withContext(name, () => {
    const written = load(source);
    checkNames(written, "title quick? nodes? passwords? steps finally?");

    const parseSteps = (key) =>
      (written[key] ?? []).map((step, index) => withContext(`${key}[${index}]`, () => parseStep(step)));
    const { title, quick = false, nodes = 1, passwords = false } = written;
    return { name, title, quick, nodes, passwords, steps: parseSteps("steps"), finalSteps: parseSteps("finally") };
  });
}

export const scenarioNames = () => readdirSync(FOLDER).map((file) => basename(file, ".yaml"));

export function loadScenario(name) {
  if (!scenarioNames().includes(name))
    throw new Error(`there is no scenario "${name}", only: ${scenarioNames().join(", ")}`);
  return parseScenario(name, readFileSync(join(FOLDER, `${name}.yaml`), "utf8"));
}
