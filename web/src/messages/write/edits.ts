// Changing one's own messages.

import type { Client, Conversation, Message } from "@stoa/im";
import type { Edit } from "./drafts";
import { resolveNames, typedText } from "./members";
import { changedMentions } from "./mention";

/** The user's newest text in the conversation, or in the thread of `root`. */
export function lastOwnText(client: Client, { logs }: Conversation, root: number | undefined): Message | undefined {
  return logs
    .flatMap(({ messages }) => messages)
    .sort((a, b) => b.seq - a.seq)
    .find(({ sender, content, thread }) => sender === client.user && thread === root && content?.text !== undefined);
}

/** An edit that changes nothing yet. */
export function editOf(client: Client, id: string, { seq, content, options }: Message): Edit {
  const { mentions, mentionAll } = options;
  return { seq, text: typedText(client, id, content?.text?.text ?? "", options), mentions, mentionAll };
}

/** Changes a message to what was `typed`. */
export async function saveEdit(client: Client, id: string, edit: Edit, typed: string): Promise<void> {
  const { text, members } = await resolveNames(client, id, typed, edit);
  await client.changes.make(id, {
    kind: "edit",
    seq: edit.seq,
    content: { text: { text } },
    options: changedMentions(edit, text, members),
  });
}
