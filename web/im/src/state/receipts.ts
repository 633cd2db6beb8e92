// The user's read and delivery receipts.

import { Backlog } from "../backlog.js";
import { isEnded } from "../link.js";
import type { Pacer } from "../pacer.js";
import type { Context } from "./context.js";
import type { ConversationList } from "./conversation_list.js";

/** Receipts of one conversation go out at most this often. */
const RECEIPT_EVERY_MS = 1_000;
/** The conversations of one `deliveredMany`. */
const BATCH_MAX = 100;

export class Receipts {
  /** Conversations whose read cursor the server lacks. */
  readonly unsentReads = new Backlog((id) => this.sendRead(id));
  private readonly undelivered = new Set<string>();
  private isDelivering = false;

  constructor(
    private readonly context: Context,
    private readonly conversations: ConversationList,
    private readonly pacer: Pacer,
  ) {}

  /** The user has read all of a conversation. */
  read(id: string): void {
    const conversation = this.conversations.get(id);
    if (conversation.head <= conversation.read) return;

    conversation.readTo(conversation.head);
    conversation.hasUnsentRead = true;
    this.conversations.table.touch(id);
    this.context.events.emit("conversations");
    this.pacer.run(`read ${id}`, RECEIPT_EVERY_MS, () => this.unsentReads.add(id));
  }

  /** The messages of these conversations have reached the device. */
  received(ids: Iterable<string>): void {
    for (const id of ids) {
      const conversation = this.conversations.all.get(id);
      if (conversation !== undefined && conversation.delivered < conversation.head) this.undelivered.add(id);
    }
    if (this.undelivered.size > 0) this.pacer.run("delivered", RECEIPT_EVERY_MS, () => void this.sendDelivered());
  }

  private async sendRead(id: string): Promise<void> {
    const conversation = this.conversations.get(id);
    const { read } = conversation;
    try {
      await this.context.request("read", { conversation: id, seq: String(read) });
    } catch (error) {
      // The next run sends it.
      if (isEnded(error)) return;
    }
    conversation.hasUnsentRead = conversation.read > read;
    this.conversations.table.touch(id);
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
    await (only !== undefined && receipts.length === 1 ? requestInBackground("delivered", only) : requestInBackground("deliveredMany", { conversations: receipts }));

    for (const { conversation: id, seq } of receipts) {
      const conversation = this.conversations.all.get(id);
      if (conversation === undefined) continue;
      conversation.delivered = Math.max(conversation.delivered, Number(seq));
      this.conversations.table.touch(id);
    }
  }
}
