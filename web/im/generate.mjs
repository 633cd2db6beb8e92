// Writes src/schema/ from the .proto files: the types of their JSON form, and which response each request has.
// `--check` fails if that would change a file. The generators for protoc write classes and a runtime, which a client
// that only parses JSON would carry for nothing.

import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

import protobuf from "protobufjs";

const SCHEMA = fileURLToPath(new URL("../../proto/schema/", import.meta.url));
const OUT = fileURLToPath(new URL("src/schema/", import.meta.url));
const FILES = ["gifts", "model", "request", "im", "files", "push", "reports"];
/** The types that the client uses. What they refer to is written too. */
const ROOTS = ["ClientFrame", "ServerFrame", "FileList", "PushTargetSpec", "PushTargets", "MessageReports"];
/** JSON omits default values, so a field is optional unless the server never leaves it at its default. */
const ALWAYS_PRESENT = new Set(
  `ChatCall.caller ChatCall.conversation ChatCall.seq Connected.session Connected.user Conversation.id Cursor.user
  FileInfo.id Friend.user FriendRequestInfo.user Group.conversation Group.id GroupChanged.group Hint.conversation
  Member.user MembersChanged.group Message.seq MessagePush.conversation MessagePush.message Presence.user Profile.user
  ProfileChanged.user Receipt.conversation Receipt.user ScheduledMessage.cmid ScheduledMessage.conversation
  Thread.conversation Thread.root Trimmed.conversation TypingPush.conversation TypingPush.user`.split(/\s+/),
);

const root = new protobuf.Root();
root.resolvePath = (_, path) => SCHEMA + path;
root
  .loadSync(
    FILES.map((name) => `stoa/im/v1/${name}.proto`),
    { alternateCommentMode: true },
  )
  .resolveAll();
const schema = root.lookup("stoa.im.v1");

const fileOf = (type) => /(\w+)\.proto$/.exec(type.filename)[1];
const referencesOf = (type) => (type.fieldsArray ?? []).flatMap((field) => field.resolvedType ?? []);

function commentOf({ comment }, indent = "") {
  if (!comment) return [];

  const lines = comment.replaceAll("*/", "* /").split("\n");
  return (lines.length === 1 ? [`/** ${lines[0]} */`] : ["/**", ...lines.map((line) => ` * ${line}`), " */"]).map(
    (line) => indent + line,
  );
}

function typeOf(field) {
  let single = "number";
  if (field.resolvedType) single = field.resolvedType.name;
  else if (field.type.endsWith("64")) single = "Long";
  else if (field.type === "bool") single = "boolean";
  else if (field.type === "string" || field.type === "bytes") single = "string";

  if (field.map) return `Record<string, ${single}>`;
  return field.repeated ? `${single}[]` : single;
}

function declarationOf(type) {
  if (type instanceof protobuf.Enum) {
    return [
      ...commentOf(type),
      `export type ${type.name} = ${Object.keys(type.values)
        .map((name) => `"${name}"`)
        .join(" | ")};`,
    ];
  }
  if (type.fieldsArray.length === 0) return [...commentOf(type), `export type ${type.name} = Record<string, never>;`];

  const fields = type.fieldsArray.flatMap((field) => {
    const mark = ALWAYS_PRESENT.has(`${type.name}.${field.name}`) ? "" : "?";
    return [...commentOf(field, "  "), `  ${field.name}${mark}: ${typeOf(field)};`];
  });
  // A later server may have more kinds of content, which a client keeps unchanged.
  if (type.name === "Content") fields.push("  [kind: string]: unknown;");
  return [...commentOf(type), `export interface ${type.name} {`, ...fields, "}"];
}

/** The schema names each request's response in its comment. */
function responses() {
  const rows = schema.ClientFrame.fieldsArray.flatMap((field) => {
    const response = /Response: (\w+)/.exec(field.comment ?? "")?.[1];
    return response ? [`  ${field.name}: ${schema.lookupType(response).name};`] : [];
  });
  return ["/** The response to each request that has one. */", "export interface Responses {", ...rows, "}"];
}

function sourceOf(file, types) {
  const foreign = [...new Set(types.flatMap(referencesOf))].filter((type) => fileOf(type) !== file);
  const imports = FILES.flatMap((other) => {
    const names = foreign.filter((type) => fileOf(type) === other).map(({ name }) => name);
    return names.length === 0 ? [] : [`import type { ${names.sort().join(", ")} } from "./${other}.js";`];
  });

  const body = [...types.flatMap(declarationOf), ...(file === "im" ? responses() : [])];
  if (body.some((line) => /\bLong\b.*;$/.test(line))) imports.push('import type { Long } from "../wire.js";');
  return [
    `// @generated from ${file}.proto by \`npm run generate\`. Do not edit.`,
    "",
    ...imports,
    "",
    ...body,
    "",
  ].join("\n");
}

const used = new Set(ROOTS.map((name) => schema.lookupType(name)));
for (const type of used) {
  for (const other of referencesOf(type)) used.add(other);
}

mkdirSync(OUT, { recursive: true });
for (const file of FILES) {
  const path = `${OUT}${file}.ts`;
  const source = sourceOf(
    file,
    schema.nestedArray.filter((type) => used.has(type) && fileOf(type) === file),
  );

  if (!process.argv.includes("--check")) {
    writeFileSync(path, source);
  } else if (readFileSync(path, "utf8") !== source) {
    console.error(`${path} is out of date: run \`npm run generate\` in web/im`);
    process.exitCode = 1;
  }
}
