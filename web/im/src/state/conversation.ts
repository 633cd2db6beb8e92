// State of one conversation for one user.

import { groupOf, peerOf } from "../ids.js";
import { type Content, long, type Options, type WireConversation } from "../wire.js";
import { MARKS, messageAfter, type OwnState, sharedPartOf, stateAfter, type WaitingChange } from "./change.js";
import type { Attempted } from "./failure.js";
import { expired, Log, type Message, readMessage, threadOf } from "./log.js";
import { hasRow, type IsBlocked, isPreview, isReadable, masked } from "./visibility.js";
import type { TimelineWindow } from "./window.js";
import type { OutgoingFile } from "./outgoing_files.js";

/** Cursors of others kept for one conversation or thread. */
export const CURSORS_MAX = 500;
/** Threads of one conversation whose cursors are kept. */
const THREAD_CURSORS_MAX = 200;
/** Hidden messages that are remembered, against responses and pushes from before their hiding. */
const HIDDEN_MAX = 1_000;

const NOTHING: OwnState = { read: 0, unread: 0, threadUnread: 0, mentioned: false, pinned: false, marks: 0, mutedUntil: 0, draft: "", listed: false };

/** A message of one's own that is not acknowledged yet. */
export interface Outgoing extends Attempted {
  cmid: string;
  content: Content;
  options: Options;
  at: number;
  /** Why it was refused; undefined while it is under way. */
  failure: string | undefined;
  /** The error code of the refusal. */
  failureCode?: number;
  /** The name of that code, such as `Muted`. */
  failureName?: string;
  files?: OutgoingFile[];
  /** Present until all files are uploaded; `sentBytes` counts them all. `content` has only names and sizes so far. */
  upload?: { name: string; id?: string; sentBytes: number; isInterrupted?: boolean };
  /** Present once they are uploaded. If the server loses one before the message is sent, `upload` comes back. */
  uploaded?: { name: string; id: string };
  /** What it has become, once it has left `outgoing` because the server has it. */
  sent?: Message;
  /** The last message that the device had when this one was written. Sending reads no further. */
  seen?: number;
  /** A message that is later than this is not one that `seen` or the options meant. */
  asOf?: number;
}

/** A thread, as the user sees it. */
export interface Thread {
  /** The `seq` of the message that it begins with. */
  root: number;
  /** That message or its placeholder, if the user can see it. */
  message: Message | undefined;
  replies: number;
  /** The `seq` of the newest reply. */
  lastSeq: number;
  /** The `seq` up to which the user has read the replies. */
  read: number;
  unread: number;
  following: boolean;
}

/** A member's delivery and read cursors. */
export interface Cursor {
  read: number;
  delivered: number;
  /** The member joined after the messages before this one. */
  visibleFrom?: number;
}

/** The last message that the event `message` has passed. */
export interface Announced {
  seq: number;
  at: number;
  /** The history was fetched anew, so `seq` may be that of another message. */
  isDoubtful?: boolean;
}

/** What is stored of a conversation, beside its `confirmed` state. */
const STORED = ["title", "avatar", "community", "communityTitle", "knowsCommunity", "head", "first", "revision", "at", "delivered", "members", "role", "countsUnread", "isDescribed", "announced", "longDraft"] as const;

/** The stored form of a conversation. */
export type ConversationRow = Partial<Pick<Conversation, (typeof STORED)[number] | "last"> & OwnState> & {
  peerCursor?: Cursor;
  /** How 0.3.0 noted that the server lacks `read`, or `draft`. */
  hasUnsentRead?: boolean;
  drafting?: boolean;
};

/**
 * Where a conversation stands, with the user's waiting changes. Everything is kept up to date by the client; take it as
 * read-only.
 */
export class Conversation {
  /** The other one, in a private conversation. */
  readonly peer: string | undefined;
  /** The group, in a group's. */
  readonly group: string | undefined;
  /** The name of the group, or of the peer's profile. It may be empty. */
  title = "";
  avatar = "";
  /** The group id of the community whose channel it is. */
  community: string | undefined;
  /** The name of that community. */
  communityTitle = "";
  /** False if it was last described by a server, or to a client, that did not tell channels from groups. */
  knowsCommunity = false;
  head = 0;
  /** The first message that the user can see. */
  first = 1;
  revision = 0;
  /** The time of the last message, or of joining if that was later. */
  at = 0;
  read = 0;
  delivered = 0;
  unread = 0;
  /** Unread replies in the threads that the user follows. `unread` leaves all replies out. */
  threadUnread = 0;
  /** Whether messages count as unread, which they do not in a meeting. Undefined: the server has not said. */
  countsUnread: boolean | undefined;
  members = 0;
  pinned = false;
  /** The user's own marks, as bits. */
  marks = 0;
  /** Not counted in badges until then, in milliseconds since 1970; 0: it is. `client.muted` adds the community's. */
  mutedUntil = 0;
  /** What was begun to be written, here or on another device. */
  draft = "";
  /** An unread message means the user. */
  mentioned = false;
  listed = false;
  role: string | undefined;
  /** The newest message that a list can show. */
  last: Message | undefined;
  /** The windows of its views, and those below. */
  readonly windows = new Set<TimelineWindow>();
  /** The window that a view borrows with `followsJumps`. */
  shared: TimelineWindow | undefined;
  /** By root, the windows with the replies before `shared`. */
  readonly earlierReplies = new Map<number, TimelineWindow>();
  outgoing: Outgoing[] = [];
  readonly cursors = new Map<string, Cursor>();
  /** The threads that were fetched, by root. */
  readonly threads = new Map<number, Thread>();
  announced: Announced | undefined;
  /** The last draft of this device, if the server takes only its beginning. It shows while the server has that. */
  longDraft: string | undefined;
  /** The state as the server has it. The fields of the same names add the waiting changes. */
  confirmed = NOTHING;
  /** Whether the server has described it. Otherwise only pushes have told of it. */
  isDescribed = false;
  /** Rises with each description, so that a response can tell whether it was overtaken. */
  descriptions = 0;
  /** The same for the members whose leaving was pushed. */
  departures = 0;
  /** The newest message that is known to have been changed. A push of it that comes later has its old form. */
  lastChanged = 0;
  private confirmedLast: Message | undefined;
  /** What a list shows if it cannot show `confirmedLast`, and the head and revision at which that was looked for. */
  private standIn: Message | undefined;
  private standInVersion = "";
  private readonly confirmedThreads = new Map<number, Thread>();
  /** By root, how far others have read a thread. */
  private readonly threadCursors = new Map<number, Map<string, number>>();
  private readonly hidden = new Set<number>();
  private changes: WaitingChange[] = [];

  constructor(
    readonly id: string,
    private readonly me: string,
    private readonly hasBlocked: (user: string) => boolean = () => false,
  ) {
    this.peer = peerOf(id, me);
    this.group = groupOf(id);
    if (this.peer !== undefined) this.countsUnread = true;
  }

  /** Whether the server has it for this user, as far as the client knows. */
  get exists(): boolean {
    return this.head > 0 || this.confirmed.listed;
  }

  /** The messages while the shared window is open, and for some time after. */
  get log(): Log | undefined {
    return this.shared?.log;
  }

  /** Those of all its windows. */
  get logs(): Log[] {
    return [...this.windows].flatMap(({ log }) => log ?? []);
  }

  /** Whether `timeline()` ends before the newest message, as after a jump. */
  get hasNewer(): boolean {
    return this.log?.isDetached === true;
  }

  /** Whether the newest message that a list can show has to be looked for. */
  get lacksPreview(): boolean {
    const isUnfit = (message: Message | undefined): boolean => message !== undefined && !isPreview(message, this.isBlocked);
    return isUnfit(this.confirmedLast) && (this.standInVersion !== `${this.head} ${this.revision}` || isUnfit(this.standIn));
  }

  /** The single messages that lie outside the logs. */
  get copies(): Message[] {
    const roots = [...this.confirmedThreads.values()].map(({ message }) => message);
    return [this.confirmedLast, this.standIn, ...roots].filter((message) => message !== undefined);
  }

  /** Whether the user has marked it as unread, or archived it. */
  isMarked(mark: keyof typeof MARKS): boolean {
    return (this.marks & MARKS[mark]) !== 0;
  }

  /** What the shared window shows, ascending: the messages outside threads, or with `root` the replies to that. */
  timeline(root?: number): Message[] {
    const log = this.log ?? this.logs.find((one) => one.has(root));
    if (log === undefined) return [];

    const replies = this.earlierReplies.get(root ?? 0)?.log;
    const earlier = replies?.leadsTo(log) === true ? replies.confirmed.filter(({ seq }) => seq < log.low) : [];
    return this.visible([...earlier, ...log.of(root)]);
  }

  /** Whether the user sees nothing here of what `sender` writes. */
  readonly isBlocked: IsBlocked = (sender) => this.group !== undefined && this.hasBlocked(sender);

  /** The rows that a timeline has for these messages, with the user's waiting changes. */
  visible(messages: Message[]): Message[] {
    const { isBlocked } = this;
    return this.withChanges(messages).flatMap((message) => (hasRow(message, isBlocked) ? masked(message, isBlocked) : []));
  }

  /** Those of these messages whose content shows, as for search hits and pins. */
  readable(messages: Message[]): Message[] {
    return this.withChanges(messages).filter((message) => isReadable(message, this.isBlocked));
  }

  /** A message that is in memory, as a quote shows it: whole, or as its placeholder. */
  message(seq: number): Message | undefined {
    return this.shown(this.find(seq));
  }

  /** The unacknowledged messages that follow `timeline(root)`. */
  unsent(root?: number): Outgoing[] {
    const waiting = this.outgoing.filter(({ options }) => threadOf(options) === root);
    if (waiting.length === 0) return waiting;

    // The push of another tab's message can come before this tab reads that message from the shared outbox.
    const arrived = new Set(this.logs.flatMap((log) => log.of(root).filter(({ sender }) => sender === this.me)).map(({ cmid }) => cmid));
    return waiting.filter(({ cmid, failure }) => failure !== undefined || !arrived.has(cmid));
  }

  /** How many members, apart from the user and its sender, have read and received a message. */
  receipts(of: number | Message): { read: number; delivered: number } {
    const { seq, sender = this.me, thread }: Partial<Message> & { seq: number } = typeof of === "number" ? (this.find(of) ?? { seq: of }) : of;
    const readers = this.readers({ seq, sender, thread });
    const received = [...this.cursors].filter(([user, { delivered }]) => this.isRecipient(user, seq, sender) && delivered >= seq);
    return { read: readers.length, delivered: new Set([...readers, ...received.map(([user]) => user)]).size };
  }

  /** The members, apart from the user and its sender, who have read a message. A reply is read in its thread. */
  readers({ seq, sender, thread }: Pick<Message, "seq" | "sender" | "thread">): string[] {
    const cursors = thread === undefined ? [...this.cursors].map(([user, { read }]) => [user, read] as const) : [...(this.threadCursors.get(thread) ?? [])];
    return cursors.filter(([user, read]) => this.isRecipient(user, seq, sender) && read >= seq).map(([user]) => user);
  }

  /** The messages with the user's waiting changes. */
  readonly withChanges = (messages: Message[]): Message[] => {
    const changes = this.changes.filter((change) => "seq" in change && change.kind !== "read");
    return changes.length === 0 ? messages : messages.flatMap((message) => messageAfter(message, changes) ?? []);
  };

  /** A message as the server has it, if it is in memory. */
  find(seq: number): Message | undefined {
    return this.confirmedLast?.seq === seq ? this.confirmedLast : (this.findInLogs(seq) ?? this.confirmedThreads.get(seq)?.message);
  }

  findInLogs(seq: number): Message | undefined {
    return this.logs.map((log) => log.find(seq)).find(Boolean);
  }

  /** The replies to `root` that any window has, ascending. */
  repliesTo(root: number): Message[] {
    const bySeq = new Map(this.logs.flatMap((log) => log.of(root)).map((reply) => [reply.seq, reply]));
    return [...bySeq.values()].sort((a, b) => a.seq - b.seq);
  }

  /** False for a message that has gone out of the user's sight, which a late response or push may still have. */
  canSee(seq: number): boolean {
    return seq >= this.first && !this.hidden.has(seq);
  }

  /** A time of the server's that the message with this `seq` is not later than. */
  timeOf(seq: number): number | undefined {
    return this.find(seq)?.at || (seq <= this.head && this.at) || undefined;
  }

  /** Up to where the device has the messages, or those of a thread. */
  seen(root?: number): number {
    const open = [...this.windows].flatMap(({ isOpen, log }) => (isOpen && log?.has(root) === true ? log : []));
    const highs = open.map(({ high }) => high);
    const high = highs.length > 0 ? Math.max(...highs) : (this.log?.high ?? this.head);

    const reply = root === undefined ? undefined : this.repliesTo(root).filter(({ seq }) => seq <= high).at(-1);
    return Math.min(this.head, reply?.seq ?? high);
  }

  /** A log that is empty, in front of what follows `high`. */
  newLog(high = 0, thread?: number): Log {
    return new Log(high, this.withChanges, thread);
  }

  /** Takes what the server says of it. The head never goes back: false if a push was ahead of this. */
  update(wire: WireConversation): boolean {
    const head = long(wire.head);
    this.isDescribed = true;
    this.descriptions += 1;
    // It may have been removed unheard.
    if (long(wire.revision) > this.revision) this.setStandIn([], "");
    this.first = Math.max(1, this.first, long(wire.first), long(wire.firstVisible));
    this.revision = Math.max(this.revision, long(wire.revision));
    this.delivered = Math.max(this.delivered, long(wire.delivered));
    this.title = wire.title ?? "";
    this.avatar = wire.avatar ?? "";
    this.community = wire.community || undefined;
    this.communityTitle = wire.communityTitle ?? "";
    this.members = wire.members ?? 0;
    this.role = wire.role;
    if (this.peer !== undefined) this.cursor(this.peer, { read: long(wire.peerRead), delivered: long(wire.peerDelivered) });

    const read = Math.max(this.confirmed.read, long(wire.read));
    const settings = { read, pinned: wire.pinned ?? false, marks: wire.marks ?? 0, mutedUntil: long(wire.mutedUntil), draft: wire.draft ?? "" };
    if (head < this.head) {
      this.confirm(settings);
      return false;
    }

    this.head = head;
    this.at = long(wire.activeAt ?? wire.at);
    const last = wire.last !== undefined && this.canSee(long(wire.last.seq)) ? readMessage(wire.last) : undefined;
    const known = this.confirmedLast;
    if (last === undefined || last.seq !== known?.seq || last.revision >= known.revision) this.confirmedLast = last;

    const isRead = read >= head;
    const counts = { unread: isRead ? 0 : long(wire.unread), threadUnread: long(wire.threadUnread), mentioned: !isRead && wire.mentioned === true };
    this.confirm({ ...settings, ...counts, listed: wire.listed ?? false });
    // Its counts are from before the cursor moved.
    return isRead || read === long(wire.read);
  }

  /** Counts a message that is new. */
  saw(message: Message): void {
    if (message.seq <= this.head) return;
    const isShown = isReadable(message, this.isBlocked);
    const before = [this.standIn, this.confirmedLast].filter((one) => one !== undefined);
    this.setStandIn(isShown ? [] : before, "");

    this.head = message.seq;
    this.at = Math.max(this.at, message.at);
    this.confirmedLast = message;

    const { read, unread, mentioned } = this.confirmed;
    const { mentions, mentionAll, noUnread } = message.options;
    // A group's notices have no sender.
    const isNews = isShown && message.sender !== this.me && message.sender !== "" && message.thread === undefined && message.seq > read;
    const counts = isNews && noUnread !== true && this.countsUnread === true;
    const meansUser = isNews && this.group !== undefined && (mentionAll === true || mentions?.includes(this.me) === true);
    this.confirm({ listed: true, unread: unread + Number(counts), mentioned: mentioned || meansUser });
  }

  /** Takes a message that was changed. */
  changed(message: Message): void {
    this.editCopies((old) => (old.seq === message.seq && old.revision <= message.revision ? message : old));
    this.revision = Math.max(this.revision, message.revision);
    if (message.revision > 0) this.lastChanged = Math.max(this.lastChanged, message.seq);
    for (const log of this.logs) log.change(message);
  }

  /** Takes the newest messages, ascending, as they were at a head and a revision. */
  sawNewest(messages: Message[], head: number, revision: number): void {
    if (revision < this.revision) return;
    this.setStandIn(messages, `${head} ${this.revision}`);
    this.show();
  }

  /** The user has blocked or unblocked somebody. */
  blocksChanged(): void {
    this.standInVersion = "";
    this.show();
  }

  /** Takes a message away that the user has deleted for the user alone. */
  hide(seq: number): void {
    const [oldest = seq] = this.hidden.add(seq);
    if (this.hidden.size > HIDDEN_MAX) this.hidden.delete(oldest);
    this.editCopies((message) => (message.seq === seq ? undefined : message));
    for (const log of this.logs) log.hide(seq);
    this.standInVersion = "";
  }

  /** Changes the copies of single messages that lie outside the logs. `undefined` removes one. */
  editCopies(change: (message: Message) => Message | undefined): void {
    this.confirmedLast &&= change(this.confirmedLast);
    this.standIn &&= change(this.standIn);
    for (const thread of this.confirmedThreads.values()) thread.message &&= change(thread.message);
    this.show();
  }

  /** Takes what the server says of a thread. */
  sawThread(thread: Thread): void {
    this.confirmedThreads.set(thread.root, thread);
    this.show();
  }

  /** Forgets the threads that the server does not list any more. */
  dropThreads(isGone: (thread: Thread) => boolean): void {
    for (const thread of this.confirmedThreads.values()) {
      if (isGone(thread)) this.confirmedThreads.delete(thread.root);
    }
    this.show();
  }

  /** Takes a part of the server's state. */
  confirm(state: Partial<OwnState>): void {
    this.confirmed = { ...this.confirmed, ...state };
    this.show();
  }

  /** The changes that wait, in order. */
  get waiting(): readonly WaitingChange[] {
    return this.changes;
  }

  /** Begins or ends to show a change. */
  setWaiting(change: WaitingChange, isWaiting: boolean): void {
    if (isWaiting && change.kind === "draft") this.longDraft = sharedPartOf(change.draft) === change.draft ? undefined : change.draft;
    const others = this.changes.filter(({ id }) => id !== change.id);
    this.changes = isWaiting ? [...others, change].sort((a, b) => a.order - b.order) : others;
    this.show();
  }

  /** Forgets what the server has said of it, so that `update` may go back. */
  rewind(): void {
    Object.assign(this, { head: 0, first: 1, revision: 0, delivered: 0, lastChanged: 0, isDescribed: false });
    this.confirmedLast = undefined;
    this.setStandIn([], "");
    this.cursors.clear();
    this.threadCursors.clear();
    this.confirmedThreads.clear();
    this.hidden.clear();
    this.confirm(NOTHING);
  }

  /** What is stored of it. The waiting changes have rows of their own. */
  row(): ConversationRow {
    const fields = Object.fromEntries(STORED.map((name) => [name, this[name]]));
    return { ...fields, ...this.confirmed, last: this.confirmedLast, peerCursor: this.cursors.get(this.peer ?? "") };
  }

  restore(row: ConversationRow): void {
    const pick = (names: readonly string[]) => Object.fromEntries(Object.entries(row).filter(([name]) => names.includes(name)));
    Object.assign(this, { isDescribed: true }, pick(STORED));
    this.confirmedLast = row.last && expired(row.last, 0);
    if (row.peerCursor !== undefined && this.peer !== undefined) this.cursors.set(this.peer, row.peerCursor);
    this.confirm(pick(Object.keys(NOTHING)));
    // 0.3.0 stored the draft for a private conversation that has not begun as listed.
    if (row.isDescribed === undefined && this.head === 0 && this.peer !== undefined) this.confirm({ listed: false });
  }

  /** The server has the user's cursor at `seq`. */
  readTo(seq: number): void {
    if (seq > this.confirmed.read) this.confirm(seq < this.head ? { read: seq } : { read: seq, unread: 0, mentioned: false });
  }

  /** Another member's cursor advanced. */
  cursor(user: string, cursor: Cursor): void {
    const known = this.cursors.get(user);
    if (known === undefined && this.cursors.size >= CURSORS_MAX) return;
    const visibleFrom = cursor.visibleFrom ?? known?.visibleFrom;
    this.cursors.set(user, {
      read: Math.max(known?.read ?? 0, cursor.read),
      delivered: Math.max(known?.delivered ?? 0, cursor.delivered, cursor.read),
      ...(visibleFrom !== undefined && visibleFrom > 0 && { visibleFrom }),
    });
  }

  /** Another member's cursor in a thread advanced. */
  threadCursor(root: number, user: string, read: number): void {
    const cursors = this.threadCursors.get(root) ?? new Map<string, number>();
    if (cursors.has(user) || cursors.size < CURSORS_MAX) cursors.set(user, Math.max(cursors.get(user) ?? 0, read));

    // The thread that has been quiet for longest goes first.
    this.threadCursors.delete(root);
    this.threadCursors.set(root, cursors);
    const [oldest = root] = this.threadCursors.keys();
    if (this.threadCursors.size > THREAD_CURSORS_MAX) this.threadCursors.delete(oldest);
  }

  /** A member has left. */
  forgetMember(user: string): void {
    this.cursors.delete(user);
    for (const cursors of this.threadCursors.values()) cursors.delete(user);
  }

  /** Whether a member counts in the receipts of a message. */
  private isRecipient(user: string, seq: number, sender: string): boolean {
    return user !== this.me && user !== sender && (this.cursors.get(user)?.visibleFrom ?? 0) <= seq;
  }

  private setStandIn(messages: Message[], version: string): void {
    this.standIn = messages.filter((message) => this.canSee(message.seq) && isPreview(message, this.isBlocked)).at(-1);
    this.standInVersion = version;
  }

  /** A message with the waiting changes, or its placeholder. */
  private shown(message: Message | undefined): Message | undefined {
    const changed = message && messageAfter(message, this.changes);
    return changed && masked(changed, this.isBlocked);
  }

  /** Sets the public fields: the server's state, with the waiting changes. */
  private show(): void {
    const { changes, head } = this;
    Object.assign(this, changes.reduce((state, change) => stateAfter(state, head, change), this.confirmed));
    if (this.longDraft !== undefined && this.draft === sharedPartOf(this.longDraft)) this.draft = this.longDraft;
    const newest = [this.confirmedLast, this.confirmedLast && this.standIn].find((one) => one && isPreview(one, this.isBlocked));
    this.last = this.shown(newest);

    this.threads.clear();
    for (const [root, thread] of this.confirmedThreads) this.threads.set(root, { ...thread, message: this.shown(thread.message) });
    for (const change of changes) this.showInThread(change);
  }

  private showInThread(change: WaitingChange): void {
    if (change.kind !== "follow" && (change.kind !== "read" || change.thread === undefined)) return;
    const thread = this.threads.get(change.kind === "read" ? (change.thread ?? 0) : change.seq);
    const share = (): number => (thread?.following === true ? thread.unread : 0);
    // After a restart, the threads are not known until they are fetched.
    const before = thread === undefined && change.kind === "read" ? change.count : share();

    if (thread !== undefined && change.kind === "follow") thread.following = change.on;
    if (thread !== undefined && change.kind === "read" && change.seq > thread.read) {
      thread.read = change.seq;
      if (change.seq >= thread.lastSeq) thread.unread = 0;
    }
    this.threadUnread = Math.max(0, this.threadUnread - before + share());
  }
}
