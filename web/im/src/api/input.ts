// From what applications give to what the wire takes.
//
// The server ignores fields that it does not know, and programs in JavaScript have no compiler. So a misspelt field is
// refused here: `{ timeout: 60 }` must not ban anybody for ever.

import { ChatError } from "../chat_error.js";
import { base64Of } from "../custom_data.js";
import type { Custom, GroupRules } from "../schema/model.js";
import type { NewFile } from "../state/outgoing_files.js";
import { type Content, FOREVER, type Options, type ReportReason } from "../wire.js";
import type {
  ChannelRules,
  CustomContent,
  FlagOptions,
  MessageBody,
  MessageOptions,
  NewMessage,
  Time,
  Until,
} from "./types.js";

const FILES_MAX = 10;
const BODY_FIELDS = ["text", "custom", "location", "content"] as const;
const OPTION_FIELDS = [
  "thread",
  "replyTo",
  "mentions",
  "mentionAll",
  "silent",
  "skipPush",
  "wantsReceipt",
  "ttlMs",
  "priority",
  "data",
  "cmid",
] as const;
const RULE_FIELDS = [
  "join",
  "invite",
  "membersMax",
  "openHistory",
  "retentionMs",
  "membersEdit",
  "discoverable",
  "slowModeMs",
] as const;

const ENUMS = {
  ALLOWED: ["anyone", "friends", "nobody"],
  FRIEND_RULE: ["approval", "anyone", "nobody"],
  GROUP_KIND: ["private", "public", "meeting", "community"],
  INVITE_RULE: ["members", "admins", "nobody"],
  JOIN_RULE: ["free", "approval", "closed"],
  PRIORITY: ["low", "normal", "high"],
  REPORT_REASON: ["spam", "abuse", "illegal", "other"],
  STATUS: ["online", "away", "busy", "invisible"],
  VISIBILITY: ["public", "friends", "private"],
} as const;

export const PROFILE_FIELDS = ["name", "avatar", "about", "custom"] as const;
export const PAGE_FIELDS = ["after", "limit"] as const;

export function invalid(message: string, remedy: string): ChatError {
  return new ChatError("InvalidInput", 0, message, remedy);
}

/** The fields, if they are all among `names`. */
export function checked<Fields extends object>(fields: Fields, names: readonly string[]): Fields {
  const remedy = `Give an object with some of these: ${names.join(", ")}.`;
  if (typeof fields !== "object" || fields === null) throw invalid(`${String(fields)} is no object.`, remedy);

  const unknown = Object.keys(fields).find((name) => !names.includes(name));
  if (unknown !== undefined) throw invalid(`There is no field \`${unknown}\`.`, remedy);
  return fields;
}

/** The wire's name of a value, such as `JOIN_RULE_FREE` for "free". */
export function enumOf<Prefix extends keyof typeof ENUMS, Value extends (typeof ENUMS)[Prefix][number]>(
  prefix: Prefix,
  value: Value | undefined,
): `${Prefix}_${Uppercase<Value>}` | undefined {
  if (value === undefined) return undefined;

  const values: readonly string[] = ENUMS[prefix];
  if (!values.includes(value))
    throw invalid(`"${value}" is no such value.`, `Give one of these: ${values.join(", ")}.`);
  return `${prefix}_${value.toUpperCase() as Uppercase<Value>}`;
}

/** A time or a duration as the wire's 64 bits. */
export function millisecondsOf(field: string, time: Time): string {
  // As numbers, null and "" would be 0, which ends a mute or a ban at once.
  const ms = ["Number", "Date"].includes(classOf(time)) ? Math.round(Number(time)) : Number.NaN;
  if (!(ms >= 0)) throw invalid(`\`${field}\` is ${String(time)}.`, "Give a date, or milliseconds from 0 up.");
  return ms > Number.MAX_SAFE_INTEGER ? FOREVER : String(ms);
}

/** When something ends that begins `now`. */
export function endOf(end: Until, now: number): string {
  const { until, durationMs } = checked(end, ["until", "durationMs"]);
  if (durationMs === undefined) return until === undefined ? FOREVER : millisecondsOf("until", until);
  if (until !== undefined) throw invalid("There is both `until` and `durationMs`.", "Give one of them.");
  return millisecondsOf("durationMs", now + Number(millisecondsOf("durationMs", durationMs)));
}

export function rulesOf(rules: Partial<ChannelRules>): GroupRules {
  const { join, invite, retentionMs, slowModeMs, ...others } = checked(rules, RULE_FIELDS);
  const durationOf = (field: string, ms: number | null | undefined): string | undefined =>
    ms === undefined || ms === null ? undefined : millisecondsOf(field, ms);

  return {
    ...others,
    join: enumOf("JOIN_RULE", join),
    invite: enumOf("INVITE_RULE", invite),
    retentionMs: durationOf("retentionMs", retentionMs),
    slowModeMs: durationOf("slowModeMs", slowModeMs),
  };
}

/** The content of a message that may have the `others` of its fields too. */
export function contentOf(body: MessageBody, others: readonly string[] = OPTION_FIELDS): Content {
  const { text, custom, location, content } = checked(body, [...BODY_FIELDS, ...others]);
  const count = BODY_FIELDS.filter((name) => body[name] !== undefined).length;
  if (count !== 1) throw invalid(`The message has ${count} bodies.`, `Give one of these: ${BODY_FIELDS.join(", ")}.`);

  if (custom !== undefined) return { custom: customOf(custom) };
  if (location === undefined) return content ?? { text: { text } };

  const { latitude, longitude, title } = checked(location, ["latitude", "longitude", "title"]);
  if (!Number.isFinite(latitude + longitude)) throw invalid("The location is incomplete.", "Give both in degrees.");
  return { location: { latitudeE6: Math.round(latitude * 1e6), longitudeE6: Math.round(longitude * 1e6), title } };
}

/** The files of a message, which may have a text beside them. */
export function filesOf(message: NewMessage): NewFile[] {
  const { files = [] } = checked(message, ["text", "files", ...OPTION_FIELDS]);
  if (files.length > FILES_MAX) throw invalid(`The message has ${files.length} files.`, `Send at most ${FILES_MAX}.`);

  const named = files.map((file) => ("blob" in file ? file : { blob: file, name: file.name }));
  if (named.some(({ name }) => !name)) throw invalid("A file has no name.", "Give a `File`, or `{ blob, name }`.");
  return named;
}

export function optionsOf(message: MessageOptions): Options {
  const { thread, replyTo, mentions, mentionAll, wantsReceipt, ttlMs, data } = message;
  const options = {
    thread,
    replyTo,
    mentions,
    mentionAll,
    wantsReceipt,
    data,
    noUnread: message.silent,
    noPush: message.skipPush,
    ttlMs: ttlMs === undefined ? undefined : millisecondsOf("ttlMs", ttlMs),
    priority: enumOf("PRIORITY", message.priority),
  };
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined));
}

/** The reason and the comment of a report. */
export function flagOf(options: FlagOptions): { reason: ReportReason; comment: string } {
  const { reason, comment = "" } = checked(options, ["reason", "comment"]);
  return { reason: enumOf("REPORT_REASON", reason) ?? "REPORT_REASON_OTHER", comment };
}

function customOf(custom: CustomContent): Custom {
  const { data = "", ...others } = checked(custom, ["kind", "data", "summary"]);
  if (typeof data === "string") return { ...others, data, isText: true };

  const kind = classOf(data);
  if (kind === "ArrayBuffer") return { ...others, data: base64Of(new Uint8Array(data as ArrayBuffer)) };
  if (ArrayBuffer.isView(data))
    return { ...others, data: base64Of(new Uint8Array(data.buffer, data.byteOffset, data.byteLength)) };

  // JSON has `{}` for each of these.
  if (["Blob", "File", "Map", "Set"].includes(kind))
    throw invalid(`\`data\` is a ${kind}.`, "Give a text, bytes, or a plain object.");
  return { ...others, data: JSON.stringify(data), isText: true };
}

/** Unlike `instanceof`, this also knows values of another realm, such as a frame's. */
function classOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice("[object ".length, -1);
}
