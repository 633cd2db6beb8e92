// The parts of OpenAPI 3.1 that a node's document uses, and how they are put into words.

export interface SchemaObject {
  $ref?: string;
  type?: string | string[];
  title?: string;
  description?: string;
  properties?: Record<string, Schema>;
  required?: string[];
  additionalProperties?: Schema;
  items?: Schema;
  anyOf?: Schema[];
  oneOf?: Schema[];
  enum?: unknown[];
  default?: unknown;
  format?: string;
  pattern?: string;
  contentEncoding?: string;
  minimum?: number;
  maximum?: number;
  minLength?: number;
  maxLength?: number;
  minItems?: number;
  maxItems?: number;
}

/** `true` allows any value, and `false` none. */
export type Schema = SchemaObject | boolean;

/** The schemas and examples of a body, by media type. */
export type Content = Record<string, { schema?: Schema; example?: unknown }>;

export interface Parameter {
  name: string;
  in: string;
  required?: boolean;
  description?: string;
  schema?: Schema;
}

export interface ApiResponse {
  description?: string;
  headers?: Record<string, { description?: string; schema?: Schema }>;
  content?: Content;
}

/** What an example needs beside its bodies, which stand in the operation's `Content`. */
export interface Example {
  /** The ids of the operations whose examples make what this one names. */
  first: string[];
  /** The arguments of `stoa token` that make its token; absent if it needs none. */
  token?: string;
  /** With the values of its parameters, and its query. */
  path: string;
  /** The name of a file that is the request's body. */
  file?: string;
  status: number;
}

interface OperationObject {
  operationId: string;
  summary?: string;
  description?: string;
  deprecated?: boolean;
  security?: object[];
  parameters?: Parameter[];
  requestBody?: { required?: boolean; content: Content };
  responses: Record<string, ApiResponse>;
  "x-topic"?: string;
  "x-example"?: Example;
}

export interface Operation extends OperationObject {
  method: string;
  path: string;
}

/** A topic of the manual. Its `page` is a path below /docs. */
export interface Topic {
  name: string;
  page: string;
}

export interface ApiDocument {
  /** The parts of the manual, in its order. */
  "x-parts": { name: string; topics: Topic[] }[];
  paths: Record<string, Record<string, OperationObject>>;
  components: { schemas: Record<string, Schema> };
}

/** A piece of a type's description: plain words, or the name of a schema. */
export type TypePart = string | { schema: string };

const AUTHORIZATION = '-H "Authorization: Bearer $TOKEN"';
/** An object or array of an example stays on one line if that is no longer than this. */
const JSON_COLUMNS_MAX = 80;

const METHODS = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"];

/** ProtoJSON writes integers of 64 bits as strings, which the document marks by these patterns. */
const INTEGER_PATTERNS = ["^[0-9]{1,20}$", "^-?[0-9]{1,19}$"];

/** All operations, in the alphabetical order of their paths. Deprecated operations come last. */
export function sortedOperations(api: ApiDocument): Operation[] {
  const operations = Object.entries(api.paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({ ...operation, method: method.toUpperCase(), path })),
  );
  return operations.sort(
    (a, b) =>
      Number(a.deprecated ?? false) - Number(b.deprecated ?? false) ||
      a.path.localeCompare(b.path) ||
      METHODS.indexOf(a.method) - METHODS.indexOf(b.method),
  );
}

export function asObject(schema: Schema | undefined): SchemaObject {
  return typeof schema === "object" ? schema : {};
}

export function referencedName({ $ref }: SchemaObject): string | undefined {
  return $ref?.slice($ref.lastIndexOf("/") + 1);
}

/** The schemas of which a value matches one, without that of `null`. */
export function alternatives(schema: SchemaObject): SchemaObject[] {
  return (schema.oneOf ?? schema.anyOf ?? []).map(asObject).filter(({ type }) => type !== "null");
}

/** A schema's type in words, such as "array of Asset or null". */
export function typeOf(given: Schema | undefined): TypePart[] {
  const schema = asObject(given);
  const name = referencedName(schema);
  if (name) return [{ schema: name }];

  const choices =
    (schema.oneOf ?? schema.anyOf)?.map(typeOf) ?? [schema.type ?? "any"].flat().map((type) => plainType(type, schema));
  const distinct = new Map(choices.map((choice) => [JSON.stringify(choice), choice]));
  return [...distinct.values()].flatMap((choice, index) => (index === 0 ? choice : [" or ", ...choice]));
}

function plainType(type: string, schema: SchemaObject): TypePart[] {
  if (type === "array") return ["array of ", ...typeOf(schema.items)];
  if (type === "object" && typeof schema.additionalProperties === "object")
    return ["map of ", ...typeOf(schema.additionalProperties)];
  if (type === "string" && INTEGER_PATTERNS.includes(schema.pattern ?? "")) return ["integer as string"];
  if (type === "string" && schema.format === "binary") return ["bytes"];
  return [type];
}

/** What a schema says beside its type, as sentences with code in backticks. */
export function describe(given: Schema | undefined): string {
  const schema = asObject(given);
  const code = (value: unknown) => `\`${JSON.stringify(value)}\``;
  const hasPattern = schema.pattern !== undefined && !INTEGER_PATTERNS.includes(schema.pattern);

  const sentences = [
    schema.description,
    schema.title && `Format: ${schema.title}.`,
    schema.enum && `Values: ${schema.enum.map(code).join(", ")}.`,
    range("Range", schema.minimum, schema.maximum),
    range("Length", schema.minLength, schema.maxLength),
    range("Items", schema.minItems, schema.maxItems),
    hasPattern && `Pattern: \`${schema.pattern}\`.`,
    schema.contentEncoding && `Encoding: ${schema.contentEncoding}.`,
    schema.default !== undefined && `Default: ${code(schema.default)}.`,
  ];
  return sentences.filter(Boolean).join(" ");
}

function range(label: string, least: number | undefined, most: number | undefined): string | undefined {
  if (least === undefined) return most === undefined ? undefined : `${label}: at most ${most}.`;
  if (most === undefined) return `${label}: at least ${least}.`;
  return least === most ? `${label}: ${least}.` : `${label}: ${least} to ${most}.`;
}

export function needsToken({ security }: Operation): boolean {
  return !security?.some((scheme) => Object.keys(scheme).length === 0);
}

/** The start of a curl command. `url` is quoted if a shell would read some of its characters. */
function curlStart(method: string, url: string): string {
  const option = { GET: "", HEAD: "--head " }[method] ?? `-X ${method} `;
  return `curl ${option}${/[?&]/.test(url) ? `'${url}'` : url}`;
}

/** The outline of a command that calls an operation at `origin`, which has no final slash. */
export function curlCommand(operation: Operation, origin: string): string {
  const placeholder = (name: string) => name.toUpperCase().replaceAll("-", "_");
  const path = operation.path.replace(/\{\*?(.*?)\}/g, (_, name: string) => placeholder(name));
  const lines = [curlStart(operation.method, origin + path)];

  if (needsToken(operation)) lines.push(AUTHORIZATION);
  for (const parameter of operation.parameters ?? []) {
    if (parameter.in !== "header" || !parameter.required) continue;
    lines.push(`-H '${parameter.name}: ${asObject(parameter.schema).enum?.[0] ?? placeholder(parameter.name)}'`);
  }

  const [mediaType] = Object.keys(operation.requestBody?.content ?? {});
  if (mediaType) {
    const body = mediaType === "application/json" ? "-d '{}'" : "--data-binary @FILE";
    lines.push(`-H 'Content-Type: ${mediaType}' ${body}`);
  }
  return lines.join(" \\\n  ");
}

/** The commands of an operation's example, for a node at `origin`. */
export function exampleCommands(operation: Operation, { token, path, file }: Example, origin: string): string {
  const lines = [curlStart(operation.method, origin + path)];
  if (token) lines.push(AUTHORIZATION);
  if (file) lines.push(`-T ${file}`);

  const body = jsonExample(operation.requestBody?.content, "  ");
  if (body) lines.push(`--json '${body.replaceAll("'", "'\\''")}'`);

  const curl = lines.join(" \\\n  ");
  return token ? `TOKEN=$(sudo stoa token ${token})\n${curl}` : curl;
}

/** The example of a JSON body as text, whose further lines begin with `indent`. */
export function jsonExample(content: Content | undefined, indent = ""): string | undefined {
  const example = content?.["application/json"]?.example;
  return example === undefined ? undefined : formatJson(example, indent);
}

function formatJson(value: unknown, indent: string): string {
  if (typeof value !== "object" || value === null) return JSON.stringify(value);

  const isArray = Array.isArray(value);
  const inner = `${indent}  `;
  const members = Object.entries(value).map(
    ([name, member]) => (isArray ? "" : `${JSON.stringify(name)}: `) + formatJson(member, inner),
  );

  const line = members.join(", ");
  const fits = line.length <= JSON_COLUMNS_MAX && !line.includes("\n");
  const text = fits ? line : `\n${inner}${members.join(`,\n${inner}`)}\n${indent}`;
  return isArray ? `[${text}]` : `{${text}}`;
}

/** Whether `text` has every word of a search, in any case. */
export function matches(text: string, search: string): boolean {
  const lower = text.toLowerCase();
  return search
    .toLowerCase()
    .split(/\s+/)
    .every((word) => lower.includes(word));
}
