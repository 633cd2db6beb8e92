// Search in the messages on this device.

import type { Conversation } from "./state/conversation.js";
import { expiryOf, type Message } from "./state/log.js";
import type { Archive } from "./store/archive.js";

/** Soft hyphen, zero-width space and non-joiner, word joiner and its predecessor. */
const INVISIBLE = /[\u00ad\u200b\u200c\u2060\ufeff]/g;
/** What phones type for a straight apostrophe. */
const APOSTROPHES = /[\u2018\u2019\u02bb\u02bc]/g;
/** Accents, Hebrew points, and Arabic tatweel, vowel marks and hamza. */
const MARKS = /[\u0300-\u036f\u0591-\u05bd\u05bf-\u05c7\u064b-\u065f\u0670]|\u0640/g;
/** Letters that Unicode does not take apart. */
const PLAIN_LETTERS: Record<string, string> = { ł: "l", ø: "o", đ: "d", ð: "d", ħ: "h", æ: "ae", œ: "oe", þ: "th" };

/** A message that was found. */
export interface Found {
  conversation: string;
  message: Message;
}

/** The stored and the loaded messages that contain all of the words, the newest first. */
export async function searchLocally(archive: Archive, loaded: Conversation[], words: string, id: string | undefined, now: number): Promise<Found[]> {
  const wanted = fold(words).split(/\s+/).filter(Boolean);
  if (wanted.length === 0) return [];

  const matches = (message: Message): boolean => {
    const text = fold(textOf(message));
    const plain = withoutMarks(text);
    // A word without accents matches letters with and without them.
    return expiryOf(message) > now && wanted.every((word) => text.includes(word) || plain.includes(word));
  };

  const found = new Map((await archive.find(id, matches)).map((one) => [`${one.conversation}/${one.message.seq}`, one]));
  for (const { id: conversation, log } of loaded) {
    if (id !== undefined && id !== conversation) continue;
    for (const message of log?.messages.filter(matches) ?? []) found.set(`${conversation}/${message.seq}`, { conversation, message });
  }
  return [...found.values()].sort((a, b) => b.message.at - a.message.at || b.message.seq - a.message.seq);
}

function textOf({ content }: Message): string {
  const media = content?.file ?? content?.image ?? content?.video ?? content?.voice;
  return content?.text?.text ?? media?.file?.name ?? content?.location?.title ?? content?.merged?.title ?? content?.custom?.summary ?? "";
}

/** Without case, and with letters and their marks apart. The rules are the server's, so that both find the same. */
function fold(text: string): string {
  // By way of the capitals, so that a sharp s is ss.
  const small = text.normalize("NFKD").replace(INVISIBLE, "").toLowerCase().toUpperCase().toLowerCase();
  // The dot of the Turkish capital I says nothing more.
  return small.replaceAll("ς", "σ").replaceAll("i\u0307", "i").replace(APOSTROPHES, "'");
}

function withoutMarks(folded: string): string {
  return folded.replace(MARKS, "").replace(/[łøđðħæœþ]/g, (letter) => PLAIN_LETTERS[letter] ?? letter);
}
