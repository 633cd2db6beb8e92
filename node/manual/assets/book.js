// The search box of every page. The pages and their contents need no script. `search.js` is the bundle of
// `web/src/manual`.

import { entriesOf, needsOperations, search } from "./search.js";

const RESULTS_MAX = 30;
const EXCERPT_LENGTH = 180;
/** How many characters of an excerpt stand before the first match. */
const EXCERPT_LEAD = 50;

const form = document.getElementById("book-search");
const query = document.getElementById("book-query");
const found = document.getElementById("book-found");
const statusLine = document.getElementById("book-status");
const results = document.getElementById("book-results");

/** What has been fetched, by its address. */
const documents = new Map();
/** Settles when the results belong to what is typed. */
let searching = Promise.resolve();

/** @param {string} address From the book's root. */
function urlOf(address) {
  return new URL(address, import.meta.url).href;
}

/**
 * Fetches JSON once, or again after a failure.
 * @template T
 * @param {string} address
 * @param {(json: unknown) => T} convert
 * @returns {Promise<T>}
 */
function load(address, convert) {
  if (!documents.has(address)) {
    const loading = fetch(urlOf(address)).then(async (response) => {
      if (!response.ok) throw new Error(`status ${response.status}`);
      return convert(await response.json());
    });
    loading.catch(() => documents.delete(address));
    documents.set(address, loading);
  }
  return documents.get(address);
}

/** The operations of an OpenAPI document, as the search takes them. */
function operationsOf({ paths }) {
  return Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({ ...operation, method: method.toUpperCase(), path })),
  );
}

/**
 * @param {string} name
 * @param {...(Node | string)} children
 */
function element(name, ...children) {
  const made = document.createElement(name);
  made.append(...children);
  return made;
}

/**
 * The text around the first match, with all matches marked.
 * @param {string} text
 * @param {RegExp} pattern
 */
function excerpt(text, pattern) {
  const lead = text.search(pattern) - EXCERPT_LEAD;
  const start = lead > 0 ? text.lastIndexOf(" ", lead) + 1 : 0;
  const end = start + EXCERPT_LENGTH;
  const shown = `${start > 0 ? "…" : ""}${text.slice(start, end)}${end < text.length ? "…" : ""}`;

  // Every second piece is a match.
  const pieces = shown.split(new RegExp(`(${pattern.source})`, pattern.flags));
  return element("span", ...pieces.map((piece, at) => (at % 2 === 1 ? element("mark", piece) : piece)));
}

/** A hit of the search as an item of the list. */
function resultOf({ entry, pattern }) {
  const heading = element("strong", entry.heading);
  const link = element("a", element("small", entry.place), heading, excerpt(entry.text, pattern));
  link.href = urlOf(entry.href);
  return element("li", link);
}

async function showResults() {
  const typed = query.value.trim();
  found.hidden = typed === "";
  if (found.hidden) return;

  try {
    const entries = await load("search.json", entriesOf);
    // A proxy may let only the manual through.
    const operations = needsOperations(typed) ? await load("../v1/openapi.json", operationsOf).catch(() => []) : [];
    if (typed !== query.value.trim()) return;

    const hits = search(typed, entries, operations);
    results.replaceChildren(...hits.slice(0, RESULTS_MAX).map(resultOf));
    const count = hits.length > RESULTS_MAX ? `The best ${RESULTS_MAX}` : hits.length;
    statusLine.textContent = hits.length === 0 ? "Nothing found." : `${count} result${hits.length > 1 ? "s" : ""}.`;
  } catch (error) {
    results.replaceChildren();
    statusLine.textContent = `The search could not be loaded: ${error.message}.`;
  }
}

function startSearch() {
  searching = showResults();
}

/** @param {KeyboardEvent} event */
function moveInResults(event) {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (event.key === "Escape") {
    query.focus();
    found.hidden = true;
  } else if (step && !found.hidden) {
    const stops = [query, ...results.querySelectorAll("a")];
    stops[stops.indexOf(document.activeElement) + step]?.focus();
    event.preventDefault();
  }
}

form.hidden = false;
query.addEventListener("input", startSearch);
query.addEventListener("focus", startSearch);
form.addEventListener("keydown", moveInResults);
form.addEventListener("submit", async (event) => {
  event.preventDefault();
  await searching;
  if (!found.hidden) results.querySelector("a")?.click();
});
addEventListener("click", ({ target }) => {
  // A result may be on this very page, which is then not loaded again.
  if (!form.contains(target) || results.contains(target)) found.hidden = true;
});
addEventListener("focusin", ({ target }) => {
  if (!form.contains(target)) found.hidden = true;
});
addEventListener("keydown", (event) => {
  if (event.key !== "/" || event.target === query || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  query.focus();
  query.select();
});

const contents = document.getElementById("book-contents");
const current = contents.querySelector("[aria-current]");
if (current) contents.scrollTop = current.offsetTop - contents.clientHeight / 2;
