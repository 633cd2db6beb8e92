// Threads: their lists, unread counts and roots.

import { Backlog } from "../backlog.js";
import { canonicalId } from "../ids.js";
import { long, type WireThread } from "../wire.js";
import type { Changes } from "./changes.js";
import { type Context, ignore } from "./context.js";
import type { Conversation, Thread } from "./conversation.js";
import type { ConversationList } from "./conversation_list.js";
import type { History } from "./history.js";
import { readMessage } from "./log.js";
import type { Receipts } from "./receipts.js";
import type { Windows } from "./windows.js";

const THREADS_PAGE = 100;
/** The user's newest replies in a group's thread whose receipts are fetched with it. */
const RECEIPTS_MAX = 10;

/** The threads of conversations. The event `messages` names the conversation in which one has changed. */
export class Threads {
  /** The watched conversations, each with the cursor of its next page: empty after the last. */
  private readonly watched = new Map<string, string | undefined>();
  private readonly stale = new Backlog((id) => this.fetch(id, ""));
  /** By conversation, the thread that was opened last. */
  private readonly opened = new Map<string, number>();
  /** Rises with each page of a list. */
  private pages = 0;

  constructor(
    private readonly context: Context,
    private readonly conversations: ConversationList,
    private readonly history: History,
    private readonly changes: Changes,
    private readonly receipts: Receipts,
    private readonly windows: Windows,
  ) {}

  /** The unread replies in the threads that the user follows, in all listed conversations, muted ones too. */
  unread(): number {
    return this.conversations.listed().reduce((sum, { listed, threadUnread }) => sum + (listed ? threadUnread : 0), 0);
  }

  /** The threads that were fetched, the one with the newest reply first. */
  list(id: string): Thread[] {
    return [...this.conversations.peek(id).threads.values()]
      .filter(({ replies }) => replies > 0)
      .sort((a, b) => b.lastSeq - a.lastSeq);
  }

  /** Keeps the newest 100 threads of a conversation up to date, until `unwatch`. */
  watch(anyId: string): void {
    const id = canonicalId(anyId);
    if (!this.watched.has(id)) this.watched.set(id, undefined);
    this.refresh(id);
  }

  unwatch(id: string): void {
    this.watched.delete(canonicalId(id));
  }

  /** Adds a page of older threads to a watched list; false when there are no more. */
  async more(anyId: string): Promise<boolean> {
    const id = canonicalId(anyId);
    const after = this.watched.get(id);
    if (after !== "") await this.fetch(id, after ?? "");
    return Boolean(this.watched.get(id));
  }

  /** Adds a page of earlier replies to `timeline(root)` while the shared window is open; false if there are none. */
  async older(anyId: string, root: number): Promise<boolean> {
    const id = canonicalId(anyId);
    const hasMore = await this.windows.olderReplies(id, root);
    // It is not worth a failure: until it comes, the replies look unread.
    this.fetchReceipts(id, root).catch(ignore);
    return hasMore;
  }

  /** Marks the replies as read: those that a window has, or all if none has any. */
  async read(anyId: string, root: number): Promise<void> {
    const id = canonicalId(anyId);
    // Before the first sync, only the server knows how far the thread goes.
    if (this.conversations.peek(id).head < root) await this.fetchOne(id, root);

    const conversation = this.conversations.peek(id);
    const thread = conversation.threads.get(root);
    const shown = this.conversations.open.has(id) ? conversation.repliesTo(root).at(-1) : undefined;
    const seq = shown?.seq ?? Math.max(conversation.head, thread?.lastSeq ?? 0);

    const waiting = conversation.waiting.flatMap((change) =>
      change.kind === "read" && change.thread === root ? [change] : [],
    )[0];
    if (seq <= Math.max(waiting?.seq ?? 0, thread?.read ?? 0)) return;
    const count = (waiting?.count ?? 0) + (thread?.following === true ? thread.unread : 0);
    await this.changes.make(id, { kind: "read", seq, thread: root, from: thread?.read ?? 0, count });
  }

  /** Follows a thread, so that its replies count in `threadUnread` and are pushed, or stops that. */
  follow(id: string, root: number, on: boolean): Promise<void> {
    return this.changes.make(id, { kind: "follow", seq: root, on });
  }

  /** The threads of a conversation may have changed. */
  refresh(id: string): void {
    // A reply revises its root, so a conversation without revisions has no threads.
    if (this.watched.has(id) && this.conversations.peek(id).revision > 0) this.stale.add(id);
  }

  /** Pushes may have been missed, such as the receipts of replies. */
  refreshAll(): void {
    for (const id of this.watched.keys()) this.refresh(id);
    for (const [id, root] of this.opened) {
      if (this.conversations.open.has(id)) this.fetchReceipts(id, root).catch(ignore);
      else this.opened.delete(id);
    }
  }

  /** Takes what the server says of a thread. */
  saw({ conversation: id, root, message, summary, read, unread, following, peerRead }: WireThread): void {
    const conversation = this.conversations.get(id);
    if (conversation.peer !== undefined && peerRead !== undefined)
      conversation.threadCursor(long(root), conversation.peer, long(peerRead));

    conversation.sawThread({
      root: long(root),
      message:
        message !== undefined && conversation.canSee(long(root))
          ? this.history.unexpired(id, [readMessage(message)])[0]
          : undefined,
      replies: summary?.replies ?? 0,
      lastSeq: long(summary?.lastSeq),
      read: long(read),
      unread: long(unread),
      following: following ?? false,
    });
  }

  async fetchOne(id: string, root: number): Promise<void> {
    const { pages } = this;
    this.saw(await this.context.request("threadGet", { conversation: id, root: String(root) }));
    // A list that came meanwhile may have been newer.
    if (pages !== this.pages) this.refresh(id);
    this.context.events.emit("messages", id);
  }

  /** Fetches the root of a thread that a window shows. A copy in another window's log may go at any time. */
  fetchRoot({ id, head, threads }: Conversation, root: number): void {
    if (root <= head && !threads.has(root)) this.fetchOne(id, root).catch(ignore);
  }

  /** Fetches how far the others have read the user's replies. */
  async fetchReceipts(id: string, root: number): Promise<void> {
    this.opened.set(id, root);
    const conversation = this.conversations.peek(id);
    const own = conversation.repliesTo(root).filter(({ sender }) => sender === this.context.user);
    if (own.length === 0) return;
    if (conversation.peer !== undefined) return this.fetchOne(id, root);

    // Who has read a reply has read all before it, so going back ends at the first that all have read.
    for (const { seq } of own.slice(-RECEIPTS_MAX).reverse()) {
      const { delivered, unread } = await this.receipts.of(id, seq);
      if (delivered.length + unread.length === 0) return;
    }
  }

  private async fetch(id: string, after: string): Promise<void> {
    const page = await this.context.request("threadList", { conversation: id, after, limit: THREADS_PAGE });
    if (this.watched.has(id) && after === (this.watched.get(id) ?? "")) this.watched.set(id, page.next ?? "");

    const { threads = [], next = "" } = page;
    this.pages += 1;
    if (after === "") {
      // A thread leaves the list with its last reply. The first page has all whose newest reply is as late as its own.
      const low = next === "" ? 1 : long(threads.at(-1)?.summary?.lastSeq);
      this.conversations.peek(id).dropThreads(({ lastSeq }) => lastSeq >= low);
    }
    for (const thread of threads) this.saw(thread);
    this.context.events.emit("messages", id);
  }
}
