// Threads: their lists, unread counts and earlier replies.

import { Backlog } from "../backlog.js";
import { long, type WireThread } from "../wire.js";
import type { Context } from "./context.js";
import type { Thread } from "./conversation.js";
import type { ConversationList } from "./conversation_list.js";
import type { History } from "./history.js";
import { readMessage } from "./log.js";

const THREADS_PAGE = 100;
const REPLIES_PAGE = 50;

/** The threads of conversations. The event `messages` names the conversation in which one has changed. */
export class Threads {
  /** The watched conversations, each with the cursor of its next page: empty after the last. */
  private readonly watched = new Map<string, string | undefined>();
  private readonly stale = new Backlog((id) => this.fetch(id, ""));
  /** The `seq` up to which each thread is being marked as read. */
  private readonly reading = new Map<string, number>();

  constructor(
    private readonly context: Context,
    private readonly conversations: ConversationList,
    private readonly history: History,
  ) {}

  /** The threads that were fetched, the one with the newest reply first. */
  list(id: string): Thread[] {
    return [...this.conversations.get(id).threads.values()].filter(({ replies }) => replies > 0).sort((a, b) => b.lastSeq - a.lastSeq);
  }

  /** Keeps the newest 100 threads of a conversation up to date, until `unwatch`. */
  watch(id: string): void {
    if (!this.watched.has(id)) this.watched.set(id, undefined);
    this.refresh(id);
  }

  unwatch(id: string): void {
    this.watched.delete(id);
  }

  /** Adds a page of older threads to a watched list; false when there are no more. */
  async more(id: string): Promise<boolean> {
    const after = this.watched.get(id);
    if (after !== "") await this.fetch(id, after ?? "");
    return Boolean(this.watched.get(id));
  }

  /** Adds a page of earlier replies to `timeline(root)` of an entered conversation; false when there are no more. */
  async older(id: string, root: number): Promise<boolean> {
    const { log } = this.conversations.get(id);
    if (log === undefined) return false;
    const earlier = log.earlierReplies.get(root);
    const low = Math.min(log.low, earlier?.low ?? log.low);
    if (low <= root + 1) return false;

    const page = await this.context.request("pull", { conversation: id, thread: String(root), from: String(low - 1), down: true, limit: REPLIES_PAGE });
    // Another call has added the same page.
    if (log.earlierReplies.get(root) !== earlier) return page.next !== undefined;

    const fetched = this.history.unexpired(id, (page.messages ?? []).map(readMessage).reverse());
    const messages = [...fetched, ...(earlier?.messages.filter(({ seq }) => seq >= low) ?? [])];
    log.earlierReplies.set(root, { low: page.next === undefined ? root + 1 : long(page.next) + 1, messages });
    this.context.events.emit("messages", id);
    return page.next !== undefined;
  }

  /** Marks the replies that `timeline(root)` has as read. */
  async read(id: string, root: number): Promise<void> {
    const conversation = this.conversations.get(id);
    const seq = conversation.timeline(root).at(-1)?.seq ?? 0;
    const key = `${id}/${root}`;
    if (seq <= Math.max(this.reading.get(key) ?? 0, conversation.threads.get(root)?.read ?? 0)) return;

    this.reading.set(key, seq);
    try {
      await this.context.request("read", { conversation: id, seq: String(seq), thread: String(root) });
      await this.fetchOne(id, root);
    } finally {
      this.reading.delete(key);
    }
  }

  /** Follows a thread, so that its replies count in `threadUnread` and are pushed, or stops that. */
  async follow(id: string, root: number, on: boolean): Promise<void> {
    await this.context.request("threadFollow", { conversation: id, root: String(root), unfollow: !on });
    await this.fetchOne(id, root);
  }

  /** The threads of a conversation may have changed. */
  refresh(id: string): void {
    // A reply revises its root, so a conversation without revisions has no threads.
    if (this.watched.has(id) && this.conversations.get(id).revision > 0) this.stale.add(id);
  }

  /** Takes what the server says of a thread. */
  saw({ conversation, root, message, summary, read, unread, following }: WireThread): void {
    this.conversations.get(conversation).threads.set(long(root), {
      root: long(root),
      message: message && readMessage(message),
      replies: summary?.replies ?? 0,
      lastSeq: long(summary?.lastSeq),
      read: long(read),
      unread: long(unread),
      following: following ?? false,
    });
  }

  private async fetchOne(id: string, root: number): Promise<void> {
    this.saw(await this.context.request("threadGet", { conversation: id, root: String(root) }));
    this.conversations.stale.add(id);
    this.context.events.emit("messages", id);
  }

  private async fetch(id: string, after: string): Promise<void> {
    const page = await this.context.request("threadList", { conversation: id, after, limit: THREADS_PAGE });
    if (this.watched.has(id) && after === (this.watched.get(id) ?? "")) this.watched.set(id, page.next ?? "");

    for (const thread of page.threads ?? []) this.saw(thread);
    this.context.events.emit("messages", id);
  }
}
