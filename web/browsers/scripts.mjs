// Finds what scripts use and one of the oldest browsers lacks. Syntax is esbuild's business.

// This is version 6. The compiler is `@typescript/native`, version 7, whose API is another one.
import ts from "typescript";
import { browsersWithout, features } from "./support.mjs";

/** The browsers that lack each global and member, by names such as `Highlight` and `URL.canParse`. */
const MISSING = new Map();
for (const [owner, feature] of Object.entries({ ...features().api, ...features().javascript.builtins })) {
  const members = Object.entries(feature).map(([key, member]) => [`${owner}.${key.replace(/_static$/, "")}`, member]);
  for (const [name, entry] of [[owner, feature], ...members]) {
    const browsers = browsersWithout(entry);
    if (browsers) MISSING.set(name, browsers);
  }
}
// MDN has an entry for the static method too, which would be taken for the one that reads a body.
MISSING.delete("Response.json");

/** Types are slow to work out, so only these words are looked up. */
const SUSPECTS = new Set([...MISSING.keys()].map((name) => name.split(".").at(-1)));

/**
 * Our own sources, whose types say what a member belongs to.
 * @param {string[]} paths
 * @param {string} folder Where `tsconfig.json` is.
 * @returns {Map<string, import("./check.mjs").Gap[]>} By path.
 */
export function gapsInSources(paths, folder) {
  const { config } = ts.readConfigFile(`${folder}/tsconfig.json`, ts.sys.readFile);
  const { options } = ts.parseJsonConfigFileContent(config, ts.sys, folder);
  const program = ts.createProgram(paths, { ...options, types: [] });
  return new Map(paths.map((path) => [path, gapsOf(namesIn(program.getSourceFile(path), program))]));
}

/**
 * A library has no types to go by. This finds the language's own static functions and those of `URL` and
 * `AbortSignal`, and methods whose names are unmistakable. Libraries test for the browser's other interfaces.
 * @param {string} code
 * @returns {import("./check.mjs").Gap[]}
 */
export function gapsInLibrary(code) {
  const { builtins } = features().javascript;
  const isWatched = (owner) => owner in builtins || owner === "URL" || owner === "AbortSignal";
  const statics = (code.match(/\b[A-Z]\w+\.\w+(?=\()/g) ?? []).filter((name) => isWatched(name.split(".")[0]));

  const methods = [...new Set(code.match(/(?<=\.)[a-z]+[A-Z]\w+(?=\()/g))].filter((method) => SUSPECTS.has(method));
  const unmistakable = methods.flatMap((method) => {
    const owners = Object.keys(builtins).filter((owner) => method in builtins[owner]);
    const names = owners.map((owner) => `${owner}.${method}`);
    return names.every((name) => MISSING.has(name)) ? names.slice(0, 1) : [];
  });
  return gapsOf([...statics, ...unmistakable]);
}

function gapsOf(names) {
  return [...new Set(names)].filter((name) => MISSING.has(name)).map((name) => ({ name, browsers: MISSING.get(name) }));
}

function namesIn(file, program) {
  const names = [];
  const visit = (node) => {
    if (ts.isPartOfTypeNode(node)) return;
    if (ts.isIdentifier(node) && SUSPECTS.has(node.text)) names.push(...namesOf(node, program));
    ts.forEachChild(node, visit);
  };
  visit(file);
  return names;
}

/** What MDN may call an identifier; nothing if it is not the browser's. */
function namesOf(identifier, program) {
  const { parent, text } = identifier;
  if (ts.isJsxAttribute(parent)) return [`HTMLElement.${text}`];

  const checker = program.getTypeChecker();
  const declarations = checker.getSymbolAtLocation(identifier)?.declarations ?? [];
  if (!declarations.some((one) => program.isSourceFileDefaultLibrary(one.getSourceFile()))) return [];
  if (!ts.isPropertyAccessExpression(parent) || parent.name !== identifier) return [text, `Window.${text}`];

  const type = checker.getTypeAtLocation(parent.expression).getNonNullableType();
  return [parent.expression.getText(), ...ancestryOf(type)].map((owner) => `${owner}.${text}`);
}

/** The names of a type and of all that it extends. */
function ancestryOf(type) {
  const parents = type.isUnionOrIntersection() ? type.types : (type.getBaseTypes() ?? []);
  return [type.symbol?.name, ...parents.flatMap(ancestryOf)];
}
