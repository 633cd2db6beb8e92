// Opens and closes the windows of conversations.
//
// Besides those of views, each conversation has one shared window. A view borrows it with `followsJumps`,
// and `conversation.timeline()` reads it. While it is closed it keeps the newest messages, for the next window.

import { ignore } from "./context.js";
import type { Conversation } from "./conversation.js";
import type { Profiles } from "./profiles.js";
import type { Roster } from "./roster.js";
import type { Typing } from "./typing.js";
import { HANDED_OVER_MAX, TimelineWindow, type WindowParts } from "./window.js";

/** Conversations whose messages stay in memory. */
const LOGS_MAX = 12;

/** Where a window opens. Without options, that is the end of the conversation. */
export interface TimelineOptions {
  /** It has the replies to the message with this `seq`. */
  thread?: number | undefined;
  /** It opens at the message with this `seq`. */
  at?: number | undefined;
  /**
   * Without `at`, the first such view gets the shared window, and a thread opens at a reply to which that has jumped.
   */
  followsJumps?: boolean;
}

interface Parts extends WindowParts {
  profiles: Profiles;
  roster: Roster;
  typing: Typing;
}

export class Windows {
  /** Conversations with a log, the longest unused first. */
  private readonly recent = new Set<Conversation>();
  /** The shared windows that a view shows. */
  private readonly lent = new Set<TimelineWindow>();

  constructor(private readonly parts: Parts) {}

  open(id: string, { thread, at, followsJumps = false }: TimelineOptions): TimelineWindow {
    const conversation = this.parts.conversations.get(id);
    const shared = this.sharedOf(conversation);
    const follows = followsJumps && at === undefined;

    if (follows && thread === undefined && !this.lent.has(shared)) {
      this.lent.add(shared);
      if (!shared.isOpen) this.load(shared, undefined);
      return shared;
    }

    const isHit = follows && thread !== undefined && conversation.find(shared.at ?? 0)?.thread === thread;
    const window = this.create(conversation, thread);
    this.load(window, isHit ? shared.at : at);
    return window;
  }

  /** Adds a page of replies before those that the shared window has; false when there are no more. */
  async olderReplies(id: string, root: number): Promise<boolean> {
    const conversation = this.parts.conversations.peek(id);
    const { log, earlierReplies } = conversation;
    if (log === undefined) return false;

    const window = earlierReplies.get(root) ?? this.create(conversation, root);
    earlierReplies.set(root, window);
    if (window.log?.leadsTo(log) !== true) window.log = log.copy(root);
    return window.older();
  }

  private create(conversation: Conversation, thread: number | undefined): TimelineWindow {
    const window: TimelineWindow = new TimelineWindow(this.parts, conversation, thread, () => {
      const shared = this.sharedOf(conversation);
      if (!conversation.windows.delete(window)) return;

      if (thread === undefined && !shared.isOpen && !window.hasNewer) shared.log = window.log ?? shared.log;
      this.hide(window);
      window.log = undefined;
    });
    conversation.windows.add(window);
    return window;
  }

  private sharedOf(conversation: Conversation): TimelineWindow {
    conversation.shared ??= new TimelineWindow(this.parts, conversation, undefined, () => {
      this.lent.delete(this.sharedOf(conversation));
      // React takes a view away and brings it, or another, at once. That must find the window where it was.
      queueMicrotask(() => this.closeShared(conversation));
    });
    conversation.windows.add(conversation.shared);
    return conversation.shared;
  }

  private closeShared({ shared, earlierReplies }: Conversation): void {
    if (shared === undefined || this.lent.has(shared)) return;

    for (const window of earlierReplies.values()) window.close();
    earlierReplies.clear();
    this.hide(shared);
  }

  private load(window: TimelineWindow, at: number | undefined): void {
    const { conversation, thread } = window;
    const { receipts, threads } = this.parts;
    const isFirst = this.show(window);
    // No log has kept the copy of its root current.
    if (thread !== undefined && conversation.threads.has(thread))
      threads.fetchOne(conversation.id, thread).catch(ignore);

    const load = async (): Promise<void> => {
      if (at === undefined) await window.toEnd();
      else await window.jump(at).then(() => window.catchUp());

      if (isFirst) receipts.stale.add(conversation.id);
      // It is not worth a failure: until they come, the replies look unread.
      if (thread !== undefined) threads.fetchReceipts(conversation.id, thread).catch(ignore);
    };
    window.loaded = load();
    window.loaded.catch(ignore);
  }

  /** Opens a window, and fetches what the head of its view needs. True if it is the conversation's first. */
  private show(window: TimelineWindow): boolean {
    const { conversations, profiles, roster } = this.parts;
    const { conversation } = window;
    const isFirst = !conversations.open.has(conversation.id);
    window.isOpen = true;
    conversations.open.add(conversation.id);
    this.keepRecent(conversation);

    if (conversation.peer !== undefined) {
      void roster.watch([conversation.peer]);
      profiles.want(conversation.peer);
    }
    return isFirst;
  }

  private hide(window: TimelineWindow): void {
    const { id, windows, shared } = window.conversation;
    window.isOpen = false;
    window.clear();
    if (shared?.isOpen === false) shared.log?.shorten(HANDED_OVER_MAX);
    if ([...windows].some(({ isOpen }) => isOpen)) return;

    this.parts.conversations.open.delete(id);
    this.parts.typing.typing(id, false);
  }

  private keepRecent(conversation: Conversation): void {
    this.recent.delete(conversation);
    this.recent.add(conversation);

    for (const oldest of this.recent) {
      if (this.recent.size <= LOGS_MAX) return;
      if (this.parts.conversations.open.has(oldest.id)) continue;

      this.recent.delete(oldest);
      for (const window of oldest.windows) window.log = undefined;
    }
  }
}
