// The lines of a viewer's chat, and moderators' deletions. Pure.

import type { LiveMessage } from "@stoa/im";
import { readDeletion, readText } from "../../chat/live_events";
import { type Message, placeFor } from "../../chat/message";

/** As many as the server replays to those who come later. */
export const LINES_MAX = 200;

/** A message, with what a moderator needs to name it. */
export interface Line extends Message {
  /** Its sender has no account. */
  guest: boolean;
  /** It is from the back end. */
  system: boolean;
}

/** The lines after a batch. A message that comes again, as after a reconnect, is shown once. `own` is the reader. */
export function withBatch(before: readonly Line[], batch: readonly LiveMessage[], own: string): Line[] {
  let lines = [...before];

  for (const one of [...batch].sort((a, b) => Number(a.offset ?? 0) - Number(b.offset ?? 0))) {
    const isDeleted = readDeletion(one);
    if (isDeleted !== undefined) lines = lines.filter((line) => line.system || !isDeleted(line));

    const message = readText(one, own);
    if (message === undefined) continue;
    const isKnown = lines.some(
      ({ identity, sentAt, text }) =>
        identity === message.identity && sentAt === message.sentAt && text === message.text,
    );
    if (!isKnown)
      lines.splice(placeFor(lines, message), 0, { ...message, guest: one.guest === true, system: one.system === true });
  }
  return lines.slice(-LINES_MAX);
}
