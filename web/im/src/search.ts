// Search in the messages on this device.

import type { Conversation } from "./state/conversation.js";
import { expiryOf, type Message } from "./state/log.js";
import type { Archive } from "./store/archive.js";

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
    return expiryOf(message) > now && wanted.every((word) => text.includes(word));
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

/** Without case and accents. */
function fold(text: string): string {
  return text.normalize("NFKD").replace(/[\u0300-\u036f]/g, "").toLowerCase();
}
