// What a client should show, read from the server by the harness's own client.

import { protocolTimer } from "../harness/wait.mjs";
import { FUTURE_KIND } from "./frames.mjs";

const PAGE_ROWS = 100;

const number = (value) => Number(value ?? 0);

export const hexCmid = (base64) => Buffer.from(base64 ?? "", "base64").toString("hex");

/** Asks, and again for as long as the server says to wait. */
export async function askPatiently(chatter, body) {
  for (;;) {
    try {
      return await chatter.ask(body);
    } catch (error) {
      if (error.retryAfterMs === undefined) throw error;
      await new Promise((resolve) => protocolTimer(error.retryAfterMs, resolve));
    }
  }
}

/** The rows of all pages of a list. */
async function list(chatter, request, field, fields = {}) {
  const cursor = request === "pull" ? "from" : "after";
  const rows = [];
  let next;
  do {
    const page = await askPatiently(chatter, { [request]: { ...fields, limit: PAGE_ROWS, [cursor]: next } });
    rows.push(...(page[field] ?? []));
    next = page.next;
  } while (next);
  return rows;
}

export const fileOf = (content) => (content?.file ?? content?.image ?? content?.voice ?? content?.video)?.file;

/** The `kind` and `text` of a message. */
export function describe({ content, gone }) {
  if (gone) return { kind: "recalled", text: "" };
  if (content.text) return { kind: "text", text: content.text.text };
  if (content.tip) return { kind: "tip", text: "" };
  if (fileOf(content)) return { kind: "file", text: fileOf(content).name };
  if (content.custom?.kind === FUTURE_KIND) return { kind: "unknown", text: "" };

  throw new Error(`the adapter protocol has no kind for ${JSON.stringify(content)}`);
}

const messageRow = (message) => ({
  status: "sent",
  seq: number(message.seq),
  sender: message.sender ?? "",
  ...describe(message),
  // Whether a placeholder keeps these is the client's choice.
  ...(!message.gone && {
    edited: number(message.edits) > 0,
    replyTo: number(message.options?.replyTo),
    reactions: message.reactions ?? {},
    ownReactions: (message.ownReactions ?? []).toSorted(),
  }),
  replies: number(message.thread?.replies),
});

const conversationRow = (conversation) => ({
  id: conversation.id,
  title: conversation.title ?? "",
  unread: number(conversation.unread),
  threadUnread: number(conversation.threadUnread),
  mentioned: Boolean(conversation.mentioned),
  pinned: Boolean(conversation.pinned),
  muted: number(conversation.mutedUntil) > Date.now(),
  draft: conversation.draft ?? "",
  last: conversation.last ? describe(conversation.last).text : "",
  peerRead: number(conversation.peerRead),
  peerDelivered: number(conversation.peerDelivered),
});

async function timeline(chatter, { conversation, thread }) {
  const messages = await list(chatter, "pull", "messages", { conversation, thread }).catch((error) => {
    // The conversation has not begun, or the user is no longer in it.
    if (error.name === "ConversationNotFound" || error.name === "NotMember") return [];
    throw error;
  });

  const isShown = ({ gone, options }) =>
    (!gone || gone.how === "GONE_HOW_RECALLED") && number(options?.thread) === (thread ?? 0);
  return messages.filter(isShown).map(messageRow);
}

/** The user's conversations in the server's order. Those of the same millisecond take the order of `shown`. */
async function conversations(chatter, shown) {
  const positions = new Map(shown.map(({ id }, position) => [id, position]));
  const position = ({ id }) => positions.get(id) ?? shown.length;

  const rows = await list(chatter, "conversationList", "conversations");
  rows.sort(
    (a, b) =>
      number(b.pinned) - number(a.pinned) || number(b.activeAt) - number(a.activeAt) || position(a) - position(b),
  );
  return rows.map(conversationRow);
}

/**
 * The state that the user's client should have.
 * @param {import("../harness/chat.mjs").Chatter} chatter A device of that user.
 * @param {import("./app.mjs").App} app
 * @param {{id: string}[]} shownConversations
 */
export async function serverState(chatter, { watched, threadsOf }, shownConversations) {
  const timelines = {};
  for (const [key, target] of watched) timelines[key] = await timeline(chatter, target);

  const users = (rows) => rows.map((row) => row.user).sort();
  const threads = threadsOf ? await list(chatter, "threadList", "threads", { conversation: threadsOf }) : [];
  const { messages: scheduled = [] } = await askPatiently(chatter, { scheduledList: {} });

  return {
    timelines,
    conversations: await conversations(chatter, shownConversations),
    unread: number((await askPatiently(chatter, { unreadGet: {} })).messages),
    threads: threads.map(({ conversation, root, summary, unread, following }) => ({
      conversation,
      root: number(root),
      replies: number(summary?.replies),
      unread: number(unread),
      following: Boolean(following),
    })),
    friends: users(await list(chatter, "friendList", "friends")),
    friendRequests: users(await list(chatter, "friendRequestList", "requests")),
    scheduled: scheduled.map((message) => ({
      conversation: message.conversation,
      cmid: hexCmid(message.cmid),
      text: describe(message).text,
    })),
  };
}
