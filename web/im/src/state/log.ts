// Message cache of one conversation: a gapless window, and messages that arrived ahead of it.

import { long, type Content, type Options, type WireMessage } from "../wire.js";

/** Messages kept ahead of a gap; those beyond are pulled with it. */
const AHEAD_MAX = 256;
/** Messages without content are small, and a wall of them must not push others out. So many count as one. */
const GONE_PER_MESSAGE = 10;

/** A message as it stands. */
export interface Message {
  seq: number;
  at: number;
  /** Empty: the server. */
  sender: string;
  cmid: string;
  /** Undefined: taken away, see `gone`. */
  content: Content | undefined;
  /** Why the content is gone: `GONE_HOW_RECALLED`, `GONE_HOW_DELETED`, `GONE_HOW_EXPIRED` or `GONE_HOW_BLOCKED`. */
  gone: string | undefined;
  replyTo: number | undefined;
  options: Options;
  revision: number;
  edited: boolean;
  reactions: Record<string, number>;
  /** Those of `reactions` that the user gave. */
  ownReactions: string[];
  pinned: boolean;
  /** The `seq` of the root, if it is a reply in a thread. */
  thread: number | undefined;
  /** How many replies the thread has whose root it is. */
  replies: number;
  /** Present while it shows a change of the user's that the server has not confirmed. */
  isChanging?: true;
}

/** Makes plain numbers of the wire's. */
export function readMessage(wire: WireMessage): Message {
  const { options } = wire;
  const message: Message = {
    seq: long(wire.seq),
    at: long(wire.at),
    sender: wire.sender ?? "",
    cmid: wire.cmid ?? "",
    content: wire.gone === undefined ? wire.content : undefined,
    gone: wire.gone?.how,
    replyTo: options?.replyTo === undefined ? undefined : long(options.replyTo),
    options: options ?? {},
    revision: long(wire.revision),
    edited: (wire.edits ?? 0) > 0,
    reactions: wire.reactions ?? {},
    ownReactions: wire.ownReactions ?? [],
    pinned: wire.pinned ?? false,
    thread: threadOf(options),
    replies: wire.thread?.replies ?? 0,
  };
  return message.gone === undefined ? message : emptied(message, message.gone);
}

/** What the server keeps of a message whose content is gone. Everything else goes, also what is added later. */
export function emptied({ seq, at, sender, cmid, revision, thread, replies, options }: Message, gone: string): Message {
  const kept = { ...(options.thread !== undefined && { thread: options.thread }), ...(options.noUnread === true && { noUnread: true }) };
  const nothing = { content: undefined, replyTo: undefined, edited: false, reactions: {}, ownReactions: [], pinned: false };
  return { seq, at, sender, cmid, revision, thread, replies, gone, options: kept, ...nothing };
}

/** The root of the thread into which these options send. */
export function threadOf(options: Options | undefined): number | undefined {
  return options?.thread === undefined ? undefined : long(options.thread);
}

/** When the content expires, by the server's clock; infinite if it never does, or is gone. */
export function expiryOf({ at, content, options }: Message): number {
  return content === undefined || options.ttlMs === undefined ? Number.POSITIVE_INFINITY : at + long(options.ttlMs);
}

/** The message without its content, if its time is up. */
export function expired(message: Message, now: number): Message {
  // The stores of 0.3.0 have more than that of one that is gone.
  if (message.gone !== undefined) return emptied(message, message.gone);
  return expiryOf(message) > now ? message : emptied(message, "GONE_HOW_EXPIRED");
}

/** What `offer` made of a message. */
export type Offered = "added" | "ahead" | "known";

/**
 * A window `low..=high` of sequences that are all accounted for; messages hidden from the user are not in `messages`.
 * It has those without a row too: a timeline is read through `Conversation.visible`.
 */
export class Log {
  /** Ascending, as the server has them. */
  confirmed: Message[] = [];
  low: number;
  high: number;
  /** The messages have all changes up to this revision. */
  revision = 0;
  /** Whether it began at a message in the past, and not at the end. */
  isJumped = false;
  /** Whether it ends before the newest message, and so does not take new ones. */
  isDetached = false;
  private readonly ahead = new Map<number, Message>();

  /**
   * A window that is empty, in front of what follows `high`. `withChanges` adds the user's waiting changes. With
   * `thread`, it keeps only the replies to that root.
   */
  constructor(
    high = 0,
    private readonly withChanges = (messages: Message[]): Message[] => messages,
    readonly thread?: number,
  ) {
    this.high = high;
    this.low = high + 1;
  }

  /** Ascending, with the user's waiting changes. */
  get messages(): Message[] {
    return this.withChanges(this.confirmed);
  }

  /** A message as the server has it, if it is here. */
  find(seq: number): Message | undefined {
    return this.confirmed.find((message) => message.seq === seq);
  }

  /** The replies to `root`, or without it the messages outside threads. */
  of(root: number | undefined): Message[] {
    return this.confirmed.filter(({ thread }) => thread === root);
  }

  /** Whether it keeps all that `of(root)` asks for. */
  has(root: number | undefined): boolean {
    return this.thread === undefined || this.thread === root;
  }

  covers(seq: number): boolean {
    return this.low <= seq && seq <= this.high;
  }

  /** Whether it takes new messages, and has not come as far as `seq`. */
  lacks(seq: number): boolean {
    return !this.isDetached && seq > this.high;
  }

  /** Whether it has all that lies between its own beginning and that of `later`. */
  leadsTo(later: Log): boolean {
    return this.low <= later.low && this.high >= later.low - 1;
  }

  /** Another log of the same range, for all messages or for a thread. */
  copy(thread: number | undefined): Log {
    const log = new Log(this.high, this.withChanges, thread);
    log.prepend(this.confirmed, this.low);
    log.revision = this.revision;
    log.isDetached = this.isDetached;
    return log;
  }

  /** The largest sequence heard of, here or ahead. */
  get reached(): number {
    return Math.max(this.high, ...this.ahead.keys());
  }

  /** Takes a message that was pushed. */
  offer(message: Message): Offered {
    if (message.seq <= this.high || this.isDetached) return "known";
    if (message.seq > this.high + 1) {
      if (this.ahead.size < AHEAD_MAX) this.ahead.set(message.seq, message);
      return "ahead";
    }
    if (this.has(message.thread)) this.confirmed.push(message);
    this.high = message.seq;
    this.join();
    return "added";
  }

  /** Takes a page that was pulled upwards from `high + 1`; it accounts for everything up to `to`. */
  extend(page: Message[], to: number): void {
    const fresh = page.filter((message) => message.seq > this.high && this.has(message.thread)).sort((a, b) => a.seq - b.seq);
    this.confirmed.push(...fresh);
    this.high = Math.max(this.high, to);
    this.join();
  }

  /** Takes a page that was pulled downwards from `low - 1`; it accounts for everything from `to`. */
  prepend(page: Message[], to: number): void {
    const fresh = page.filter((message) => message.seq < this.low && this.has(message.thread)).sort((a, b) => a.seq - b.seq);
    this.confirmed.unshift(...fresh);
    this.low = Math.min(this.low, to);
  }

  /** Puts a changed message in the place of the old; false when it is not here, or older. */
  change(message: Message): boolean {
    const waiting = this.ahead.get(message.seq);
    if (waiting !== undefined && waiting.revision < message.revision) this.ahead.set(message.seq, message);

    const index = this.confirmed.findIndex(({ seq }) => seq === message.seq);
    const old = this.confirmed[index];
    if (old === undefined || old.revision > message.revision) return false;
    this.confirmed[index] = message;
    return true;
  }

  /** Takes the content of messages away whose time is up. */
  expire(now: number): void {
    this.confirmed = this.confirmed.map((message) => expired(message, now));
  }

  /** Takes away what lies before `first`. */
  trim(first: number): void {
    this.confirmed = this.confirmed.filter(({ seq }) => seq >= first);
    for (const seq of this.ahead.keys()) {
      if (seq < first) this.ahead.delete(seq);
    }
    this.low = Math.max(this.low, Math.min(first, this.high + 1));
  }

  /** Takes single messages away. */
  hide(seq: number): void {
    this.confirmed = this.confirmed.filter((message) => message.seq !== seq);
    this.ahead.delete(seq);
  }

  /** Whether it has `count` messages. */
  isFull(count: number): boolean {
    return fitting(this.confirmed, count - 1) < this.confirmed.length;
  }

  /** Keeps only the newest `count`. */
  shorten(count: number): void {
    if (this.confirmed.length <= count) return;
    const kept = fitting([...this.confirmed].reverse(), count);
    if (kept === this.confirmed.length) return;
    this.confirmed = this.confirmed.slice(this.confirmed.length - kept);
    this.low = this.confirmed[0]?.seq ?? this.high + 1;
  }

  /** Keeps only the oldest `count`. */
  cutEnd(count: number): void {
    const kept = fitting(this.confirmed, count);
    const firstCut = this.confirmed[kept];
    if (firstCut === undefined) return;
    this.confirmed = this.confirmed.slice(0, kept);
    this.high = firstCut.seq - 1;
    this.isDetached = true;
    this.ahead.clear();
  }

  private join(): void {
    for (let next; (next = this.ahead.get(this.high + 1)) !== undefined; ) {
      if (this.has(next.thread)) this.confirmed.push(next);
      this.high = next.seq;
    }
    for (const seq of this.ahead.keys()) {
      if (seq <= this.high) this.ahead.delete(seq);
    }
  }
}

/** How many of the first `messages` fit into the room of `count`. */
function fitting(messages: Message[], count: number): number {
  let room = count * GONE_PER_MESSAGE;
  for (const [index, { gone }] of messages.entries()) {
    room -= gone === undefined ? GONE_PER_MESSAGE : 1;
    if (room < 0) return index;
  }
  return messages.length;
}

/** The text of a message, or words for what else it is. */
export function words(message: Pick<Message, "content" | "gone">): string {
  const { content } = message;
  if (message.gone === "GONE_HOW_BLOCKED") return "Message from a blocked user";
  if (content === undefined) return message.gone === "GONE_HOW_EXPIRED" ? "Message expired" : "Message withdrawn";
  if (content.text !== undefined) return content.text.text || (content.text.attachments ?? []).map((one) => words({ content: { ...one }, gone: undefined })).join(", ");
  if (content.image !== undefined) return "Image";
  if (content.voice !== undefined) return "Voice message";
  if (content.video !== undefined) return "Video";
  if (content.file !== undefined) return content.file.file?.name || "File";
  if (content.location !== undefined) return content.location.title || "Place";
  if (content.custom !== undefined) return content.custom.summary ?? "Message";
  return "Message";
}
