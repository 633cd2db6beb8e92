// A client's views against the server's answers. The answers are read here without the client's code, and the rule of
// visibility is written here again.

import type { Client } from "../../src/client";
import type { Receipts } from "../../src/schema/model";
import type { Conversation } from "../../src/state/conversation";
import type { Message } from "../../src/state/log";
import type { Store } from "../../src/store/store";
import type { Long, ServerFrame, WireConversation, WireMessage, WireThread } from "../../src/wire";
import { bytesOf, Violation } from "./host";
import type { Screen, View } from "./screen";

/** What the server shows of a conversation. */
interface Chat {
  conversation: WireConversation;
  messages: WireMessage[];
  threads: WireThread[];
  receipts: [seq: number, Receipts][];
  /** By member. */
  firstVisible: Record<string, number>;
  /** The members between whom and the user there has been a block. The client may show their earlier read marks. */
  hadBlockWith: string[];
}

/** All that the server shows to a user. */
export interface Truth {
  list: string[];
  chats: Chat[];
  unread: ServerFrame;
  blocks: ServerFrame;
  scheduled: ServerFrame;
}

/** A preview is among this many of the newest messages. */
const PREVIEW_DEPTH = 50;

/** What holds at any time. */
export function checkAlways(client: Client): void {
  for (const { id, log, outgoing } of client.conversations.values()) {
    const messages = log?.confirmed ?? [];
    const isAscending = messages.every(({ seq }, index) => seq > (messages[index - 1]?.seq ?? 0));
    const isDoubled = outgoing.some(({ cmid }) =>
      messages.some((message) => message.cmid === cmid && message.sender === client.user),
    );
    if (!isAscending || isDoubled)
      throw new Violation(
        "NothingDoubled",
        `${id} shows ${messages.map(({ seq }) => seq)}, and ${outgoing.length} unsent`,
      );
  }
}

/** What holds once all clients have settled. Returns the messages that are shown as refused. */
export async function checkSettled(
  client: Client,
  screen: Screen,
  store: Store,
  truth: Truth,
  hasTitles: boolean,
): Promise<{ failed: number[][] }> {
  const outgoing = [...client.conversations.values()].flatMap((conversation) => conversation.outgoing);
  const waiting = [...outgoing, ...client.changes.list()].find(({ failure }) => failure === undefined);
  if (waiting !== undefined) throw new Violation("Settles", `the outbox holds ${JSON.stringify(waiting)}`);

  checkLists(client, truth);
  for (const chat of truth.chats) {
    const { id, listed, title = "" } = chat.conversation;
    const blocked = id.startsWith("g:") ? (truth.blocks.users?.users ?? []) : [];
    const conversation = client.conversation(id);
    const view = screen.get(id);

    if (listed === true || view?.isEntered === true) {
      checkConversation(conversation, chat);
      checkPreview(conversation, chat, blocked);
    }
    // A peer's new name is not pushed, so it is right only after a sync.
    if (listed === true && (hasTitles || conversation.peer === undefined))
      compare(
        `the title of ${id}`,
        conversation.peer === undefined ? conversation.title : client.name(conversation.peer),
        title || conversation.peer,
      );
    if (view?.isEntered === true) checkTimeline(conversation, view, chat, blocked);
    if (view !== undefined) checkWindows(view, chat, blocked);
    if (view?.isEntered === true) checkReceipts(client.user, conversation, view, chat);
    if (view?.hasThreadList === true) checkThreads(client, chat, blocked);
  }
  await checkErased(client, store, truth);
  return { failed: outgoing.map(({ cmid }) => bytesOf(cmid)) };
}

function checkLists(client: Client, { list, unread, blocks, scheduled }: Truth): void {
  // A refused message lists its conversation, and moves it up.
  const isOrdered = (id: string): boolean => client.conversation(id).outgoing.length === 0;
  const listed = client
    .list()
    .filter((conversation) => conversation.listed)
    .map(({ id }) => id);
  compare("the list", [...listed].sort(), [...list].sort());
  compare("the order of the list", listed.filter(isOrdered), list.filter(isOrdered));

  const totals = { badge: client.unread(), threadUnread: client.threads.unread() };
  compare("the totals", totals, {
    badge: number(unread.unread?.badge),
    threadUnread: number(unread.unread?.threadUnread),
  });
  compare("the blocks", [...client.roster.blocked.keys()].sort(), blocks.users?.users ?? []);
  compare("the scheduled messages", client.scheduled.messages, scheduled.scheduledMessages?.messages ?? []);
}

function checkConversation(conversation: Conversation, { conversation: wire, hadBlockWith }: Chat): void {
  const hadBlock = hadBlockWith.length > 0;
  const { id, peer, head, read, unread, threadUnread, mentioned, pinned, mutedUntil, draft, listed, at } = conversation;
  const cursor = hadBlock ? undefined : conversation.cursors.get(peer ?? "");
  const shown = {
    head,
    read,
    unread,
    threadUnread,
    mentioned,
    pinned,
    mutedUntil,
    draft,
    listed,
    at,
    community: conversation.community ?? "",
    communityTitle: conversation.communityTitle,
    peerRead: cursor?.read ?? 0,
    peerDelivered: cursor?.delivered ?? 0,
  };

  compare(`the row of ${id}`, shown, {
    head: number(wire.head),
    read: number(wire.read),
    unread: number(wire.unread),
    threadUnread: number(wire.threadUnread),
    mentioned: wire.mentioned === true,
    pinned: wire.pinned === true,
    mutedUntil: number(wire.mutedUntil),
    draft: wire.draft ?? "",
    listed: wire.listed === true,
    at: number(wire.activeAt),
    community: wire.community ?? "",
    communityTitle: wire.communityTitle ?? "",
    peerRead: hadBlock ? 0 : number(wire.peerRead),
    peerDelivered: hadBlock ? 0 : number(wire.peerDelivered),
  });
}

function checkPreview({ id, last }: Conversation, { messages, conversation: wire }: Chat, blocked: string[]): void {
  // A user who has hidden the last message gets no preview.
  const recent = messages.filter(({ seq }) => number(seq) + PREVIEW_DEPTH > number(wire.head));
  const preview = wire.last && recent.filter((message) => !isConcealed(message, blocked)).at(-1);
  compare(`the preview of ${id}`, last && shownOf(last), preview && expectedOf(preview));
}

function checkWindows({ windows }: View, { messages, conversation: { id } }: Chat, blocked: string[]): void {
  for (const [options, window] of windows) {
    const low = window.hasOlder ? (window.log?.low ?? 1) : 1;
    const high = window.hasNewer ? (window.log?.high ?? 0) : Number.POSITIVE_INFINITY;
    const covered = messages.filter(({ seq }) => low <= number(seq) && number(seq) <= high);
    compare(`the window ${options} of ${id}`, window.messages.map(shownOf), rowsOf(covered, window.thread, blocked));
  }
}

function checkTimeline(conversation: Conversation, view: View, chat: Chat, blocked: string[]): void {
  const { messages, conversation: wire } = chat;
  const { id, log, hasNewer, members } = conversation;
  const low = view.isWhole ? 1 : (log?.low ?? 1);
  const high = hasNewer ? (log?.high ?? 0) : Number.POSITIVE_INFINITY;
  const expected = messages.filter(({ seq }) => low <= number(seq) && number(seq) <= high);
  compare(`the messages of ${id}`, log?.messages.map(shownOf) ?? [], expected.map(expectedOf));
  compare(`the timeline of ${id}`, conversation.timeline().map(shownOf), rowsOf(expected, undefined, blocked));
  compare(`the members of ${id}`, members, wire.members ?? 0);

  for (const root of view.roots) {
    const replies = conversation.timeline(root);
    const from = Math.min(low, replies[0]?.seq ?? low);
    const covered = messages.filter(({ seq }) => from <= number(seq) && number(seq) <= high);
    compare(`thread ${root} of ${id}`, replies.map(shownOf), rowsOf(covered, root, blocked));
  }
}

function checkReceipts(user: string, conversation: Conversation, view: View, chat: Chat): void {
  const { receipts, firstVisible, hadBlockWith } = chat;
  for (const [seq, { read = [], delivered = [] }] of receipts) {
    const message = conversation.find(seq);
    // The client fetches the cursors of a thread when that is opened, and only for the user's own replies.
    const isKnown =
      message?.thread === undefined ||
      (message.sender === user &&
        (view.isWhole || (conversation.peer !== undefined && message.thread === [...view.roots].at(-1))));
    if (message === undefined || !isKnown) continue;
    // The server forgets how far a member has read a thread that the member has cleared, and tells nobody.
    if (message.thread !== undefined && Object.values(firstVisible).some((first) => first > seq)) continue;

    const isComparable = (member: string): boolean => !hadBlockWith.includes(member);
    const others = (users: string[]): string[] => users.filter((other) => other !== user && isComparable(other));
    const which = `${seq} in ${conversation.id}`;
    compare(`the readers of ${which}`, conversation.readers(message).filter(isComparable).sort(), others(read));

    // The client only counts the recipients, so each member with a block may add one.
    const least = others([...read, ...delivered]).length;
    const received = conversation.receipts(message).delivered;
    compare(`the recipients of ${which}`, received, Math.min(Math.max(received, least), least + hadBlockWith.length));
  }
}

function checkThreads(client: Client, { conversation: { id }, threads }: Chat, blocked: string[]): void {
  const shown = client.threads.list(id).map(({ root, replies, lastSeq, read, unread, following, message }) => ({
    root,
    replies,
    lastSeq,
    read,
    unread,
    following,
    message: message && shownOf(message),
  }));
  const expected = threads.map(({ root, summary, read, unread, following = false, message }) => ({
    root: number(root),
    replies: summary?.replies ?? 0,
    lastSeq: number(summary?.lastSeq),
    read: number(read),
    unread: number(unread),
    following,
    message: message && quoteOf(message, blocked),
  }));
  compare(`the threads of ${id}`, shown, expected);
}

/** Neither the store's cache nor a search has text that the server no longer shows. */
async function checkErased(client: Client, store: Store, truth: Truth): Promise<void> {
  const wordsOf = (value: unknown): string[] => JSON.stringify(value).match(/word\d+x/g) ?? [];
  const check = (place: string, value: unknown, allowed: Set<string>): void => {
    const word = wordsOf(value).find((one) => !allowed.has(one));
    if (word !== undefined) throw new Violation("TextErased", `${place} has ${word}`);
  };

  const kept = new Set(wordsOf(truth));
  for (const [place, value] of await store.list("cache/")) check(place, value, kept);

  // The store keeps what blocked users wrote, but a search does not find it.
  const blocked = truth.blocks.users?.users ?? [];
  const inGroups = truth.chats.flatMap(({ conversation, messages }) =>
    conversation.id.startsWith("g:") ? messages : [],
  );
  for (const word of wordsOf(inGroups.filter((message) => isConcealed(message, blocked)))) kept.delete(word);
  check("a search", await client.searchOffline("word"), kept);
}

function isConcealed({ gone, sender = "" }: WireMessage, blocked: string[]): boolean {
  return (gone !== undefined && gone.how !== "GONE_HOW_RECALLED") || blocked.includes(sender);
}

/** The rows of a conversation's timeline, or of a thread's. */
function rowsOf(messages: WireMessage[], root: number | undefined, blocked: string[]): object[] {
  return messages
    .filter(({ options }) => number(options?.thread) === (root ?? 0))
    .filter((message) => !isConcealed(message, blocked) || (message.thread?.replies ?? 0) > 0)
    .map((message) => quoteOf(message, blocked));
}

/** A message, or its placeholder. */
function quoteOf(message: WireMessage, blocked: string[]): object {
  const whole = expectedOf(message);
  if (message.gone !== undefined || !isConcealed(message, blocked)) return whole;

  const nothing = { content: undefined, edited: false, reactions: {}, ownReactions: [], pinned: false };
  return { ...whole, ...nothing, gone: "GONE_HOW_BLOCKED" };
}

function shownOf({
  seq,
  at,
  sender,
  content,
  gone,
  edited,
  reactions,
  ownReactions,
  pinned,
  thread,
  replies,
}: Message): object {
  return { seq, at, sender, content, gone, edited, reactions, ownReactions, pinned, thread, replies };
}

function expectedOf({
  seq,
  at,
  sender = "",
  content,
  gone,
  edits = 0,
  reactions = {},
  ownReactions = [],
  pinned = false,
  options,
  thread,
}: WireMessage): object {
  const root = number(options?.thread) || undefined;
  return {
    seq: number(seq),
    at: number(at),
    sender,
    content,
    gone: gone?.how,
    edited: edits > 0,
    reactions,
    ownReactions,
    pinned,
    thread: root,
    replies: thread?.replies ?? 0,
  };
}

function number(value: Long | undefined): number {
  return Number(value ?? 0);
}

/** The evidence is the text around the first difference. */
function compare(what: string, shown: unknown, expected: unknown): void {
  const textOf = (value: unknown): string => JSON.stringify(value, withSortedKeys) ?? "nothing";
  const ours = textOf(shown);
  const theirs = textOf(expected);
  if (ours === theirs) return;

  let equal = 0;
  while (ours[equal] === theirs[equal]) equal += 1;
  const excerpt = (text: string): string => text.slice(Math.max(0, equal - 80), equal + 120);
  throw new Violation("ViewsEqual", `${what}\n  shown:  ${excerpt(ours)}\n  server: ${excerpt(theirs)}`);
}

function withSortedKeys(_key: string, value: unknown): unknown {
  const isObject = typeof value === "object" && value !== null && !Array.isArray(value);
  return isObject ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))) : value;
}
