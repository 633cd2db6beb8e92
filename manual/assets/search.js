// The search of the manual. It scans the whole text, which is a megabyte. An index of words would need a tokenizer,
// and that would cut apart what people paste: keys, flags, metrics and routes.

/**
 * @typedef {{ anchor: string, heading: string, text: string }} Section
 * @typedef {{ address: string, part: string, title: string, sections: Section[] }} Page
 * @typedef {{ href: string, place: string, title: string, heading: string, text: string, weight: number }} Entry
 * @typedef {{ method: string, path: string, operationId: string, summary?: string }} Operation
 * @typedef {{ entry: Entry, score: number, pattern: RegExp }} Hit
 */

/** Whoever searches rarely wants the history, or the reasons of the developers. */
const SECONDARY_PAGES = /^(changelog|architecture|contributing|decisions\/|tests\/)/;
const PATH = /\/[\w{}.*:-]+(?:\/[\w{}.*:-]+)*/g;
/** A segment of a route that stands for any value, such as `{room}` or `ID`. */
const PLACEHOLDER = /^(\{.*\}|:\w+|[A-Z_]+)$/;
/** What stands before a path: a scheme with its host, or a variable of the shell. */
const ORIGIN = /^(\w+:\/\/[^/]+|\$\w+)/;
/** The start of a line of TOML, YAML or the environment, with its key. */
const SETTING = /^[\s-]*([\w.]+)(?:\s*=|:\s)/;
/** A word that is a file's path or a URL. */
const LOCATION = /(?<![^\s"'`])(?:\w+:\/|[.~]*)\/\S*/g;
const OPERATION_ID = /^[a-z]+[A-Z]\w*$/;
/** Words of a question that the answer need not have. */
const STOP_WORDS = new Set("a an and are can do does for how i in is it my of on the to what why with".split(" "));
const WORDS_MAX = 24;

/**
 * The sections of all pages, with their addresses from the book's root.
 * @param {Page[]} pages
 * @returns {Entry[]}
 */
export function entriesOf(pages) {
  return pages.flatMap(({ address, part, title, sections }) => {
    const weight = SECONDARY_PAGES.test(address) ? 0.4 : 1;
    return sections.map(({ anchor, heading, text }, position) => {
      const href = position === 0 ? address : `${address}#${anchor}`;
      const place = position === 0 ? part : `${part} › ${title}`;
      return { href, place, title, heading, text, weight };
    });
  });
}

/**
 * The route in a query such as `POST https://example.org/v1/rooms/standup/egress?x=1`. A path among other words
 * may be a file or a value instead.
 * @param {string} query
 * @returns {{ method?: string, path: string } | undefined}
 */
export function routeOf(query) {
  const words = query.split(/[\s"'`]+/).map((word) => word.replace(ORIGIN, "").replace(/^v1\//, "/v1/"));
  const found = words.find((word) => /^\/\w/.test(word))?.split(/[?#]/)[0];
  if (!found) return undefined;

  // A path prefix may stand before the node's own paths.
  const own = found.match(/(?:^|\/)((?:im\/v1|rtc\/v1|v1|twirp)\/.*)/)?.[1];
  const method = query.match(/\b(GET|HEAD|POST|PUT|PATCH|DELETE)\b/)?.[1];
  const isRequest = method || words.includes("curl") || words.find(Boolean).startsWith(found);
  if (!isRequest && (!own || SETTING.test(query))) return undefined;
  return { method, path: `/${(own ?? found.slice(1)).replace(/\/$/, "")}` };
}

/**
 * Whether a query may find operations of the API reference.
 * @param {string} query
 */
export function needsOperations(query) {
  return OPERATION_ID.test(query) || routeOf(query) !== undefined;
}

/**
 * What a query finds, the best first.
 * @param {string} query
 * @param {Entry[]} entries
 * @param {Operation[]} operations Those of the API reference, which only routes and their ids find.
 * @returns {Hit[]}
 */
export function search(query, entries, operations) {
  const route = routeOf(query);
  let hits = [];
  for (const path of route ? withoutPrefixes(route.path) : []) {
    if (hits.length === 0) hits = searchRoute({ ...route, path }, entries, operations);
  }
  for (const reading of readingsOf(query, route?.path)) {
    if (hits.length === 0) hits = searchWords(wordsOf(reading), entries);
  }

  const named = operations.filter(({ operationId }) => OPERATION_ID.test(query) && operationId === query);
  return [...named.map((operation) => hitOf(operation, 200)), ...hits].sort((a, b) => b.score - a.score);
}

/**
 * A path, and what remains of it behind each prefix that it may have.
 * @param {string} path
 */
function withoutPrefixes(path) {
  const segments = path.split("/").slice(1, WORDS_MAX);
  return segments.map((_, at) => `/${segments.slice(at).join("/")}`);
}

/**
 * The texts to look for, each if those before it find nothing.
 * @param {string} query
 * @param {string} [path] Its route.
 */
function readingsOf(query, path) {
  const withoutLocations = query.replace(LOCATION, " ");
  // The manual names the methods of the server API without their paths.
  if (path) return [path, path.split("/").at(-1), withoutLocations];

  // A plain word before a colon may also begin a message, as in `error: the room is full`.
  const key = query.match(SETTING)?.[1] ?? "";
  return /[_.]/.test(key) ? [key, withoutLocations] : [withoutLocations, key, query];
}

/**
 * The words of a query, without the quotes, values and labels that come along with a pasted name.
 * @param {string} query
 */
function wordsOf(query) {
  const names = query
    .replace(/\bSTOA_\w+__\w+/g, (variable) => variable.slice("STOA_".length).replaceAll("__", "."))
    .replace(/(?<=\w)\{.*?\}/g, "")
    .replace(/\s*=.*/, "");
  const words = names.toLowerCase().match(/[\p{L}\p{N}_./{}-]+/gu) ?? [];
  const trimmed = words.map((word) => word.replace(/^[.{}]+|[.{}]+$/g, ""));
  return trimmed.filter(Boolean).slice(0, WORDS_MAX);
}

/**
 * The entries that have all words, and the definitions of any one: a pasted error has more words than its row.
 * @param {string[]} words
 * @param {Entry[]} entries
 */
function searchWords(words, entries) {
  if (words.length === 0) return [];
  const telling = words.filter((word) => !STOP_WORDS.has(word));
  const terms = [...new Set(telling.length > 0 ? telling : words)];
  const patterns = terms.map(patternOf);
  const phrase = new RegExp(words.map(escaped).join("\\W+"), "i");
  const pattern = new RegExp(patterns.map(({ source }) => source).join("|"), "gi");
  const names = terms.flatMap(namesOf);

  return entries.flatMap((entry) => {
    const scores = patterns.map((term) => scoreOf(entry, term));
    const isDefinition = defines(entry, names, terms.length === 1);
    if (scores.includes(0) && !isDefinition) return [];

    let score = scores.reduce((sum, one) => sum + one);
    if (isDefinition) score += 100;
    if (entry.heading.toLowerCase() === terms.join(" ")) score += 10;
    // A long phrase is probably a message that was pasted.
    if (phrase.test(`${entry.heading} ${entry.text}`)) score += 8 * (words.length - 1);
    return [{ entry, score: score * entry.weight, pattern }];
  });
}

/**
 * What a term may be called in the reference: a variable is listed as its key, and a histogram's series as the whole.
 * @param {string} term
 */
function namesOf(term) {
  return [term, term.replace(/^stoa_/, ""), term.replace(/_(bucket|sum|count)$/, "")];
}

/**
 * Whether an entry is the row or item of the reference for one of these names.
 * @param {Entry} entry
 * @param {string[]} names
 * @param {boolean} isOnlyTerm
 */
function defines({ href, heading, text }, names, isOnlyTerm) {
  if (!href.startsWith("reference/") || !href.endsWith(`#${heading}`)) return false;
  const errorCode = text.match(/^\d+/)?.[0];
  if (names.includes(errorCode) && (isOnlyTerm || names.includes("error") || names.includes("code"))) return true;

  // Among other words, a key such as `data` is just a word.
  const isPlainWord = /^[a-z]+$/.test(heading);
  return names.includes(heading.toLowerCase()) && (isOnlyTerm || !isPlainWord);
}

/**
 * Matches the words that begin with a term, and its singular as a whole word: "redis" must not find "redirect".
 * @param {string} term
 */
function patternOf(term) {
  const isPlural = /^[a-z]{3,}[^s]s$/.test(term);
  const word = isPlural ? `${term.slice(0, -1)}(?:s|(?![a-z]))` : escaped(term);
  const boundary = /^\w/.test(term) ? "(?<![a-z0-9])" : "";
  return new RegExp(boundary + word, "gi");
}

/**
 * @param {Entry} entry
 * @param {RegExp} term
 */
function scoreOf({ title, heading, text }, term) {
  const count = (words) => words.match(term)?.length ?? 0;
  return (count(heading) > 0 ? 8 : 0) + (count(title) > 0 ? 5 : 0) + 2 * Math.log2(1 + count(text));
}

/**
 * The operations of a route, and then the sections that name it with any values.
 * @param {{ method?: string, path: string }} route
 * @param {Entry[]} entries
 * @param {Operation[]} operations
 * @returns {Hit[]}
 */
function searchRoute({ method, path }, entries, operations) {
  const fitting = operations.filter((operation) => isSameRoute(operation.path, path));
  // Like the router, prefer `/v1/recordings/running` to `/v1/recordings/{id}`.
  const exact = fitting.filter((operation) => operation.path === path);
  const matching = exact.length > 0 ? exact : fitting;
  const template = matching[0]?.path ?? path;

  const hits = matching.map((operation) => hitOf(operation, operation.method === method ? 200 : 100));

  for (const entry of entries) {
    const paths = (entry.text.match(PATH) ?? []).map((named) => named.replace(/[.:]$/, ""));
    const named = paths.filter((one) => isSameRoute(one, template));
    if (named.length === 0) continue;
    const pattern = new RegExp(named.map(escaped).join("|"), "g");
    hits.push({ entry, score: named.length * entry.weight, pattern });
  }
  return hits;
}

/**
 * @param {Operation} operation
 * @param {number} score
 * @returns {Hit}
 */
function hitOf({ method, path, operationId, summary = "" }, score) {
  const heading = `${method} ${path}`;
  const entry = { href: `api#${operationId}`, place: "REST API", title: "", heading, text: summary, weight: 1 };
  return { entry, score, pattern: /\/\S+/g };
}

/**
 * @param {string} one
 * @param {string} other
 */
function isSameRoute(one, other) {
  const ones = one.split("/");
  const others = other.split("/");
  if (ones.length !== others.length || ones[1] !== others[1]) return false;
  return ones.every(
    (segment, at) => segment === others[at] || PLACEHOLDER.test(segment) || PLACEHOLDER.test(others[at]),
  );
}

/** @param {string} text */
function escaped(text) {
  return text.replace(/[.*+?^${}()|[\]\\]/g, "\\$&");
}
