// Search in the messages on this device.

import { hasTerms, termsOf } from "./folding.js";
import type { Conversation } from "./state/conversation.js";
import { expiryOf, type Message } from "./state/log.js";
import type { Archive } from "./store/archive.js";

/** A message that was found. */
export interface Found {
  conversation: string;
  message: Message;
}

/** The stored and the loaded messages that contain all of the words, the newest first. */
export async function searchLocally(
  archive: Archive,
  loaded: Conversation[],
  words: string,
  id: string | undefined,
  now: number,
): Promise<Found[]> {
  const terms = termsOf(words);
  if (terms.length === 0) return [];

  const matches = (message: Message): boolean => expiryOf(message) > now && hasTerms(textOf(message), terms);

  // The store has the messages without the user's waiting changes.
  const byId = new Map(loaded.map((conversation) => [conversation.id, conversation]));
  const withChanges = ({ conversation, message }: Found): Found[] => {
    const shown = byId.get(conversation)?.withChanges([message]) ?? [message];
    return shown.filter(matches).map((changed) => ({ conversation, message: changed }));
  };

  const found = new Map(
    (await archive.find(id, matches))
      .flatMap(withChanges)
      .map((one) => [`${one.conversation}/${one.message.seq}`, one]),
  );
  for (const { id: conversation, log } of loaded) {
    if (id !== undefined && id !== conversation) continue;
    for (const message of log?.messages.filter(matches) ?? [])
      found.set(`${conversation}/${message.seq}`, { conversation, message });
  }
  return [...found.values()].sort((a, b) => b.message.at - a.message.at || b.message.seq - a.message.seq);
}

/** What the server searches of a message. */
function textOf({ content }: Message): string {
  if (content?.merged !== undefined)
    return [content.merged.title, ...(content.merged.items ?? []).map(({ text }) => text)].join("\n");
  if (content?.tip?.kind === "renamed") return content.tip.value ?? "";

  const media = content?.file ?? content?.image ?? content?.video ?? content?.voice;
  return content?.text?.text ?? media?.file?.name ?? content?.location?.title ?? content?.custom?.summary ?? "";
}
