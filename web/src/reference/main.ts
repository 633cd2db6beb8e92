// The API reference at /docs/api, drawn from the node's own OpenAPI document.

import { h, setText, show } from "../core/dom";
import { type ApiDocument, asObject, matches, operationsByTag } from "./openapi";
import { operationDetails, operationSummary } from "./operation";
import { SchemaView, lazyDetails, schemaId } from "./schema";

/** An operation or a schema, with the text that a search looks at. */
interface Entry {
  element: HTMLElement;
  text: string;
}

/** The entries of a tag, or all schemas. */
interface Section {
  element: HTMLElement;
  link: HTMLElement;
  count: HTMLElement;
  entries: Entry[];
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

function makeSection(id: string, title: string, entries: Entry[]): Section {
  const element = h("section", { attrs: { id } }, h("h2", { text: title }), ...entries.map((entry) => entry.element));
  const count = h("span", { class: "note" });
  const link = h("a", { attrs: { href: `#${id}` } }, h("span", { text: title }), count);
  return { element, link, count, entries };
}

function makeSections(api: ApiDocument): Section[] {
  const view = new SchemaView(api.components.schemas);

  const tags = operationsByTag(api).map(([tag, operations]) => {
    const entries = operations.map((operation) => {
      const { method, path, operationId, summary = "", parameters = [] } = operation;
      const text = [method, path, operationId, summary, ...parameters.map(({ name }) => name)].join(" ");
      return makeEntry(operationId, operationSummary(operation), text, () => operationDetails(operation, view, ORIGIN));
    });
    return makeSection(`tag-${tag}`, tag, entries);
  });

  const schemas = Object.entries(api.components.schemas).sort(([a], [b]) => a.localeCompare(b));
  const entries = schemas.map(([name, schema]) => {
    const summary = h("summary", {}, h("code", { class: "path", text: name }));
    const text = [name, ...Object.keys(asObject(schema).properties ?? {})].join(" ");
    return makeEntry(schemaId(name), summary, text, () => view.draw(schema));
  });
  return [...tags, makeSection("schemas", "Schemas", entries)];
}

/** Shows only what the search finds. */
function filter(sections: Section[]): void {
  for (const { element, link, count, entries } of sections) {
    for (const entry of entries) show(entry.element, matches(entry.text, search.value));

    const found = entries.filter((entry) => !entry.element.hidden).length;
    setText(count, `${found}`);
    show(element, found > 0);
    show(link, found > 0);
  }

  show(byId("introduction"), search.value.trim() === "");
  setText(
    statusLine,
    sections.every(({ element }) => element.hidden) ? "No operation or schema has all of these words." : "",
  );
}

/** Opens what a fragment names, even if the search hides it. */
function reveal(sections: Section[], fragment: string): void {
  const target = document.getElementById(fragment.slice(1));
  if (!target) return;

  if (target.closest("[hidden]")) {
    search.value = "";
    filter(sections);
  }
  if (target instanceof HTMLDetailsElement) target.open = true;
  target.scrollIntoView();
}

async function showOperations(): Promise<void> {
  const response = await load("/v1/openapi.json");
  const sections = makeSections(await response.json());
  byId("contents").append(...sections.map(({ link }) => link));
  byId("sections").append(...sections.map(({ element }) => element));

  search.disabled = false;
  search.addEventListener("input", () => {
    filter(sections);
    scrollTo(0, 0);
  });
  addEventListener("hashchange", () => reveal(sections, location.hash));
  // A link to the fragment that the address has already causes no `hashchange`.
  addEventListener("click", ({ target }) => {
    if (target instanceof Element && target.closest("a")?.href === location.href) reveal(sections, location.hash);
  });

  filter(sections);
  reveal(sections, location.hash);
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
