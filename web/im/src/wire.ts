// Wire types of `stoa.im.v1.json`, under the names that the client uses. Fields with their default value are absent.

import type { ClientFrame, Responses, ServerFrame } from "./schema/im.js";
import type { Image, Video, Voice } from "./schema/model.js";

export type { FileInfo, FileList } from "./schema/files.js";
export type {
  ChatCall as Call,
  Closing,
  Connected,
  Error as WireError,
  Limits,
  Responses,
  ServerFrame,
} from "./schema/im.js";
export type {
  Change,
  Content,
  Conversation as WireConversation,
  File as WireFile,
  Friend,
  FriendRequestInfo as FriendRequest,
  Group,
  GroupKind,
  LiveBatch,
  LiveMessage,
  Member,
  Message as WireMessage,
  Messages,
  Options,
  Presence as WirePresence,
  Profile,
  ScheduledMessage,
  Status,
  Synced,
  Thread as WireThread,
} from "./schema/model.js";
export type { PushTarget, PushTargetSpec } from "./schema/push.js";

/** A 64-bit number of proto3 JSON. */
export type Long = string | number;

/** A file with what is known of it. Each kind of content has the fields that apply to it. */
export type WireMedia = Image & Voice & Video;

/** A request to come into a group. */
export interface JoinRequest {
  user: string;
  message?: string;
}

/** Why a message is reported. */
export type ReportReason =
  "REPORT_REASON_SPAM" | "REPORT_REASON_ABUSE" | "REPORT_REASON_ILLEGAL" | "REPORT_REASON_OTHER";

/** A server push. */
export type Push = ServerFrame;

/** What a client sends, without its `rid`. */
export type Body = Record<string, unknown>;

/** The name of a request that an application can make, such as `groupJoin`. */
export type RequestName = Exclude<keyof Responses, "connect">;

/** The fields of a request. */
export type RequestFields<Name extends RequestName> = NonNullable<ClientFrame[Name]>;

/** Makes a request, and resolves with its response. */
export type Requester = <Name extends RequestName>(name: Name, fields: RequestFields<Name>) => Promise<Responses[Name]>;

/** For ever, where a time says until when. */
export const FOREVER = "18446744073709551615";

/** A 64-bit number as JavaScript has it. Sequences and times stay far below 2^53. */
export function long(value: Long | undefined): number {
  return value === undefined ? 0 : Number(value);
}
