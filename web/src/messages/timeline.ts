// A log of messages with its composer: that of a conversation, or of one of its threads.

import type { Client, Conversation, Message, TimelineWindow } from "@stoa/im";
import { h, setText, show } from "../core/dom";
import { acceptFiles } from "../core/drop";
import { arrange } from "../core/rows";
import { t } from "../words/messages";
import type { BubbleActions } from "./bubble";
import { openCall } from "./calls/tab";
import { findCaptions } from "./captions";
import { failureText } from "./failure";
import { loadLater } from "./load_later";
import { onMenuGesture } from "./menu_gesture";
import { TimelineRows } from "./timeline_rows";
import { EndButton, UnreadLine } from "./unread";
import { Compose } from "./write/compose";

/** How far from its end the log may be and still follow new messages, in pixels. */
const FOLLOW_PX = 80;
/** Pages that are fetched to reach the first unread message. */
const UNREAD_PAGES = 10;
/** How near to its top it fetches older messages, and after a jump how near to its end newer ones. */
const OLDER_PX = 240;

/** What the conversation's view does for its timelines. */
export interface TimelineHost {
  openThread: (root: number) => void;
  reveal: (seq: number) => void;
  forward: (message: Message, caption: Message | undefined) => Promise<void>;
  /** A message was pinned, or is no longer. */
  pinned: () => Promise<void>;
  /** May add to the rows of a timeline before they are shown. */
  dress?: (root: number | undefined, rows: HTMLElement[], messages: Message[]) => void;
}

/** The timeline of a conversation, or with a `root` that of the message's thread. It opens at the message `at`. */
export class Timeline {
  readonly element: HTMLElement;
  readonly compose: Compose;
  /** Resolves when its first messages are here. */
  readonly loaded: Promise<void>;
  private readonly view: TimelineWindow;
  private readonly list = h("ol");
  private readonly log: HTMLElement;
  private readonly rows: TimelineRows;
  private readonly unreadLine: UnreadLine | undefined;
  private readonly endButton = new EndButton(() => this.toEnd());
  private readonly failure = h("p", { class: "chat-failure", attrs: { role: "alert", hidden: "" } });
  private readonly resizes = new ResizeObserver(() => this.onResize());
  private isFetching = false;
  /** Counts the calls of `reveal`, of which only the latest shows its message. */
  private reveals = 0;
  private isFollowing = true;
  /** It is yet to be scrolled to the unread line, and nothing counts as read until then. */
  private isOpening: boolean;

  constructor(
    private readonly client: Client,
    private readonly conversation: Conversation,
    readonly root: number | undefined,
    private readonly host: TimelineHost,
    at?: number,
  ) {
    const isThread = root !== undefined;
    this.view = client.openTimeline(conversation.id, { thread: root, at });
    this.loaded = this.view.loaded;
    this.rows = new TimelineRows(client, this.view, this.bubbleActions());
    this.unreadLine = isThread ? undefined : new UnreadLine(conversation);
    this.isOpening = this.unreadLine?.after !== undefined && client.ready;
    this.compose = new Compose(client, conversation, root, {
      sending: () => this.follow(),
      fail: (text) => this.fail(text),
    });

    const logAttrs = { role: "log", "aria-label": t("messages"), tabindex: "0" };
    this.log = h("div", { class: "said-log", attrs: logAttrs, on: { scroll: () => this.onScroll() } }, this.list);
    const attrs = { "aria-label": t(isThread ? "thread" : "conversation"), "data-drop-hint": t("dropFiles") };
    this.element = h(
      "section",
      { class: isThread ? "thread side-thread" : "thread", attrs },
      h("div", { class: "log-area" }, this.log, this.endButton.element),
      this.failure,
      this.compose.element,
    );

    this.resizes.observe(this.log);
    this.resizes.observe(this.list);
    acceptFiles(this.element, (files) => this.compose.element.offsetParent === null || this.compose.addFiles(files));
    onMenuGesture(this.list, "[data-seq]:not(.gone) :is(.bubble, slot)", (bubble, anchor) =>
      this.carry(this.openMenu(Number(bubble.closest<HTMLElement>("[data-seq]")?.dataset.seq), anchor)),
    );

    if (at === undefined) void this.openAtUnread();
    else this.hold();
    this.carry(this.loaded.then(() => (at !== undefined && this.reveals === 0 ? this.reveal(at) : undefined)));
  }

  /** On a narrow screen a thread covers its conversation. */
  get isInSight(): boolean {
    return this.element.clientHeight > 0 && getComputedStyle(this.element).visibility === "visible";
  }

  close(): void {
    this.resizes.disconnect();
    this.compose.close();
    this.view.close();
    this.element.remove();
  }

  focus(): void {
    // On a phone the keyboard would cover the conversation.
    if (matchMedia("(min-width: 44rem) and (min-height: 28rem)").matches) this.compose.focus();
    else this.log.focus({ preventScroll: true });
  }

  /** Draws what there is now. */
  render(): void {
    this.compose.renderReply();
    // Messages that come in or leave above must not move what the reader looks at.
    const anchor = this.isFollowing ? undefined : this.rowInSight();
    const focused = this.log.contains(document.activeElement) ? (document.activeElement as HTMLElement) : undefined;
    const focusedSeq = focused?.closest<HTMLElement>("[data-seq]")?.dataset.seq;
    const messages = this.rows.messages();
    const rows = this.rows.render(messages, this.unreadLine);
    this.host.dress?.(this.root, rows, messages);
    arrange(this.list, rows);

    if (focused?.isConnected === false) this.refocus(Number(focusedSeq), focused);
    else if (focused !== document.activeElement) focused?.focus({ preventScroll: true });
    if (this.isFollowing) this.log.scrollTop = this.log.scrollHeight;
    else if (anchor?.row.isConnected) this.log.scrollTop += anchor.row.getBoundingClientRect().top - anchor.top;
    this.markRead();
    this.fillLog();
  }

  /** Marks the messages as read once the reader has reached their end. */
  markRead(): void {
    this.endButton.render(this.isFollowing, this.log, this.list, this.conversation.read);
    // A timeline that is not on the page yet may be covered by a thread as soon as it is.
    const isAtEnd = !this.isOpening && this.isFollowing && document.visibilityState === "visible" && this.isInSight;
    if (isAtEnd && this.client.ready) this.view.read();
  }

  toEnd(): void {
    this.follow();
    this.render();
    this.focus();
  }

  /**
   * Shows one message, however long ago, and resolves with it. For a reply, a conversation's timeline shows the root.
   * `fail` gets the reason if there is nothing to show.
   */
  async reveal(seq: number, fail = (text: string) => this.fail(text)): Promise<Message | undefined> {
    const { view, root } = this;
    const turn = ++this.reveals;
    // Until it is there, the log neither follows nor counts as read.
    this.hold();
    fail("");

    try {
      const known = this.conversation.message(seq);
      const message = known !== undefined && known.thread !== root ? known : await view.jump(seq);
      const row = (root === undefined && message?.thread) || seq;
      if (row !== seq && turn === this.reveals) await view.jump(row);
      if (turn !== this.reveals || !view.isOpen) return undefined;

      if (message === undefined) fail(t("messageUnavailable"));
      else this.showMessage(row);
      return message;
    } catch (error) {
      fail(failureText(error));
      return undefined;
    }
  }

  fail(text: string): void {
    setText(this.failure, text);
    show(this.failure, text !== "");
  }

  /** Stays where it is, instead of following new messages. */
  private hold(): void {
    this.isFollowing = false;
    this.isOpening = false;
  }

  /** Scrolls to a message that is here, and marks it. */
  private showMessage(seq: number): void {
    this.hold();
    this.render();
    const found = this.log.querySelector(`[data-seq="${seq}"], [data-caption="${seq}"]`)?.closest("li");
    found?.scrollIntoView({ block: "center" });
    found?.classList.add("found");
    // A short log has no scroll event that would fetch what follows.
    this.onScroll();
  }

  /** Fetches the messages back to the first unread one, and scrolls to its line. */
  private async openAtUnread(): Promise<void> {
    const { view, unreadLine, log } = this;
    if (!this.isOpening || unreadLine?.after === undefined) return;
    try {
      await view.loaded;
      for (let pages = 0; pages < UNREAD_PAGES && (view.log?.low ?? 0) > unreadLine.after + 1; pages += 1) {
        if (!this.isOpening || !(await view.older())) break;
      }
    } catch {
      // It opens with what is here.
    }
    if (!this.isOpening || !view.isOpen) return;

    this.render();
    this.isOpening = false;
    if (unreadLine.element.isConnected)
      log.scrollTop += unreadLine.element.getBoundingClientRect().top - log.getBoundingClientRect().top - FOLLOW_PX / 2;
    this.onScroll();
  }

  private bubbleActions(): BubbleActions {
    const { client, host } = this;
    const { id } = this.conversation;
    const explain = async (error: { code?: number }) => (await loadLater()).explainEndedCall(error);
    return {
      reply: (message) => this.compose.answer(message),
      openThread: ({ seq }) => host.openThread(seq),
      react: ({ seq }, reaction) => this.react(seq, reaction),
      openMenu: ({ seq }, anchor, only) => this.carry(this.openMenu(seq, anchor, only)),
      joinCall: () => this.carry(openCall(client, () => client.calls.join(id)).catch(explain)),
      resend: ({ cmid }) => client.outbox.resend(cmid),
      discard: ({ cmid }) => void client.outbox.discard(cmid),
      reveal: host.reveal,
    };
  }

  private async openMenu(seq: number, anchor: DOMRect, only?: "reactions"): Promise<void> {
    const { openMessageMenu } = await loadLater();
    const { client, conversation, host } = this;
    const messages = this.rows.messages();
    const message = messages.find((one) => one.seq === seq);
    if (message === undefined || !this.element.isConnected) return;

    const caption = findCaptions(messages).get(seq);
    await openMessageMenu({
      client,
      conversation,
      message,
      caption,
      anchor,
      only,
      reply: () => this.compose.answer(message),
      openThread: () => host.openThread(seq),
      edit: (text) => this.compose.change(text),
      react: (reaction) => this.react(seq, reaction),
      forward: () => host.forward(message, caption),
      pinned: host.pinned,
      carry: (work) => this.carry(work),
      // The button that opened it may have been drawn again meanwhile.
      closed: () => document.activeElement === document.body && this.refocus(seq),
    });
  }

  private react(seq: number, reaction: string): void {
    // A bubble is not drawn again when only the user's own reactions have arrived.
    const message = this.rows.messages().find((one) => one.seq === seq);
    this.carry(
      this.client.changes.make(this.conversation.id, {
        kind: "react",
        seq,
        reaction,
        on: !message?.ownReactions.includes(reaction),
      }),
    );
  }

  /** From now on the log shows the newest messages. */
  private follow(): void {
    this.isFollowing = true;
    this.isOpening = false;
    if (this.view.hasNewer) this.carry(this.view.toEnd());
  }

  /** A message in sight, and its place. Not the first: that is drawn again when its sender's earlier one comes. */
  private rowInSight(): { row: Element; top: number } | undefined {
    const rows = [...this.list.querySelectorAll("[data-seq]")];
    const { top } = this.log.getBoundingClientRect();
    const row = rows.find((one, index) => index > 0 && one.getBoundingClientRect().bottom > top) ?? rows.at(-1);
    return row && { row, top: row.getBoundingClientRect().top };
  }

  /** A message was drawn again: the focus goes to the button that stands for the one that had it. */
  private refocus(seq: number, lost?: Element): void {
    const buttons = [...this.list.querySelectorAll<HTMLElement>(`[data-seq="${seq}"] button`)];
    const same = buttons.find((button) => button.isEqualNode(lost ?? null));
    (same ?? buttons.find((button) => button.matches(".said-more")))?.focus({ preventScroll: true });
  }

  /** The tray, the panels and a thread take room from the log. */
  private onResize(): void {
    if (this.isFollowing) this.log.scrollTop = this.log.scrollHeight;
    this.markRead();
  }

  private onScroll(): void {
    if (this.isOpening) return;
    const { view, log } = this;
    const below = log.scrollHeight - log.scrollTop - log.clientHeight;
    this.isFollowing = below < FOLLOW_PX && !view.hasNewer;
    this.markRead();

    if (this.isFetching) return;
    if (below < OLDER_PX && view.hasNewer) this.carry(this.fetch(view.newer()));
    else if (log.scrollTop < OLDER_PX && view.hasOlder) this.carry(this.fetch(view.older()));
  }

  /** A log that is not full cannot be scrolled to ask for more, as below a long wall of removed messages. */
  private fillLog(): void {
    const { view, log } = this;
    if (this.isFetching || !view.hasOlder || !this.client.synced) return;
    if (log.clientHeight > 0 && log.scrollHeight <= log.clientHeight) this.carry(this.fetch(view.older()));
  }

  /** Waits for a page, which resolves with whether there are more. */
  private async fetch(page: Promise<boolean>): Promise<void> {
    this.isFetching = true;
    const hasMore = await page.finally(() => {
      this.isFetching = false;
    });
    if (hasMore) this.render();
  }

  private carry(work: Promise<unknown>): void {
    work.catch((error: unknown) => this.fail(failureText(error)));
  }
}
