// Conversation view: its head, its timeline, and beside that a thread's.

import type { Client, Conversation, Message } from "@stoa/im";
import { h, setAttr, setText, show } from "../core/dom";
import { withWords } from "../core/words";
import { openCall } from "./calls/tab";
import { failureText } from "./failure";
import type { ForwardView } from "./write/forward";
import { communityName, statusLine, title, writingText } from "./format";
import { later, loadLater, type Later } from "./load_later";
import { avatar, iconButton, pictureOf } from "./parts";
import type { PinsView } from "./pins";
import { browsing } from "./route";
import { enterThread, leaveThread } from "./thread_route";
import { Timeline, type TimelineHost } from "./timeline";
import { t } from "../words/messages";

/** Where the open thread is noted. `leave` must lead to `showThread(undefined)`. */
export interface ThreadRoute {
  enter: (root: number) => void;
  leave: () => void;
}

/** A conversation on the page. `back` leaves it, on a phone. */
export class ThreadView {
  readonly element = h("div", { class: "conversation" });
  private readonly conversation: Conversation;
  private readonly main: Timeline;
  /** The thread that is open. */
  private side: Timeline | undefined;
  private readonly name = h("h2", { attrs: { dir: "auto" } });
  private readonly about = h("span", { class: "talk-line", attrs: { role: "status" } });
  private readonly face = h("span", { class: "face" });
  private readonly details = h("div", { class: "members", attrs: { hidden: "" } });
  private readonly menuButton = iconButton("more", t("chatActions"), () => void this.carry(this.openMenu()));
  private closeDetails: (() => void) | undefined;
  private pins: PinsView | undefined;
  private forward: ForwardView | undefined;
  private readonly join = h("div", { class: "join-group", attrs: { hidden: "" } });
  private bars: { render: () => void }[] | undefined;
  readonly host: TimelineHost = {
    openThread: (root) => this.openThread(root),
    reveal: (seq) => void this.reveal(seq),
    forward: (message, caption) => this.askWhereTo(message, caption),
    pinned: () => this.refreshPins(),
  };

  constructor(
    private readonly client: Client,
    readonly id: string,
    private readonly back: () => void,
    private readonly open: (id: string) => void,
    private readonly route: ThreadRoute = { enter: (root) => enterThread(browsing, id, root), leave: () => leaveThread(browsing, id) },
  ) {
    this.conversation = client.conversation(id);
    this.main = new Timeline(client, this.conversation, undefined, this.host);
    this.main.element.prepend(this.header(back), this.details);
    this.main.compose.element.before(this.join);
    this.element.append(this.main.element);
    this.render();
    client.threads.watch(id);
    void this.carry(this.main.loaded.then(() => this.refreshPins()));
    if (this.conversation.isMarked("unread")) void this.carry(client.settings.mark(id, "unread", false));
  }

  /** Whether opening it again would lose nothing that the user has begun. A thread comes back with its draft. */
  get isUntouched(): boolean {
    // An open menu or dialog would go on acting on the view that was closed.
    return this.conversation.draft === "" && document.querySelector("dialog[open]") === null;
  }

  /** Takes it away. */
  close(): void {
    this.closeDetails?.();
    this.main.close();
    this.side?.close();
    this.client.settings.flush();
    this.client.threads.unwatch(this.id);
    this.element.remove();
  }

  focus(): void {
    (this.side ?? this.main).focus();
  }

  /** The group has changed. */
  regroup(): void {
    this.render();
    void this.carry(this.refreshPins());
  }

  /** Draws what there is now. */
  render(): void {
    this.renderHead();
    if (later !== undefined) this.bars ??= this.addBars(later);
    for (const bar of this.bars ?? []) bar.render();
    this.pins?.render();
    this.main.render();
    this.side?.render();
  }

  /** Shows one message, however long ago. */
  async reveal(seq: number): Promise<void> {
    const message = await this.main.reveal(seq, (text) => this.fail(text));
    if (message === undefined) return;

    if (message.thread === undefined) {
      // On a narrow screen the thread would cover the message.
      if (!this.main.isInSight) this.route.leave();
    } else if (message.thread === this.side?.root) {
      await this.side.reveal(seq);
    } else {
      this.route.enter(message.thread);
      this.showThread(message.thread, seq);
    }
  }

  /** The head alone: how they are, and whether they write. */
  renderHead(): void {
    const { client, conversation } = this;
    const { peer, group } = conversation;
    const info = group === undefined ? undefined : client.group(group);
    const called = (user: string) => client.name(user);
    const name = title(conversation, info?.name, called);
    const status = peer === undefined ? undefined : client.roster.status(peer);
    // A private conversation has no settings before its first message.
    show(this.menuButton, conversation.exists);
    setText(this.name, name);
    const picture = pictureOf(client, peer);
    if (this.face.dataset["for"] !== `${name} ${status} ${picture}`) {
      this.face.dataset["for"] = `${name} ${status} ${picture}`;
      this.face.replaceChildren(avatar(name, status, peer ?? name, picture));
    }
    const writing = writingText(client.writing(this.id), group !== undefined, called);
    const count = info?.members ?? 0;
    const about = status === undefined ? (count === 0 ? "" : t("memberCount", { count })) : statusLine(status, client.roster.statusText(peer ?? ""));
    setText(this.about, [communityName(client, conversation), writing || about].filter(Boolean).join(" · "));
  }

  /** Marks the messages as read once the reader has reached their end. */
  markRead(): void {
    this.main.markRead();
    this.side?.markRead();
  }

  /** Shows the thread of a message, or none. It opens at the reply `at`, or else at the newest. */
  showThread(root: number | undefined, at?: number): void {
    if (root === this.side?.root) return;
    this.side?.close();
    this.side = root === undefined ? undefined : new Timeline(this.client, this.conversation, root, this.host, at);
    setAttr(this.element, "data-thread", root?.toString());
    if (this.side !== undefined) {
      const close = iconButton("close", t("closeThread"), () => this.route.leave());
      this.side.element.prepend(h("header", { class: "thread-head" }, h("h2", { class: "person", text: t("thread") }), close));
      this.element.append(this.side.element);
    }
    this.render();
    this.focus();
  }

  private openThread(root: number): void {
    this.route.enter(root);
    this.showThread(root);
    this.focus();
  }

  private addBars({ RepliesBar, ChangesBar, JoinBar, ScheduledButton }: Later): { render: () => void }[] {
    const { client, id } = this;
    const replies = new RepliesBar(client, id, (root) => this.openThread(root));
    const changes = new ChangesBar(client, id);
    const scheduled = new ScheduledButton(client, id, (text) => this.fail(text));
    const join = new JoinBar(this.join, client, id, () => this.main.toEnd(), (text) => this.fail(text));
    this.details.after(replies.element);
    this.join.before(changes.element, scheduled.element);
    return [replies, changes, scheduled, join];
  }

  private async refreshPins(): Promise<void> {
    const { PinsView } = await loadLater();
    if (this.pins === undefined) {
      this.pins = new PinsView(this.client, this.id, (seq) => void this.reveal(seq));
      this.details.after(this.pins.element);
    }
    await this.pins.refresh();
  }

  private header(back: () => void): HTMLElement {
    const leave = iconButton("back", t("allConversations"), back);
    leave.classList.add("narrow-only");
    const call = (video: boolean) => void this.carry(openCall(this.client, () => this.client.calls.start(this.id, video)));
    const calls = [iconButton("phone", t("call"), () => call(false)), iconButton("camera", t("videoCall"), () => call(true))];
    for (const button of calls) button.onfocus = button.onpointerenter = () => later?.explainCallButton(button);

    const about = iconButton("people", t(this.conversation.group === undefined ? "about" : "members"), () => {
      show(this.details, this.details.hidden as boolean);
      about.setAttribute("aria-expanded", String(!this.details.hidden));
      void this.carry(this.loadDetails(back));
    });
    about.setAttribute("aria-expanded", "false");
    this.menuButton.classList.add("chat-more");
    this.menuButton.ariaHasPopup = "menu";
    return h("header", { class: "thread-head" }, leave, this.face, h("div", { class: "person" }, this.name, this.about), ...calls, about, this.menuButton);
  }

  private async openMenu(): Promise<void> {
    const { openChatMenu } = await loadLater();
    const open = { id: () => (this.element.isConnected ? this.id : undefined), leave: this.back };
    openChatMenu(this.client, this.id, this.menuButton.getBoundingClientRect(), (error) => this.fail(failureText(error)), open);
  }

  private async askWhereTo(message: Message, caption?: Message): Promise<void> {
    const { ForwardView } = await withWords(import("./write/forward"));
    this.forward ??= new ForwardView(this.client, this.open);
    (this.main.isInSight ? this.details : this.side?.element.firstElementChild)?.after(this.forward.element);
    this.forward.open(message, caption);
  }

  private async loadDetails(leave: () => void): Promise<void> {
    const { showDetails } = await withWords(import("./contacts/details"));
    if (this.element.isConnected) this.closeDetails ??= showDetails(this.details, { client: this.client, conversation: this.conversation, leave, open: this.open });
  }

  private async carry(work: Promise<void>): Promise<void> {
    try {
      await work;
    } catch (error) {
      this.fail(failureText(error));
    }
  }

  private fail(text: string): void {
    (this.main.isInSight ? this.main : (this.side ?? this.main)).fail(text);
  }
}
