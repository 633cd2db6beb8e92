// The user's read and delivery receipts, and those of the other members.

import { Backlog } from "../backlog.js";
import type { Pacer } from "../pacer.js";
import { long } from "../wire.js";
import type { Changes } from "./changes.js";
import type { Context } from "./context.js";
import { type Conversation, CURSORS_MAX } from "./conversation.js";
import type { ConversationList } from "./conversation_list.js";

/** Delivery receipts go out at most this often. */
const RECEIPT_EVERY_MS = 1_000;
/** While members come and go, their cursors are fetched at most this often. */
const CURSORS_EVERY_MS = 5_000;
/** The conversations of one `deliveredMany`, and the cursors of one page. */
const BATCH_MAX = 100;

/** Who has come how far with a message. Its sender and those who cannot see it are in no list. */
export interface MessageReceipts {
  read: string[];
  /** Received, but not read. */
  delivered: string[];
  /** Neither. */
  unread: string[];
}

export class Receipts {
  /** Conversations whose members' cursors may have moved unheard. */
  readonly stale = new Backlog((id) => this.fetchCursors(this.conversations.peek(id)));
  private readonly undelivered = new Set<string>();
  private isDelivering = false;

  constructor(
    private readonly context: Context,
    private readonly conversations: ConversationList,
    private readonly changes: Changes,
    private readonly pacer: Pacer,
  ) {}

  /** The user has read all of a conversation. */
  read(id: string): void {
    const { head, read, confirmed } = this.conversations.peek(id);
    if (head > read) this.changes.note(id, { kind: "read", seq: head, from: confirmed.read, count: confirmed.unread });
  }

  /** The members of an open group have changed, and no receipt tells of their cursors. */
  refetchCursors({ id, members }: Conversation): void {
    if (members <= CURSORS_MAX) this.pacer.run(`cursors ${id}`, CURSORS_EVERY_MS, () => this.stale.add(id));
  }

  /** Fetches how far the others have come. */
  async fetchCursors(conversation: Conversation): Promise<void> {
    const { id, cursors, exists, departures } = conversation;
    if (!exists) return;
    const left = new Set(cursors.keys());
    let members = 0;

    let after = "";
    for (let count = 0; count < CURSORS_MAX && (count === 0 || after !== ""); count += BATCH_MAX) {
      const page = await this.context.request("cursorsGet", { conversation: id, after, limit: BATCH_MAX });
      for (const { user, read, delivered, visibleFrom } of page.cursors ?? []) {
        left.delete(user);
        members += 1;
        if (user !== this.context.user)
          conversation.cursor(user, { read: long(read), delivered: long(delivered), visibleFrom: long(visibleFrom) });
      }
      // In a group that is too large for receipts, the first page will do.
      after = page.next ?? "";
      if (conversation.members > CURSORS_MAX) break;
    }
    // The response may have a member who has left since.
    if (departures !== conversation.departures) this.refetchCursors(conversation);
    for (const user of after === "" ? left : []) conversation.forgetMember(user);
    // Members come and go unnoticed while a group is not open.
    if (conversation.group !== undefined && members !== conversation.members) this.conversations.stale.add(id);
    this.conversations.changed(id);
  }

  /** Asks who has read a message. For a reply, that is the only way to learn of a group's cursors in its thread. */
  async of(id: string, seq: number): Promise<MessageReceipts> {
    const {
      read = [],
      delivered = [],
      unread = [],
    } = await this.context.request("receiptsGet", { conversation: id, seq: String(seq) });
    const conversation = this.conversations.peek(id);
    const root = conversation.find(seq)?.thread;

    if (root !== undefined) {
      for (const user of read) conversation.threadCursor(root, user, seq);
      this.context.events.emit("messages", id);
    }
    return { read, delivered, unread };
  }

  /** The messages of these conversations have reached the device. */
  received(ids: Iterable<string>): void {
    for (const id of ids) {
      const conversation = this.conversations.all.get(id);
      if (conversation !== undefined && conversation.delivered < conversation.head) this.undelivered.add(id);
    }
    if (this.undelivered.size > 0) this.pacer.run("delivered", RECEIPT_EVERY_MS, () => void this.sendDelivered());
  }

  private async sendDelivered(): Promise<void> {
    if (this.isDelivering) return;
    this.isDelivering = true;

    while (this.undelivered.size > 0) {
      // What has just happened goes before what a sync has found.
      const ids = [...this.undelivered].slice(-BATCH_MAX);
      for (const id of ids) this.undelivered.delete(id);
      // After a failure, the next sync finds them again.
      await this.deliver(ids).catch(() => this.undelivered.clear());
    }
    this.isDelivering = false;
  }

  private async deliver(ids: string[]): Promise<void> {
    const { requestInBackground } = this.context;
    const receipts = ids.map((id) => ({ conversation: id, seq: String(this.conversations.all.get(id)?.head ?? 0) }));

    const [only] = receipts;
    await (only !== undefined && receipts.length === 1
      ? requestInBackground("delivered", only)
      : requestInBackground("deliveredMany", { conversations: receipts }));

    for (const { conversation: id, seq } of receipts) {
      const conversation = this.conversations.all.get(id);
      if (conversation === undefined) continue;
      conversation.delivered = Math.max(conversation.delivered, Number(seq));
      this.conversations.table.touch(id);
    }
  }
}
