// All conversations of the account, and how they follow what the server says of them.

import { Backlog } from "../backlog.js";
import { RequestError } from "../link.js";
import { CACHE, CACHE_FORMAT, type Transaction } from "../store/storage.js";
import { Table } from "../store/table.js";
import type { WireConversation } from "../wire.js";
import type { Context } from "./context.js";
import { Conversation, type ConversationRow } from "./conversation.js";
import { Log } from "./log.js";

const PAGE = 100;
/** The top of the list is stored once more, so that it shows before thousands of rows are read. */
const FIRST_SCREEN = `${CACHE}firstScreen/${CACHE_FORMAT}`;
const FIRST_SCREEN_ROWS = 30;

export class ConversationList {
  readonly all = new Map<string, Conversation>();
  /** Those that are shown. */
  readonly open = new Set<string>();
  readonly table: Table<ConversationRow>;
  /** Those whose counts only the server knows, and which wait to be fetched. */
  readonly stale = new Backlog((id) => this.refresh(id));
  /** Whether there is a first screen, from the store or the server. */
  hasFirstPage = false;

  /** `updated` is called with a conversation that the server has described, and says whether it has new revisions. */
  constructor(
    private readonly context: Context,
    private readonly updated: (conversation: Conversation, isRevised: boolean) => void,
  ) {
    const rowOf = (id: string): ConversationRow | undefined => {
      const conversation = this.all.get(id);
      return conversation !== undefined && (conversation.head > 0 || conversation.draft !== "") ? conversation.row() : undefined;
    };
    const firstScreen = () => this.sorted().slice(0, FIRST_SCREEN_ROWS).filter(({ head }) => head > 0).map((one) => [one.id, one.row()]);
    this.table = new Table(context.storage, "conversations", rowOf, () => context.storage.touch(FIRST_SCREEN, firstScreen));
  }

  /** A conversation; one that has not begun is empty. */
  get(id: string): Conversation {
    const conversation = this.all.get(id) ?? new Conversation(id, this.context.user);
    this.all.set(id, conversation);
    return conversation;
  }

  /** Those of the list, in no order. */
  listed(): Conversation[] {
    return [...this.all.values()].filter(({ listed, head, group, outgoing }) => outgoing.length > 0 || (listed && (head > 0 || group !== undefined)));
  }

  /** Those of the list, pinned ones first, then the newest. */
  sorted(): Conversation[] {
    const timeOf = ({ at, outgoing }: Conversation): number => Math.max(at, outgoing.at(-1)?.at ?? 0);
    return this.listed().sort((a, b) => Number(b.pinned) - Number(a.pinned) || timeOf(b) - timeOf(a) || (a.id < b.id ? 1 : -1));
  }

  async restoreFirstScreen(transaction: Transaction): Promise<void> {
    // If it is damaged, the same rows follow with the others.
    const rows = (await transaction.get<[string, ConversationRow][]>(FIRST_SCREEN).catch(() => undefined)) ?? [];
    for (const [id, row] of rows) this.restore(id, row);
    if (rows.length > 0) this.announcePage();
  }

  restore(id: string, row: ConversationRow): void {
    // One of the first screen may have been changed since.
    if (this.get(id).head === 0) this.get(id).restore(row);
  }

  /** Stores a conversation that has changed, and tells the listeners. */
  changed(id: string): void {
    this.table.touch(id);
    this.context.events.emit("messages", id);
    this.context.events.emit("conversations");
  }

  /** Takes what the server says of a conversation. It emits no event, since a page has many. */
  update(wire: WireConversation): void {
    const conversation = this.get(wire.id);
    const { first, revision } = conversation;

    if (!conversation.update(wire)) this.stale.add(wire.id);
    if (conversation.first > first) this.trim(wire.id, conversation.first);
    this.table.touch(wire.id);
    this.updated(conversation, conversation.revision > revision);
  }

  /** Erases the messages before `first`. */
  trim(id: string, first: number): void {
    const conversation = this.get(id);
    conversation.first = Math.max(conversation.first, first);
    conversation.editCopies((message) => (message.seq < first ? undefined : message));

    conversation.log?.trim(first);
    this.context.archive.trim(id, first);
    if (conversation.log !== undefined) this.context.events.emit("messages", id);
  }

  /** Erases a message that the user has deleted for the user alone. */
  hide(id: string, seq: number): void {
    this.context.archive.hide(id, seq);
    const conversation = this.all.get(id);
    if (conversation === undefined) return;

    conversation.editCopies((message) => (message.seq === seq ? undefined : message));
    conversation.log?.hide(seq);
    this.recount(id);
    this.changed(id);
  }

  /** Erases a conversation that the user is no longer in. Its unsent messages stay. */
  remove(id: string): void {
    this.context.archive.remove(id);
    const conversation = this.all.get(id);
    if (conversation === undefined) return;

    conversation.rewind();
    conversation.listed = false;
    conversation.draft = "";
    conversation.log = this.open.has(id) ? new Log() : undefined;
    if (!this.open.has(id) && conversation.outgoing.length === 0) this.all.delete(id);
    this.changed(id);
  }

  /** A message is gone or was read. Only the server knows whether it counted as unread. */
  recount(id: string): void {
    const conversation = this.all.get(id);
    if (conversation !== undefined && conversation.unread + conversation.threadUnread > 0) this.stale.add(id);
  }

  /** Fetches the newest conversations, for the first screen. */
  async fetchFirstPage(): Promise<void> {
    const page = await this.context.request("conversationList", { limit: PAGE });
    for (const wire of page.conversations ?? []) this.update(wire);
    this.announcePage();
  }

  /** Replaces the list with the server's, which after a restore from a backup may be older. */
  async fetchAll(): Promise<void> {
    const unseen = new Map([...this.all.values()].map(({ id, head }) => [id, head]));

    let after = "";
    do {
      const page = await this.context.requestInBackground("conversationList", { after, limit: PAGE });
      for (const wire of page.conversations ?? []) {
        // A head that has moved since was pushed, and may be newer than the page.
        const conversation = this.get(wire.id);
        if (conversation.head !== (unseen.get(wire.id) ?? 0)) this.stale.add(wire.id);
        if (unseen.delete(wire.id)) conversation.rewind();
        this.update(wire);
      }
      this.announcePage();
      after = page.next ?? "";
    } while (after !== "");

    for (const [id, head] of unseen) {
      // One that is open may only be hidden from the list.
      if (this.open.has(id)) this.stale.add(id);
      else if (head > 0 && head === this.all.get(id)?.head) this.remove(id);
    }
  }

  announcePage(): void {
    const isFirst = !this.hasFirstPage;
    this.hasFirstPage = true;
    if (isFirst) this.context.events.emit("state");
    this.context.events.emit("conversations");
  }

  private async refresh(id: string): Promise<void> {
    const head = this.all.get(id)?.head ?? 0;
    try {
      this.update(await this.context.requestInBackground("conversationGet", { conversation: id }));
      this.changed(id);
    } catch (error) {
      // After any other failure, the next sync reports the conversation.
      const isGone = error instanceof RequestError && error.errorName === "ConversationNotFound";
      if (isGone && head > 0 && head === this.all.get(id)?.head) this.remove(id);
    }
  }
}
