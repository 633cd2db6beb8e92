// Message history: pages from the store or the server, and the gaps, revisions and expiry of all windows.

import { Backlog } from "../backlog.js";
import type { Page } from "../store/archive.js";
import { long, type Messages, type RequestFields } from "../wire.js";
import { spellingOf } from "./change.js";
import { type Context, ignore } from "./context.js";
import type { Conversation } from "./conversation.js";
import type { ConversationList } from "./conversation_list.js";
import { Expiry } from "./expiry.js";
import { expired, expiryOf, type Message, readMessage } from "./log.js";

/** A gap in pushed messages may close by itself for this long. */
const GAP_MS = 300;
/** Messages fetched at first, and with each step back. */
export const PAGE = 50;
export const PULL_PAGE = 100;
/** Messages of one window that stay in memory. */
export const LOG_MAX = 5_000;
/** The store has no index of threads, so a stored page of replies is picked from so many messages. */
const STORED_THREAD_SPAN = 1_000;

type PullRange = Pick<RequestFields<"pull">, "from" | "down" | "limit">;

/** Keeps logs, and the stored history, complete. A `thread` is the root whose replies a page is for. */
export class History {
  readonly expiry: Expiry;
  /** Conversations whose messages have changed on the server. */
  readonly revised = new Backlog((id) => this.revise(this.conversations.get(id), true));
  /** Rises with each `reset`. A page from before one must not begin a log: nothing would fetch or store it again. */
  resets = 0;
  private readonly gaps = new Map<string, () => void>();
  /** Conversations whose newest message cannot show in a list. */
  private readonly previews = new Backlog((id) => this.fetchPreview(this.conversations.peek(id)));

  /** `fetched` is called with the messages of each page from the server, and `erased` after an expiry. */
  constructor(
    private readonly context: Context,
    private readonly conversations: ConversationList,
    private readonly fetched: (conversation: Conversation, messages: Message[]) => void,
    private readonly erased: () => void,
  ) {
    this.expiry = new Expiry(context, (id, now) => this.expire(id, now));
  }

  end(): void {
    for (const cancel of this.gaps.values()) cancel();
    this.gaps.clear();
    this.expiry.end();
  }

  get hasStore(): boolean {
    return this.context.storage.isUsable;
  }

  /** A window has other messages, though its conversation is the same. */
  redraw({ id }: Conversation): void {
    this.context.events.emit("messages", id);
  }

  /** The page with `seq` in its middle. */
  async around(conversation: Conversation, thread: number | undefined, seq: number): Promise<Page> {
    const half = spanOf(thread) / 2;
    const stored = await this.context.archive.around(conversation.id, seq, half, half);
    return stored ?? this.pullUp(conversation, thread, Math.max(1, seq - PAGE / 2), PAGE);
  }

  /** The page that begins at `low`. */
  async above(conversation: Conversation, thread: number | undefined, low: number): Promise<Page> {
    const stored = await this.context.archive.around(conversation.id, low, 0, spanOf(thread) - 1);
    return stored ?? this.pullUp(conversation, thread, low, PAGE);
  }

  /** The stored page that ends at `high`, or the newest. */
  storedDown({ id }: Conversation, thread: number | undefined, high?: number): Promise<Page | undefined> {
    return this.context.archive.page(id, spanOf(thread), high);
  }

  /** Pulls the page that begins at `low`. */
  async pullUp(conversation: Conversation, thread: number | undefined, low: number, limit: number): Promise<Page> {
    const { resets } = this;
    const response = await this.pull(conversation, thread, { from: String(low), limit });
    if (resets !== this.resets) return this.pullUp(conversation, thread, low, limit);

    const hasMore = response.next !== undefined;
    const high = hasMore ? long(response.next) - 1 : long(response.head);
    return { ...this.take(conversation, thread, response, low, high), hasMore };
  }

  /** Pulls the page that ends at `high`, or the newest. */
  async pullDown(conversation: Conversation, thread: number | undefined, high?: number): Promise<Page> {
    const { resets } = this;
    const response = await this.pull(conversation, thread, { from: String(high ?? 0), down: true, limit: PAGE });
    // It may have been read before the changes that the reset skips.
    if (resets !== this.resets) return this.pullDown(conversation, thread, high);

    const low = response.next === undefined ? 1 : long(response.next) + 1;
    return this.take(conversation, thread, response, low, high ?? long(response.head));
  }

  /** Takes a message that was pushed or acknowledged. Call it before the conversation counts it. */
  offer(conversation: Conversation, message: Message): void {
    const { id, logs } = conversation;
    // A response has overtaken it, so it is pulled as it is now.
    if (!conversation.canSee(message.seq) || message.seq <= conversation.lastChanged) {
      if (message.seq > conversation.head) this.conversations.stale.add(id);
      this.gap(conversation);
      return;
    }

    const offers = logs.map((log) => log.offer(message));
    if (offers.includes("ahead")) this.gap(conversation);
    for (const log of logs) log.shorten(LOG_MAX);
    this.expiry.note(id, expiryOf(message));

    // Whatever changes a message that is new has a later revision than those known.
    const revision = message.seq > conversation.head ? conversation.revision : logs[offers.indexOf("added")]?.revision;
    if (revision === undefined) this.change(conversation, message);
    else this.context.archive.add(id, { low: message.seq, high: message.seq, messages: [message], revision });
  }

  /** Takes the push of a changed message. */
  change(conversation: Conversation, pushed: Message): void {
    // Pushes do not say which reactions are the user's. The old ones stand in until the revisions are fetched.
    const old = conversation.findInLogs(pushed.seq);
    if (old !== undefined && old.revision > 0 && old.revision >= pushed.revision) return;
    const message = { ...pushed, ownReactions: old === undefined ? [] : ownReactionsOf(conversation, old, pushed) };

    conversation.changed(message);
    this.context.archive.change(conversation.id, [message]);
    this.checkPreview(conversation);
  }

  /** Something is missing: it may be in flight, else it is pulled. */
  gap(conversation: Conversation): void {
    const { id } = conversation;
    if (this.gaps.has(id)) return;

    const look = (): void => {
      this.gaps.delete(id);
      if (conversation.logs.some((log) => log.lacks(Math.max(conversation.head, log.reached))))
        this.catchUp(conversation);
    };
    this.gaps.set(id, this.context.host.after(GAP_MS, look));
  }

  /** Has each window pull what it lacks. After a failure, the next push or sync asks again. */
  catchUp({ windows }: Conversation): void {
    for (const window of windows) window.catchUp().catch(ignore);
  }

  /** Messages may have lost their rows: windows page on, and the list looks for an earlier message. */
  refill(conversation: Conversation): void {
    for (const window of conversation.windows) window.fill().catch(ignore);
    this.checkPreview(conversation);
  }

  checkPreview({ id, lacksPreview }: Conversation): void {
    if (lacksPreview) this.previews.add(id);
  }

  /** Fetches the changes of the messages that are in memory or stored. */
  async revise(conversation: Conversation, isBackground = false): Promise<void> {
    const { archive, storage, request, requestInBackground } = this.context;
    const { id } = conversation;
    const coverage = storage.writesCache ? await archive.coverage(id) : undefined;

    let after = Math.min(
      ...conversation.logs.map(({ revision }) => revision),
      coverage?.revision ?? Number.POSITIVE_INFINITY,
    );
    for (let more = Number.isFinite(after); more;) {
      const page = await (isBackground ? requestInBackground : request)("revisionsGet", {
        conversation: id,
        after: String(after),
        limit: PULL_PAGE,
      });
      const messages = (page.messages ?? []).map(readMessage);
      const revision = long(page.revision);

      // A description would no longer count as revised.
      const isAhead = messages.some((message) => message.revision > conversation.revision);
      for (const message of messages) conversation.changed(message);
      if (isAhead) this.conversations.threadsChanged(id);
      archive.change(id, messages, { low: after, high: revision });
      for (const log of conversation.logs) {
        if (log.revision >= after) log.revision = Math.max(log.revision, revision);
      }

      this.conversations.changed(id);
      after = revision;
      more = page.more ?? false;
    }
    this.refill(conversation);
  }

  /** Makes up for what an earlier run did not get to: changes that it knew of, and expiry. */
  async checkArchive(): Promise<void> {
    const { archive } = this.context;
    if (archive.isStale) archive.clear();

    const coverages = await archive.coverages();
    for (const [id, { ranges, revision, expiresAt }] of coverages) {
      const { first = 1, revision: latest = 0 } = this.conversations.all.get(id) ?? {};
      if ((ranges[0]?.low ?? first) < first) archive.trim(id, first);
      if (revision < latest) this.revised.add(id);
      if (expiresAt !== undefined) this.expiry.note(id, expiresAt);
    }
    void archive.scrub(coverages.keys());
  }

  /** Drops all history, because changes to it were missed. Open conversations fetch theirs again. */
  reset(): void {
    this.resets += 1;
    this.context.archive.clear();
    for (const { windows } of this.conversations.all.values()) {
      for (const window of windows) window.reset();
    }
  }

  /** The messages without expired content. The others expire in their time. */
  unexpired(id: string, messages: Message[]): Message[] {
    for (const message of messages) this.expiry.note(id, expiryOf(message));
    return messages.map((message) =>
      expiryOf(message) > this.context.serverNow() ? expired(message, 0) : expired(message, this.expiry.now()),
    );
  }

  /** Has the conversation drawn again when a message of its list row or threads expires, or its mute ends. */
  watchTimes({ id, copies, mutedUntil }: Conversation): void {
    for (const message of copies) this.expiry.note(id, expiryOf(message));
    if (mutedUntil > this.context.serverNow() && Number.isSafeInteger(mutedUntil)) this.expiry.note(id, mutedUntil);
  }

  private pull({ id }: Conversation, thread: number | undefined, range: PullRange): Promise<Messages> {
    const replies = thread === undefined ? {} : { thread: String(thread) };
    return this.context.request("pull", { conversation: id, ...replies, ...range });
  }

  private async fetchPreview(conversation: Conversation): Promise<void> {
    const { id, head, revision, lacksPreview } = conversation;
    const { resets } = this;
    if (!lacksPreview) return;

    const stored = await this.storedDown(conversation, undefined, head);
    const isWhole = stored !== undefined && stored.low <= Math.max(conversation.first, head - PAGE + 1);
    const page = isWhole && stored.revision >= revision ? stored : await this.pullDown(conversation, undefined, head);
    if (resets !== this.resets) return this.checkPreview(conversation);

    conversation.sawNewest(this.unexpired(id, page.messages), head, page.revision);
    this.context.events.emit("conversations");
  }

  /** Stores a pulled page, unless it has only one thread's share of its range. */
  private take(
    conversation: Conversation,
    thread: number | undefined,
    response: Messages,
    low: number,
    high: number,
  ): Page {
    const { id } = conversation;
    if (long(response.first) > conversation.first) this.conversations.trim(id, long(response.first));

    const { first } = conversation;
    const visible = (response.messages ?? []).map(readMessage).filter(({ seq }) => conversation.canSee(seq));
    const messages = this.unexpired(id, visible).sort((a, b) => a.seq - b.seq);
    const page = { low: Math.min(Math.max(low, first), high + 1), high, messages, revision: long(response.revision) };
    if (thread === undefined) this.context.archive.add(id, page);
    this.fetched(conversation, messages);
    return page;
  }

  private expire(id: string, now: number): void {
    const { archive } = this.context;
    archive.expire(id, now);
    this.erased();
    void archive
      .coverage(id)
      .then((coverage) => (coverage?.expiresAt ?? 0) > now && this.expiry.note(id, coverage?.expiresAt ?? 0));

    const conversation = this.conversations.all.get(id);
    if (conversation === undefined) return;
    for (const log of conversation.logs) {
      log.expire(now);
      for (const message of log.confirmed) this.expiry.note(id, expiryOf(message));
    }
    conversation.editCopies((message) => expired(message, now));

    this.watchTimes(conversation);
    this.refill(conversation);
    this.conversations.changed(id);
  }
}

/** How many sequence numbers a stored page covers. */
function spanOf(thread: number | undefined): number {
  return thread === undefined ? PAGE : STORED_THREAD_SPAN;
}

/** The user's reactions to a pushed message: the old ones, and those on their way whose count has moved. */
function ownReactionsOf({ waiting }: Conversation, old: Message, pushed: Message): string[] {
  const own = new Set(old.ownReactions);
  for (const change of waiting) {
    if (change.kind !== "react" || change.seq !== old.seq || change.isTried !== true) continue;

    const reaction = spellingOf(change.reaction, change.on ? pushed : old);
    const rise = (pushed.reactions[reaction] ?? 0) - (old.reactions[reaction] ?? 0);
    if (change.on && rise > 0) own.add(reaction);
    if (!change.on && rise < 0) own.delete(reaction);
  }
  return [...own].filter((reaction) => reaction in pushed.reactions);
}
