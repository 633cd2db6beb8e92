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
  /** The server says that its sender was a host. */
  host: boolean;
}

/** A name without the controls that turn the direction of what stands beside it. */
export function plainName(name: string): string {
  return name.replaceAll(/[\p{Bidi_Control}\p{Cc}\u2028\u2029]/gu, "");
}

/**
 * Whether a name could be mistaken for one of `others`. This only adds a warning: no list of look-alikes is complete,
 * and what tells a host from a viewer is drawn outside of any name.
 */
export function resembles(name: string, others: readonly string[]): boolean {
  const letters = (text: string): string =>
    text
      .normalize("NFKD")
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}]/gu, "");
  const own = letters(name);
  const mixesAlphabets = /\p{sc=Latin}/u.test(own) && /[\p{sc=Cyrillic}\p{sc=Greek}]/u.test(own);
  return mixesAlphabets || others.map(letters).some((other) => other !== "" && own.includes(other));
}

/** A pinned message as a line. A custom one, such as a product's card, shows its summary. */
export function pinnedLine(pinned: LiveMessage | undefined, own: string): Line | undefined {
  const text = pinned?.content?.text?.text ?? pinned?.content?.custom?.summary;
  return withBatch([], [{ ...pinned, content: { text: { text } } }], own)[0];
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
    if (isKnown) continue;

    const marks = { guest: one.guest === true, system: one.system === true, host: one.host === true };
    lines.splice(placeFor(lines, message), 0, { ...message, ...marks, name: plainName(message.name) });
  }
  return lines.slice(-LINES_MAX);
}
