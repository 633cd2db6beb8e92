// The event `message`: each new message of others once, whether it was pushed or has waited on the server.

import { Backlog } from "../backlog.js";
import { isError } from "../request_error.js";
import { long, type WireThread } from "../wire.js";
import type { Context } from "./context.js";
import type { Announced, Conversation } from "./conversation.js";
import type { ConversationList } from "./conversation_list.js";
import { expired, type Message, readMessage } from "./log.js";
import { isReadable } from "./visibility.js";

const PAGE = 100;

/** Each conversation has a cursor, `announced`. One without begins with what is unread or later than `since`. */
export class Arrivals {
  /** When the application first listened, by the server's clock. Later messages are new, also read ones. */
  since: number | undefined;
  private readonly behind = new Backlog((id) => this.catchUp(id));
  /** The conversations that are catching up, and whether each was asked to meanwhile. */
  private readonly running = new Map<string, boolean>();
  /** Where conversations without a cursor begin. It is noted early, because the application may mark them as read. */
  private readonly starts = new Map<string, number>();
  /** Until a sync is complete, the model may be that of another history. */
  private isPaused = true;

  /** `moved` is called when `since` has changed. */
  constructor(
    private readonly context: Context,
    private readonly conversations: ConversationList,
    private readonly moved: () => void,
  ) {}

  pause(): void {
    this.isPaused = true;
  }

  resume(): void {
    this.isPaused = false;
    this.lookAtAll();
  }

  /** The history is fetched anew. */
  reset(): void {
    this.pause();
    this.starts.clear();
    // The cursors of hidden conversations are lost with their rows.
    this.since = undefined;
    this.moved();
    for (const conversation of this.conversations.all.values()) {
      if (conversation.announced !== undefined)
        this.move(conversation, { ...conversation.announced, isDoubtful: true });
    }
  }

  lookAtAll(): void {
    if (this.isPaused) return;
    const all = [...this.conversations.all.values()];
    if (this.since === undefined && this.context.events.isHeard("message")) {
      this.since = all.reduce((latest, { at }) => Math.max(latest, at), this.context.serverNow());
      this.moved();
    }
    for (const conversation of all) this.look(conversation);
  }

  /** A conversation may have messages that were not announced. */
  look(conversation: Conversation): void {
    if (!this.context.events.isHeard("message") || !conversation.isDescribed) return;
    if (cursorOf(conversation) === undefined) this.startAt(conversation, conversation.confirmed.read);
    if (!this.isPaused && cursorOf(conversation) !== conversation.head) this.behind.add(conversation.id);
  }

  /** A message has come by itself. */
  offer(conversation: Conversation, message: Message): void {
    if (!this.context.events.isHeard("message")) return;
    const cursor = cursorOf(conversation);

    if (cursor === message.seq - 1 && !this.isPaused && !this.running.has(conversation.id)) {
      this.move(conversation, { seq: message.seq, at: message.at });
      this.announce(conversation, message);
      return;
    }
    if (cursor === undefined) this.startAt(conversation, message.seq - 1);
    this.look(conversation);
  }

  private startAt({ id }: Conversation, seq: number): void {
    this.starts.set(id, Math.min(seq, this.starts.get(id) ?? seq));
  }

  /** After a failure, the next message or sync goes on from the cursor. */
  private async catchUp(id: string): Promise<void> {
    const conversation = this.conversations.all.get(id);
    if (conversation === undefined || this.isPaused) return;
    const isRunning = this.running.has(id);
    this.running.set(id, isRunning);
    if (isRunning) return;

    try {
      const isNew = cursorOf(conversation) === undefined ? await this.begin(conversation) : async () => true;
      while (await this.announcePage(conversation, isNew));
    } finally {
      const again = this.running.get(id);
      this.running.delete(id);
      if (again === true) this.look(conversation);
    }
  }

  /** Gives a conversation its cursor, and announces the unread replies before that. Returns which others are new. */
  private async begin(conversation: Conversation): Promise<(message: Message) => Promise<boolean>> {
    const { id, announced } = conversation;
    const read = Math.min(conversation.head, this.starts.get(id) ?? conversation.confirmed.read);
    const since = await this.sinceIn(conversation);
    const start = since === undefined ? read : await this.lastBefore(id, read, since);
    const wasAnnounced = ({ at, seq }: Message): boolean =>
      announced !== undefined && (at < announced.at || (at === announced.at && seq <= announced.seq));

    const threads = await this.unreadThreads(conversation);
    const replies: Message[] = [];
    for (const thread of threads) replies.push(...(await this.repliesUpTo(thread, start)));

    // A reset, a removal or the end of the session has overtaken it.
    if (conversation.announced !== announced || conversation.head < start || this.isPaused) return async () => true;
    this.starts.delete(id);
    this.move(conversation, { seq: start, at: announced?.at ?? 0 });
    for (const reply of replies.filter((one) => !wasAnnounced(one)).sort((a, b) => a.seq - b.seq))
      this.announce(conversation, reply);

    const { head } = conversation;
    const cursors = new Map(threads.map(({ root, read }) => [long(root), long(read)]));
    return async (message) => {
      const { thread, seq } = message;
      if (wasAnnounced(message)) return false;
      if (thread === undefined || seq > head || (since !== undefined && message.at >= since)) return true;

      if (!cursors.has(thread)) {
        // A thread that is refused counts as unread, or it would hold up the conversation for ever.
        const fetched = await this.context
          .requestInBackground("threadGet", { conversation: id, root: String(thread) })
          .catch(() => undefined);
        cursors.set(thread, long(fetched?.read));
      }
      return seq > (cursors.get(thread) ?? 0);
    };
  }

  /** From when on the messages of a conversation without a cursor are new. Undefined: it has none that late. */
  private async sinceIn({ group, at }: Conversation): Promise<number | undefined> {
    const { since } = this;
    if (since === undefined || at <= since) return undefined;
    if (group === undefined) return since + 1;

    // An open history shows what was said before the user joined.
    const fetched = await this.context.requestInBackground("groupGet", { group }).catch((error: unknown) => {
      if (isError(error, "GroupNotFound")) return undefined;
      throw error;
    });
    return fetched?.member && Math.max(since + 1, long(fetched.member.joinedAt));
  }

  /** The last message up to `high` that is from before `time`, or 0. */
  private async lastBefore(id: string, high: number, time: number): Promise<number> {
    for (let from = high; from > 0;) {
      const { messages = [], next } = await this.context.requestInBackground("pull", {
        conversation: id,
        from: String(from),
        down: true,
        limit: PAGE,
      });
      const earlier = messages.filter(({ at }) => long(at) < time).map(({ seq }) => long(seq));
      if (earlier.length > 0) return Math.max(...earlier);
      from = long(next);
    }
    return 0;
  }

  private async unreadThreads({ id, confirmed }: Conversation): Promise<WireThread[]> {
    const found: WireThread[] = [];
    let missing = confirmed.threadUnread;
    let after = "";
    while (missing > 0) {
      const { threads = [], next = "" } = await this.context.requestInBackground("threadList", {
        conversation: id,
        after,
        limit: PAGE,
      });
      for (const thread of threads.filter(({ following, unread }) => following === true && long(unread) > 0)) {
        found.push(thread);
        missing -= long(thread.unread);
      }
      if (next === "") break;
      after = next;
    }
    return found;
  }

  private async repliesUpTo({ conversation, root, read }: WireThread, high: number): Promise<Message[]> {
    const replies: Message[] = [];
    for (let from = long(read) + 1; from <= high;) {
      const page = await this.context.requestInBackground("pull", {
        conversation,
        thread: root,
        from: String(from),
        limit: PAGE,
      });
      replies.push(...(page.messages ?? []).map(readMessage).filter(({ seq }) => seq <= high));
      from = page.next === undefined ? high + 1 : long(page.next);
    }
    return replies;
  }

  /** False when there is no more to do. */
  private async announcePage(
    conversation: Conversation,
    isNew: (message: Message) => Promise<boolean>,
  ): Promise<boolean> {
    const { id, announced, head } = conversation;
    if (announced === undefined || announced.isDoubtful === true || announced.seq >= head || this.isPaused)
      return false;

    const page = await this.context.requestInBackground("pull", {
      conversation: id,
      from: String(announced.seq + 1),
      limit: PAGE,
    });
    const high = Math.min(head, page.next === undefined ? long(page.head) : long(page.next) - 1);
    const messages = (page.messages ?? []).map(readMessage).filter(({ seq }) => seq <= high);
    const fresh: Message[] = [];
    for (const message of messages) {
      if (await isNew(message)) fresh.push(message);
    }
    if (conversation.announced !== announced || this.isPaused || high <= announced.seq) return false;

    // Nothing is awaited from here on, so the cursor is stored together with what the listeners send.
    this.move(conversation, { seq: high, at: messages.at(-1)?.at ?? announced.at });
    for (const message of fresh) this.announce(conversation, message);
    return true;
  }

  private move(conversation: Conversation, announced: Announced): void {
    conversation.announced = announced;
    this.conversations.table.touch(conversation.id);
  }

  private announce({ id, isBlocked }: Conversation, message: Message): void {
    const { user, events, serverNow } = this.context;
    if (message.sender !== user && message.sender !== "" && isReadable(expired(message, serverNow()), isBlocked))
      events.emit("message", id, message);
  }
}

function cursorOf({ announced }: Conversation): number | undefined {
  return announced?.isDoubtful === true ? undefined : announced?.seq;
}
