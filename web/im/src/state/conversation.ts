// State of one conversation for one user.

import { groupOf, peerOf } from "../ids.js";
import { readMessage, threadOf, type Log, type Message } from "./log.js";
import { long, type Content, type Options, type WireConversation } from "../wire.js";

/** Cursors of others kept for one conversation. */
const CURSORS_MAX = 500;

/** The bits of a conversation's `marks` that this client gives a meaning. */
export const MARKS = { unread: 2, archived: 4 } as const;

/** A message of one's own that is not acknowledged yet. */
export interface Outgoing {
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
  /** Present until its file is uploaded. `content` has only the file's name and size so far. */
  upload?: { name: string; id?: string; sentBytes: number };
}

/** A thread, as the user sees it. */
export interface Thread {
  /** The `seq` of the message that it begins with. */
  root: number;
  /** That message, if the user can see it. */
  message: Message | undefined;
  replies: number;
  /** The `seq` of the newest reply. */
  lastSeq: number;
  /** The `seq` up to which the user has read the replies. */
  read: number;
  unread: number;
  following: boolean;
}

/** The stored form of a conversation. */
export type ConversationRow = Partial<Conversation> & { peerCursor: Cursor | undefined };

/** A member's delivery and read cursors. */
export interface Cursor {
  read: number;
  delivered: number;
}

/** Where a conversation stands. Everything is kept up to date by the client; take it as read-only. */
export class Conversation {
  /** The other one, in a private conversation. */
  readonly peer: string | undefined;
  /** The group, in a group's. */
  readonly group: string | undefined;
  /** The name of the group, or of the peer's profile. It may be empty. */
  title = "";
  avatar = "";
  head = 0;
  /** The first message that the user can see. */
  first = 1;
  revision = 0;
  /** The time of the last message, or of joining if that was later. */
  at = 0;
  read = 0;
  /** The server does not have `read` yet. */
  hasUnsentRead = false;
  delivered = 0;
  unread = 0;
  /** Unread replies in the threads that the user follows. `unread` leaves all replies out. */
  threadUnread = 0;
  members = 0;
  pinned = false;
  /** The user's own marks, as bits. */
  marks = 0;
  /** Not counted in badges until then, in milliseconds since 1970; 0: it is. */
  mutedUntil = 0;
  /** What was begun to be written, here or on another device. */
  draft = "";
  /** The local draft is newer than the server's. */
  drafting = false;
  /** An unread message means the user. */
  mentioned = false;
  listed = true;
  role: string | undefined;
  last: Message | undefined;
  /** The messages; only while it is open, and for some time after. */
  log: Log | undefined;
  outgoing: Outgoing[] = [];
  readonly cursors = new Map<string, Cursor>();
  /** The threads that were fetched, by root. */
  readonly threads = new Map<number, Thread>();

  constructor(
    readonly id: string,
    private readonly me: string,
  ) {
    this.peer = peerOf(id, me);
    this.group = groupOf(id);
  }

  /** Whether the user has marked it as unread, or archived it. */
  isMarked(mark: keyof typeof MARKS): boolean {
    return (this.marks & MARKS[mark]) !== 0;
  }

  /** The messages to show, ascending: those outside threads, or with `root` the replies in that thread. */
  timeline(root?: number): Message[] {
    if (root !== undefined) return this.log?.replies(root) ?? [];
    return this.log?.messages.filter(({ thread }) => thread === undefined) ?? [];
  }

  /** The unacknowledged messages that follow `timeline(root)`. */
  unsent(root?: number): Outgoing[] {
    return this.outgoing.filter(({ options }) => threadOf(options) === root);
  }

  /** Takes what the server says of it. The head never goes back: false if a push was ahead of this. */
  update(wire: WireConversation): boolean {
    const head = long(wire.head);
    this.first = Math.max(1, this.first, long(wire.first), long(wire.firstVisible));
    this.revision = Math.max(this.revision, long(wire.revision));
    this.read = Math.max(this.read, long(wire.read));
    this.delivered = Math.max(this.delivered, long(wire.delivered));
    this.title = wire.title ?? "";
    this.avatar = wire.avatar ?? "";
    this.members = wire.members ?? 0;
    this.pinned = wire.pinned ?? false;
    this.marks = wire.marks ?? 0;
    this.mutedUntil = long(wire.mutedUntil);
    if (!this.drafting) this.draft = wire.draft ?? "";
    this.role = wire.role;
    if (this.peer !== undefined) this.cursor(this.peer, { read: long(wire.peerRead), delivered: long(wire.peerDelivered) });
    if (head < this.head) return false;

    this.listed = wire.listed ?? false;
    this.head = head;
    this.at = long(wire.activeAt ?? wire.at);
    this.unread = this.read >= head ? 0 : long(wire.unread);
    this.threadUnread = long(wire.threadUnread);
    this.mentioned = this.read < head && (wire.mentioned ?? false);

    const last = wire.last && readMessage(wire.last);
    if (last === undefined || last.seq !== this.last?.seq || last.revision >= this.last.revision) this.last = last;
    return true;
  }

  /** Counts a message that is new. `isSentNow`: it is known not to be a scheduled one, which reads nothing. */
  saw(message: Message, isSentNow = false): void {
    if (message.seq <= this.head) return;
    const hadPeerReadAll = this.receipts(this.head).read > 0;
    this.head = message.seq;
    this.at = Math.max(this.at, message.at);
    this.last = message;
    this.listed = true;
    if (message.thread !== undefined || message.seq <= this.read) return;

    if (message.sender === this.me) {
      if (isSentNow || this.unread === 0) this.readTo(message.seq);
      return;
    }
    const { mentions, mentionAll, noUnread } = message.options;
    // As on the server, a group's notices have no sender and do not count.
    if (message.sender !== "" && noUnread !== true) this.unread += 1;
    if (mentionAll === true || mentions?.includes(this.me) === true) this.mentioned = true;
    // Sending reads all before it, unless the message was scheduled. Where that matters, the server must say.
    if (message.sender === this.peer && hadPeerReadAll) this.cursor(message.sender, { read: message.seq, delivered: message.seq });
  }

  /** Takes a message that was changed. */
  changed(message: Message): void {
    this.editCopies((old) => (old.seq === message.seq && old.revision <= message.revision ? message : old));
    this.revision = Math.max(this.revision, message.revision);
    this.log?.change(message);
  }

  /** Changes the copies of single messages that lie outside the log. `undefined` removes one. */
  editCopies(change: (message: Message) => Message | undefined): void {
    this.last &&= change(this.last);
    for (const thread of this.threads.values()) thread.message &&= change(thread.message);
  }

  /** Forgets what the server has said of its messages, so that `update` may go back. */
  rewind(): void {
    Object.assign(this, { head: 0, first: 1, revision: 0, delivered: 0, unread: 0, threadUnread: 0, mentioned: false, last: undefined });
    if (!this.hasUnsentRead) this.read = 0;
    this.cursors.clear();
    this.threads.clear();
  }

  /** What is stored of it. */
  row(): ConversationRow {
    const { id: _id, me: _me, peer, group: _group, log: _log, outgoing: _outgoing, threads: _threads, cursors, ...fields } = this;
    return { ...fields, peerCursor: cursors.get(peer ?? "") };
  }

  restore({ peerCursor, ...fields }: ConversationRow): void {
    Object.assign(this, fields);
    if (peerCursor !== undefined && this.peer !== undefined) this.cursors.set(this.peer, peerCursor);
  }

  /** The user has read up to `seq`, here or elsewhere. */
  readTo(seq: number): void {
    if (seq <= this.read) return;
    this.read = seq;
    if (seq < this.head) return;
    this.unread = 0;
    this.mentioned = false;
  }

  /** Another member's cursor advanced. */
  cursor(user: string, cursor: Cursor): void {
    const known = this.cursors.get(user);
    if (known === undefined && this.cursors.size >= CURSORS_MAX) return;
    this.cursors.set(user, {
      read: Math.max(known?.read ?? 0, cursor.read),
      delivered: Math.max(known?.delivered ?? 0, cursor.delivered, cursor.read),
    });
  }

  /** How many others have read, and received, the message. */
  receipts(seq: number): { read: number; delivered: number } {
    let read = 0;
    let delivered = 0;
    for (const [user, cursor] of this.cursors) {
      if (user === this.me) continue;
      if (cursor.read >= seq) read += 1;
      if (cursor.delivered >= seq) delivered += 1;
    }
    return { read, delivered };
  }
}
