// The API reference at /docs/api, drawn from the node's own OpenAPI document.

import { h, setText, show } from "../core/dom";
import { type ApiDocument, type Operation, type Topic, asObject, matches, sortedOperations } from "./openapi";
import { operationDetails, operationSummary } from "./operation";
import { SchemaView, lazyDetails, schemaId } from "./schema";

/** An operation or a schema, with the text that a search looks at. */
interface Entry {
  element: HTMLElement;
  text: string;
}

/** The operations of a topic, or all schemas. */
interface Section {
  element: HTMLElement;
  link: HTMLElement;
  count: HTMLElement;
  entries: Entry[];
}

/** A part of the manual, or the types at the end. */
interface Part {
  element: HTMLElement;
  links: HTMLElement;
  sections: Section[];
}

/** The node's URL with its path prefix, without a final slash. */
const ORIGIN = new URL("..", location.href).href.slice(0, -1);

const search = byId("search") as HTMLInputElement;
const statusLine = byId("status");

function byId(id: string): HTMLElement {
  const element = document.getElementById(id);
  if (!element) throw new Error(`the page has no #${id}`);
  return element;
}

async function load(path: string): Promise<Response> {
  const response = await fetch(ORIGIN + path);
  if (!response.ok) throw new Error(`${path} answered with status ${response.status}`);
  return response;
}

function makeEntry(id: string, summary: HTMLElement, text: string, draw: () => HTMLElement): Entry {
  const link = h("a", { class: "permalink", text: `#${id}`, attrs: { href: `#${id}`, title: "Link to this entry" } });
  const element = lazyDetails(summary, () => h("div", { class: "body" }, link, draw()));
  element.id = id;
  element.className = "entry";
  return { element, text };
}

function makeSection(id: string, title: string, entries: Entry[], page?: string): Section {
  const manual = page ? h("a", { text: `${title} in the manual`, attrs: { href: page } }) : undefined;
  const heading = h("header", {}, h("h3", { text: title }), manual);
  const element = h("section", { attrs: { id } }, heading, ...entries.map((entry) => entry.element));
  const count = h("span", { class: "note" });
  const link = h("a", { attrs: { href: `#${id}` } }, h("span", { text: title }), count);
  return { element, link, count, entries };
}

function makePart(name: string, sections: Section[]): Part {
  const element = h("div", {}, h("h2", { text: name }), ...sections.map((section) => section.element));
  const links = h("div", {}, h("strong", { text: name }), ...sections.map(({ link }) => link));
  return { element, links, sections };
}

function topicSection({ name, page }: Topic, operations: Operation[], view: SchemaView): Section {
  const ofTopic = operations.filter((operation) => operation["x-topic"] === name);
  const entries = ofTopic.map((operation) => {
    const { method, path, operationId, summary = "", description = "", parameters = [] } = operation;
    const words = [name, method, path, operationId, summary, description, ...parameters.map(({ name }) => name)];
    const draw = () => operationDetails(operation, view, ORIGIN);
    return makeEntry(operationId, operationSummary(operation), words.join(" "), draw);
  });
  return makeSection(`topic-${name.toLowerCase().replace(/\W+/g, "-")}`, name, entries, page);
}

function schemaSection(api: ApiDocument, view: SchemaView): Section {
  const schemas = Object.entries(api.components.schemas).sort(([a], [b]) => a.localeCompare(b));
  const entries = schemas.map(([name, schema]) => {
    const summary = h("summary", {}, h("code", { class: "path", text: name }));
    const text = [name, ...Object.keys(asObject(schema).properties ?? {})].join(" ");
    return makeEntry(schemaId(name), summary, text, () => view.draw(schema));
  });
  return makeSection("schemas", "Schemas", entries);
}

function makeParts(api: ApiDocument): Part[] {
  const view = new SchemaView(api.components.schemas);
  const operations = sortedOperations(api);
  const parts = api["x-parts"].map(({ name, topics }) => {
    const sections = topics.map((topic) => topicSection(topic, operations, view));
    return makePart(name, sections);
  });
  return [...parts, makePart("Types", [schemaSection(api, view)])];
}

/** Shows only what the search finds. */
function filter(parts: Part[]): void {
  for (const { element, links, sections } of parts) {
    sections.forEach(filterSection);
    const hasEntries = sections.some((section) => !section.element.hidden);
    show(element, hasEntries);
    show(links, hasEntries);
  }

  for (const id of ["introduction", "proto", "proto-link"]) show(byId(id), search.value.trim() === "");
  setText(
    statusLine,
    parts.every(({ element }) => element.hidden) ? "No operation or schema has all of these words." : "",
  );
}

function filterSection({ element, link, count, entries }: Section): void {
  for (const entry of entries) show(entry.element, matches(entry.text, search.value));

  const found = entries.filter((entry) => !entry.element.hidden).length;
  setText(count, `${found}`);
  show(element, found > 0);
  show(link, found > 0);
}

/** Opens what a fragment names, even if the search hides it. */
function reveal(parts: Part[], fragment: string): void {
  const target = document.getElementById(fragment.slice(1));
  if (!target) return;

  if (target.closest("[hidden]")) {
    search.value = "";
    filter(parts);
  }
  if (target instanceof HTMLDetailsElement) target.open = true;
  target.scrollIntoView();
}

async function showOperations(): Promise<void> {
  const response = await load("/v1/openapi.json");
  const parts = makeParts(await response.json());
  byId("contents").prepend(...parts.map(({ links }) => links));
  byId("sections").append(...parts.map(({ element }) => element));

  search.disabled = false;
  search.addEventListener("input", () => {
    filter(parts);
    scrollTo(0, 0);
  });
  addEventListener("hashchange", () => reveal(parts, location.hash));
  // A link to the fragment that the address has already causes no `hashchange`.
  addEventListener("click", ({ target }) => {
    if (target instanceof Element && target.closest("a")?.href === location.href) reveal(parts, location.hash);
  });

  filter(parts);
  reveal(parts, location.hash);
}

async function showProtoFiles(): Promise<void> {
  const response = await load("/docs/proto/");
  const paths = (await response.text()).trim().split("\n");
  const links = paths.map((path) =>
    h("a", { text: path.slice(path.lastIndexOf("/") + 1), attrs: { href: `proto/${path}` } }),
  );
  byId("proto-files").append(...links.map((link) => h("li", {}, link)));
}

Promise.all([showOperations(), showProtoFiles()]).catch((error: Error) => {
  setText(statusLine, `The reference could not be loaded: ${error.message}.`);
});
