// All conversations of the account, and how they follow what the server says of them.

import { Backlog } from "../backlog.js";
import { canonicalId } from "../ids.js";
import { isError } from "../request_error.js";
import { CACHE, CACHE_FORMAT, type Transaction } from "../store/storage.js";
import { Table } from "../store/table.js";
import { long, type WireConversation } from "../wire.js";
import type { Context } from "./context.js";
import { Conversation, type ConversationRow } from "./conversation.js";

const PAGE = 100;
/** The top of the list is stored once more, so that it shows before thousands of rows are read. */
const FIRST_SCREEN = `${CACHE}firstScreen/${CACHE_FORMAT}`;
const FIRST_SCREEN_ROWS = 30;
/** How often a conversation is asked for when other news of it keeps overtaking the response. */
const REFRESH_TRIES_MAX = 3;

export class ConversationList {
  readonly all = new Map<string, Conversation>();
  /** Those that are shown. */
  readonly open = new Set<string>();
  readonly table: Table<ConversationRow>;
  /** Those whose counts only the server knows, and which wait to be fetched. */
  readonly stale = new Backlog((id) => this.refresh(id));
  /** Whether there is a first screen, from the store or the server. */
  hasFirstPage = false;
  /** The stored rows in which 0.3.0 has left a read mark or a draft unsent. */
  readonly unsentRows = new Map<string, ConversationRow>();
  /** Empty conversations that were only looked at, or that were left. They keep their identity in case they begin. */
  private readonly blanks = new Map<string, Conversation>();

  /**
   * `updated` is called with a conversation that the server has described, and says whether it has new revisions, and
   * whether that is its first description. `threadsChanged` is called when its threads or its preview may be others.
   */
  constructor(
    private readonly context: Context,
    private readonly updated: (conversation: Conversation, isRevised: boolean, isNew: boolean) => void,
    readonly threadsChanged: (id: string) => void,
    private readonly hasBlocked: (user: string) => boolean,
  ) {
    const rowOf = (id: string): ConversationRow | undefined => {
      const conversation = this.all.get(id);
      return conversation !== undefined && (conversation.exists || conversation.confirmed.draft !== "")
        ? conversation.row()
        : undefined;
    };
    const firstScreen = () =>
      this.sorted()
        .slice(0, FIRST_SCREEN_ROWS)
        .filter(({ exists }) => exists)
        .map((one) => [one.id, one.row()]);
    this.table = new Table(context.storage, "conversations", rowOf, () =>
      context.storage.touch(FIRST_SCREEN, firstScreen),
    );
  }

  /** A conversation to look at; one that has not begun is empty. */
  peek(anyId: string): Conversation {
    const id = canonicalId(anyId);
    const known = this.all.get(id) ?? this.blanks.get(id);
    const conversation = known ?? new Conversation(id, this.context.user, this.hasBlocked);
    if (!this.all.has(id)) this.blanks.set(id, conversation);
    return conversation;
  }

  /** A conversation to change, which is in `all` from now on. Only the server or a message puts it on the list. */
  get(id: string): Conversation {
    const conversation = this.peek(id);
    this.blanks.delete(conversation.id);
    this.all.set(conversation.id, conversation);
    return conversation;
  }

  /** Those of the list, in no order. */
  listed(): Conversation[] {
    return [...this.all.values()].filter(({ listed, outgoing }) => listed || outgoing.length > 0);
  }

  /** Those of the list, pinned ones first, then the newest. */
  sorted(): Conversation[] {
    const timeOf = ({ at, outgoing }: Conversation): number => Math.max(at, outgoing.at(-1)?.at ?? 0);
    // The server compares user by user, so the separator must come before any letter of an id.
    const keyOf = ({ id }: Conversation): string => id.replaceAll(":", " ");
    return this.listed().sort(
      (a, b) => Number(b.pinned) - Number(a.pinned) || timeOf(b) - timeOf(a) || (keyOf(a) < keyOf(b) ? 1 : -1),
    );
  }

  /** Whether its own mute lasts, or that of its community. */
  isMuted(id: string): boolean {
    const { mutedUntil, community } = this.peek(id);
    const communityMutedUntil = community === undefined ? 0 : this.peek(`g:${community}`).mutedUntil;
    return Math.max(mutedUntil, communityMutedUntil) > this.context.serverNow();
  }

  /** Fetches the groups that an earlier release has left without their communities, and the mutes of unlisted ones. */
  learnCommunities(): void {
    const unknown = new Set<string>();
    for (const { id, group, community, isDescribed, knowsCommunity } of this.all.values()) {
      if (group !== undefined && isDescribed && !knowsCommunity) unknown.add(id);
      if (community !== undefined && !this.peek(`g:${community}`).isDescribed) unknown.add(`g:${community}`);
    }
    for (const id of unknown) this.stale.add(id);
  }

  async restoreFirstScreen(transaction: Transaction): Promise<void> {
    // If it is damaged, the same rows follow with the others.
    const rows = (await transaction.get<[string, ConversationRow][]>(FIRST_SCREEN).catch(() => undefined)) ?? [];
    for (const [id, row] of rows) this.restore(id, row);
    if (rows.length > 0) this.announcePage();
  }

  restore(id: string, row: ConversationRow): void {
    // One of the first screen may have been changed since.
    if (!this.get(id).exists) this.get(id).restore(row);
    if (row.hasUnsentRead === true || row.drafting === true) this.unsentRows.set(id, row);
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
    const { first, revision, isDescribed } = conversation;

    conversation.knowsCommunity = true;
    conversation.countsUnread = wire.noUnread !== true;

    // Joining a group again brings back what was cleared. Only a fresh response can tell that from an old one.
    const seesMore = wire.firstVisible !== undefined && long(wire.firstVisible) < first;
    if (!conversation.update(wire) || seesMore) this.stale.add(wire.id);
    if (conversation.first > first) this.trim(wire.id, conversation.first);
    this.table.touch(wire.id);
    this.updated(conversation, conversation.revision > revision, !isDescribed);
  }

  /** Erases the messages before `first`. */
  trim(id: string, first: number): void {
    const conversation = this.get(id);
    conversation.first = Math.max(conversation.first, first);
    conversation.editCopies((message) => (message.seq < first ? undefined : message));

    const { logs } = conversation;
    for (const log of logs) log.trim(first);
    this.context.archive.trim(id, first);
    this.threadsChanged(id);
    if (logs.length > 0) this.context.events.emit("messages", id);
  }

  /** Erases a message that the user has deleted for the user alone. */
  hide(id: string, seq: number): void {
    this.context.archive.hide(id, seq);
    const conversation = this.all.get(id);
    if (conversation === undefined) return;

    conversation.hide(seq);
    this.threadsChanged(id);
    this.recount(id);
    this.changed(id);
  }

  /** Erases a conversation that the user is no longer in. Its unsent messages stay. */
  remove(id: string): void {
    this.context.archive.remove(id);
    const conversation = this.all.get(id);
    if (conversation === undefined) return;

    this.forget(conversation);
    if (!this.open.has(id) && conversation.outgoing.length + conversation.waiting.length === 0) {
      this.all.delete(id);
      this.blanks.set(id, conversation);
    }
    this.changed(id);
  }

  /** A message is gone or was read. Only the server knows whether it counted as unread, or meant the user. */
  recount(id: string): void {
    const { unread = 0, threadUnread = 0, mentioned = false } = this.all.get(id)?.confirmed ?? {};
    if (unread + threadUnread > 0 || mentioned) this.stale.add(id);
  }

  /** Fetches a conversation. After a failure, the next sync reports it. */
  async refresh(id: string, tries = 1): Promise<void> {
    const conversation = this.peek(id);
    const { head, first, confirmed, descriptions, exists } = conversation;
    const wire = await this.context
      .requestInBackground("conversationGet", { conversation: id })
      .catch((error: unknown) => {
        if (isError(error, "ConversationNotFound")) return undefined;
        throw error;
      });

    // What came meanwhile may be newer than the response, and so may a removal.
    const isOvertaken = conversation.descriptions !== descriptions;
    if (isOvertaken && tries < REFRESH_TRIES_MAX) return this.refresh(id, tries + 1);
    if (wire === undefined) {
      if (exists && !isOvertaken && head === conversation.head) this.remove(id);
      return;
    }

    // The response is later than all that was known before the request. If it has less, the conversation began anew.
    if (!isOvertaken && (long(wire.head) < head || long(wire.firstVisible ?? first) < first)) {
      this.context.archive.remove(id);
      this.forget(conversation);
    }
    if (long(wire.read) < confirmed.read && conversation.confirmed.read === confirmed.read)
      conversation.confirm({ read: 0 });
    this.update(wire);
    this.changed(id);
  }

  /** Fetches the newest conversations, for the first screen, which also waits for `needed`. */
  async fetchFirstPage(needed: Promise<void>): Promise<void> {
    const [page] = await Promise.all([this.context.request("conversationList", { limit: PAGE }), needed]);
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
      const conversation = this.all.get(id);
      if (this.open.has(id)) this.stale.add(id);
      else if (conversation?.exists === true && head === conversation.head) this.remove(id);
    }
  }

  announcePage(): void {
    const isFirst = !this.hasFirstPage;
    this.hasFirstPage = true;
    if (isFirst) this.context.events.emit("state");
    this.context.events.emit("conversations");
  }

  private forget(conversation: Conversation): void {
    conversation.rewind();
    conversation.descriptions += 1;
    conversation.announced &&= { ...conversation.announced, isDoubtful: true };
    for (const window of conversation.windows) {
      window.clear();
      window.log = window.isOpen ? conversation.newLog(0, window.thread) : undefined;
    }
  }
}
