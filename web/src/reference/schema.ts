// Draws schemas. They can refer to themselves, so what is nested is drawn when it is opened.

import { h } from "../core/dom";
import { type Schema, type SchemaObject, alternatives, asObject, describe, referencedName, typeOf } from "./openapi";

/** A row of a table: a property, a parameter or a header. */
export interface Field {
  name: string;
  schema: Schema | undefined;
  isRequired?: boolean;
  description?: string;
}

export const schemaId = (name: string): string => `schema-${name}`;

/** Text in which backticks mark code. */
export function prose(text: string | undefined): HTMLElement | undefined {
  if (!text) return undefined;
  const parts = text.split("`").map((part, index) => (index % 2 === 1 ? h("code", { text: part }) : new Text(part)));
  return h("p", {}, ...parts);
}

/** A disclosure whose content is drawn when it is first opened. */
export function lazyDetails(summary: HTMLElement, draw: () => HTMLElement): HTMLDetailsElement {
  const details = h("details", {}, summary);
  details.addEventListener("toggle", () => details.append(draw()), { once: true });
  return details;
}

/** A type in words, with a link to each schema that it names. */
export function typeLabel(schema: Schema | undefined): HTMLElement {
  const parts = typeOf(schema).map((part) =>
    typeof part === "string"
      ? new Text(part)
      : h("a", { text: part.schema, attrs: { href: `#${schemaId(part.schema)}` } }),
  );
  return h("span", { class: "type" }, ...parts);
}

export class SchemaView {
  constructor(private readonly schemas: Record<string, Schema>) {}

  /** A schema's description, and its fields or alternatives. */
  draw(given: Schema | undefined): HTMLElement {
    const schema = this.resolve(given);
    const properties = Object.entries(schema.properties ?? {});
    const fields = properties.map(([name, property]) => ({
      name,
      schema: property,
      isRequired: schema.required?.includes(name),
    }));
    const choices = alternatives(schema).map((choice) =>
      h("li", {}, choice.properties ? undefined : typeLabel(choice), this.draw(choice)),
    );
    const isEmpty = schema.properties !== undefined && fields.length === 0;

    return h(
      "div",
      { class: "schema" },
      prose(describe(schema)),
      isEmpty ? prose("It has no fields.") : this.table(fields),
      choices.length > 0
        ? h("div", {}, prose("It is one of these:"), h("ul", { class: "choices" }, ...choices))
        : undefined,
    );
  }

  table(fields: Field[]): HTMLElement | undefined {
    return fields.length > 0 ? h("dl", {}, ...fields.map((field) => this.row(field))) : undefined;
  }

  private row({ name, schema, isRequired, description }: Field): HTMLElement {
    const required = isRequired ? h("span", { class: "required", text: "required" }) : undefined;
    const text = [description, describe(schema)].filter(Boolean).join(" ");
    const inner = this.inner(asObject(schema));
    const nested =
      inner && lazyDetails(h("summary", { text: inner.enum ? "Values" : "Fields" }), () => this.draw(inner));

    return h(
      "div",
      { class: "row" },
      h("dt", {}, h("code", { text: name }), required),
      h("dd", {}, typeLabel(schema), prose(text), nested),
    );
  }

  /** What a field's row does not show: the schema behind its reference, its items or its alternatives. */
  private inner(schema: SchemaObject): SchemaObject | undefined {
    if (schema.$ref) return this.resolve(schema);
    if (schema.properties) return { properties: schema.properties, required: schema.required };

    const choices = alternatives(schema);
    if (choices.length > 1) return { oneOf: choices };

    const element = choices[0] ?? schema.items ?? schema.additionalProperties;
    if (typeof element !== "object") return undefined;
    return element.enum ? element : this.inner(element);
  }

  private resolve(given: Schema | undefined): SchemaObject {
    const schema = asObject(given);
    const name = referencedName(schema);
    return name ? asObject(this.schemas[name]) : schema;
  }
}
