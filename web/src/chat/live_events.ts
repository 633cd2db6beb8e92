// Live chat events, parsed into plain values. Pure.

import type { LiveBatch, LiveMessage } from "@stoa/im";
import { MESSAGE_CHARS_MAX, type Message } from "./message";

/** Kinds of control messages. Users' messages are text. */
export const ASK = "stoa.ask";
export const ASK_BACK = "stoa.ask.back";
const INVITED = "stoa.invited";
const DECLINED = "stoa.declined";
const DELETED = "stoa.deleted";

/** Signals between a stream's viewers and hosts. */
export type Signal =
  /** A viewer would like to come into the room, or no longer. */
  | { kind: "asked" | "withdrew"; identity: string; name: string; at: number }
  /** A host lets a viewer in. The invitation is good in that viewer's hands alone. */
  | { kind: "invited"; identity: string; invitation: string; at: number }
  | { kind: "declined"; identity: string; at: number };

/** Where a viewer stands with the hosts. */
export type Standing = { kind: "watching"; declined?: boolean } | { kind: "asked" } | { kind: "invited"; invitation: string };

/** How long an invitation is good, by its server's clock. */
const INVITED_MS = 5 * 60_000;
/** Hosts see a question for this long. */
export const ASKED_MS = 10 * 60_000;

/** The counts of a live chat. */
export interface Counts {
  epoch: number;
  /** Users with the live chat open, including the call's participants. */
  audience: number;
  likes: number;
}

export const NO_COUNTS: Counts = { epoch: 0, audience: 0, likes: 0 };

/** A message's text; undefined if it has none. `own` is the reader's identity. */
export function readText(one: LiveMessage, own: string): Message | undefined {
  const text = one.content?.text?.text?.slice(0, MESSAGE_CHARS_MAX);
  if (text === undefined || text === "") return undefined;
  const { sender = "", name = "", at = 0 } = one;
  const id = `live ${sender} ${at} ${one.offset ?? 0}`;
  return { id, identity: sender, name: name === "" ? sender : name, local: sender === own && one.guest === true, text, sentAt: Number(at), viewer: one.viewer === true, guest: one.guest === true };
}

/** If a message is a moderator's deletion, the test for the earlier messages that it deletes. */
export function readDeletion(one: LiveMessage): ((message: Message) => boolean) | undefined {
  const { kind, data } = one.content?.custom ?? {};
  if (one.system !== true || kind !== DELETED) return undefined;

  const { who, guest, at } = readData(data);
  // What came as a text stream is from a participant, who is a guest of the live chat.
  return (message) => message.identity === who && (message.guest ?? true) === guest && (at === 0 || at === message.sentAt || at === message.liveAt);
}

/** Whether a deletion is of one message, whose time may be that of a sender's wrong clock, and not of all. */
export function namesOneMessage(deletion: LiveMessage): boolean {
  return readData(deletion.content?.custom?.data).at !== 0;
}

/** The signal a message is, if it is one. Viewers speak for themselves only, and answers come from the server. */
export function readSignal(one: LiveMessage): Signal | undefined {
  const { kind, data } = one.content?.custom ?? {};
  const at = Number(one.at ?? 0);
  const { sender: identity = "", name = "" } = one;
  if (kind === ASK || kind === ASK_BACK) {
    if (one.guest !== true) return undefined;
    return { kind: kind === ASK ? "asked" : "withdrew", identity, name: name === "" ? "Somebody" : name, at };
  }
  if (one.system !== true || (kind !== INVITED && kind !== DECLINED)) return undefined;
  const told = readData(data);
  if (typeof told.identity !== "string") return undefined;
  if (kind === DECLINED) return { kind: "declined", identity: told.identity, at };
  return typeof told.invitation === "string" ? { kind: "invited", identity: told.identity, invitation: told.invitation, at } : undefined;
}

/** Where the viewer `own` stands after a signal, which may be an old one. */
export function stand(before: Standing, signal: Signal, own: string, now: number): Standing {
  if (signal.identity !== own) return before;
  if (signal.kind === "asked" && signal.at + ASKED_MS > now) return { kind: "asked" };
  if (signal.kind === "invited" && signal.at + INVITED_MS > now) return { kind: "invited", invitation: signal.invitation };
  return { kind: "watching", declined: signal.kind === "declined" };
}

/** The counts after a batch. One of an earlier epoch was overtaken, and likes never become less within one. */
export function count(before: Counts, batch: LiveBatch): Counts {
  const epoch = Number(batch.epoch ?? 0);
  if (epoch < before.epoch) return before;
  const likes = Number(batch.likes ?? 0);
  return { epoch, audience: Number(batch.audience ?? 0), likes: epoch === before.epoch ? Math.max(before.likes, likes) : likes };
}

/** The fields of a custom message's data: JSON in UTF-8, in base64. */
function readData(data: string | undefined): Record<string, unknown> {
  try {
    const bytes = Uint8Array.from(atob(data ?? ""), (char) => char.charCodeAt(0));
    const value: unknown = JSON.parse(new TextDecoder().decode(bytes));
    return typeof value === "object" && value !== null ? { ...value } : {};
  } catch {
    return {};
  }
}
