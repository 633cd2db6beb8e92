// Conversation view: messages and composer.

import type { Client, Content, Conversation, Member, Message, Options } from "@stoa/im";
import { h, setText, show } from "../core/dom";
import { arrange } from "../core/rows";
import { withWords } from "../core/words";
import { openCall } from "./calls/tab";
import { ChangesBar } from "./changes_bar";
import { failureText } from "./failure";
import { bubble, outgoingBubble, signature, type BubbleActions } from "./bubble";
import { Compose } from "./write/compose";
import { acceptFiles } from "../core/drop";
import type { ForwardView } from "./write/forward";
import { UploadRow } from "./write/upload_row";
import { Uploads, type Upload } from "./write/uploads";
import { day, statusLine, title, together, writingText } from "./format";
import { media } from "./media/media";
import { avatar, iconButton, pictureOf, soon, textButton } from "./parts";
import { PinsView } from "./pins";
import { RepliesBar } from "./replies";
import { EndButton, UnreadLine } from "./unread";
import { t } from "../words/messages";

/** How far from its end the log may be and still follow new messages, in pixels. */
const FOLLOW_PX = 80;
/** Pages that are fetched to reach the first unread message. */
const UNREAD_PAGES = 10;
/** How near to its top it fetches older messages, and after a jump how near to its end newer ones. */
const OLDER_PX = 240;

/** A conversation on the page. `back` leaves it, on a phone. */
export class ThreadView {
  readonly element: HTMLElement;
  private readonly conversation: Conversation;
  private readonly list = h("ol");
  private readonly log = h("div", { class: "said-log", attrs: { role: "log", "aria-label": t("messages"), tabindex: "0" } }, this.list);
  private readonly unreadLine: UnreadLine;
  private readonly endButton = new EndButton(() => this.toEnd());
  private readonly compose: Compose;
  private readonly name = h("h2", { attrs: { dir: "auto" } });
  private readonly about = h("span", { class: "talk-line", attrs: { role: "status" } });
  private readonly face = h("span", { class: "face" });
  private readonly failure = h("p", { class: "chat-failure", attrs: { role: "alert" } });
  private readonly drawn = new Map<string, { signature: string; element: HTMLElement }>();
  /** Pictures and players outlive their bubbles, which are drawn anew for each receipt and reaction. */
  private readonly media = new Map<string, { file: string; element: HTMLElement | undefined }>();
  private readonly uploadRows = new WeakMap<Upload, UploadRow>();
  private readonly uploads: Uploads;
  private readonly unlisten: () => void;
  private readonly details = h("div", { class: "members", attrs: { hidden: "" } });
  private closeDetails: (() => void) | undefined;
  private readonly pins: PinsView;
  private forward: ForwardView | undefined;
  private readonly join = h("div", { class: "join-group" });
  private readonly joinText = h("span");
  private readonly repliesBar: RepliesBar;
  private readonly changesBar: ChangesBar;
  /** The root of the thread whose replies are shown instead of the conversation. */
  private root: number | undefined;
  private unfolded = 0;
  private fetching = false;
  private entering: Promise<void>;
  private asked = false;
  private more = true;
  private following = true;
  /** It is yet to be scrolled to the unread line, and nothing counts as read until then. */
  private isOpening = false;
  private readonly actions: BubbleActions = {
    reply: (message) => this.take(() => this.compose.answer(message)),
    openThread: ({ seq }) => this.openThread(seq),
    edit: (message) => this.take(() => this.compose.change(message)),
    recall: (message) => void this.carry(this.client.recall(this.id, message.seq)),
    react: (message, reaction) => void this.react(message, reaction),
    pickReaction: (message) => void this.carry(this.pickReaction(message)),
    report: (message) => this.take(() => void this.carry(this.report(message))),
    joinCall: () => void this.carry(openCall(this.client, () => this.client.calls.join(this.id)).catch(explainEndedCall)),
    forward: (message) => this.take(() => void this.carry(this.askWhereTo(message))),
    pin: ({ seq, pinned }) => this.take(() => void this.carry(this.client.pin(this.id, seq, !pinned).then(() => this.pins.refresh()))),
    hide: ({ seq }) => void this.carry(this.client.hide(this.id, seq)),
    resend: ({ cmid }) => void this.client.resend(this.id, cmid),
    discard: ({ cmid }) => void this.client.discard(this.id, cmid),
    reveal: (seq) => void this.reveal(seq),
    unfold: ({ seq }) => {
      this.unfolded = this.unfolded === seq ? 0 : seq;
      this.render();
      this.list.querySelector<HTMLElement>(`[data-seq="${seq}"] ${this.unfolded === seq ? ".choices button" : ".said-more"}`)?.focus();
    },
  };

  constructor(
    private readonly client: Client,
    readonly id: string,
    back: () => void,
    private readonly open: (id: string) => void,
  ) {
    this.conversation = client.conversation(id);
    this.uploads = Uploads.of(client);
    this.unlisten = this.uploads.on(soon(() => this.element.isConnected && this.render()));
    this.unreadLine = new UnreadLine(this.conversation);
    this.isOpening = this.unreadLine.isNeeded && client.ready;
    this.repliesBar = new RepliesBar(client, id, (root) => this.openThread(root));
    this.changesBar = new ChangesBar(client, id);
    const carry = (work: Promise<void>) => void this.carry(work);
    this.compose = new Compose(client, this.conversation, {
      send: (content, options) => {
        this.follow();
        void client.send(id, content, this.inThread(options));
      },
      upload: (chosen, options) => {
        this.follow();
        this.uploads.add(id, chosen, this.inThread(options));
      },
      edit: ({ seq }, content) => carry(client.edit(id, seq, content)),
      fail: (text) => this.fail(text),
    });
    const ask = textButton(t("join"), "primary", () => carry(this.comeIn()));
    this.join.append(this.joinText, ask);
    this.pins = new PinsView(client, id, (seq) => void this.reveal(seq));
    const logArea = h("div", { class: "log-area" }, this.log, this.endButton.element);
    this.element = h("section", { class: "thread", attrs: { "aria-label": t("conversation"), "data-drop-hint": t("dropFiles") } }, this.header(back), this.details, this.pins.element, this.repliesBar.element, logArea, this.changesBar.element, this.failure, this.join, this.compose.element);
    show(this.failure, false);
    this.log.addEventListener("scroll", () => this.onScroll());
    // The tray and the panels take room from the log.
    new ResizeObserver(() => this.following && this.log.scrollTo({ top: this.log.scrollHeight })).observe(this.log);
    acceptFiles(this.element, (files) => this.compose.element.hidden || this.compose.addFiles(files));
    this.render();
    this.refreshMembers();
    this.entering = this.client.enter(id);
    client.threads.watch(id);
    void this.carry(this.entering.then(() => this.pins.refresh()));
    if (this.isOpening) void this.openAtUnread();
    if (this.conversation.isMarked("unread")) carry(client.settings.mark(id, "unread", false));
  }

  /** Whether opening it anew would lose nothing that the user has begun. */
  get isUntouched(): boolean {
    return this.root === undefined && this.conversation.draft === "";
  }

  /** Takes it away. */
  close(): void {
    this.unlisten();
    this.closeDetails?.();
    this.compose.close();
    this.client.settings.flush();
    this.client.threads.unwatch(this.id);
    this.client.leave(this.id);
    this.element.remove();
  }

  focus(): void {
    // On a phone the keyboard would cover the conversation.
    if (matchMedia("(min-width: 44rem)").matches) this.compose.focus();
    else this.log.focus({ preventScroll: true });
  }

  /** The group has changed. */
  regroup(): void {
    this.renderHead();
    this.refreshMembers();
    void this.carry(this.pins.refresh());
  }

  /** A user's name or friendship changed. */
  repeople(): void {
    this.render();
  }

  /** Draws what there is now. */
  render(): void {
    this.renderHead();
    this.repliesBar.render(this.root);
    this.changesBar.render();
    // Messages that come in or leave above must not move what the reader looks at.
    const anchor = this.following ? undefined : this.rowInSight();
    const focused = document.activeElement;
    const focusedRow = focused?.closest(".said-log [data-seq]")?.getAttribute("data-seq");
    const uploads = this.conversation.hasNewer ? [] : this.uploads.in(this.id);
    arrange(this.list, [...this.items(), ...uploads.map((upload) => this.uploadRow(upload).render())]);
    if (focused instanceof HTMLElement && focused !== document.activeElement && this.log.contains(focused)) focused.focus({ preventScroll: true });
    else if (focusedRow && focused?.isConnected === false) this.refocus(focusedRow, focused);
    if (this.following) this.log.scrollTop = this.log.scrollHeight;
    else if (anchor?.row.isConnected === true) this.log.scrollTop += anchor.row.getBoundingClientRect().top - anchor.top;
    this.markRead();
  }

  /** Shows one message, however long ago. */
  async reveal(seq: number): Promise<void> {
    // Until it is there, the log neither follows nor counts as read.
    this.following = false;
    this.isOpening = false;
    this.fail("");
    let message: Message | undefined;
    try {
      message = await this.client.jump(this.id, seq);
    } catch (error) {
      return this.fail(failureText(error));
    }
    if (message === undefined || message.gone === "GONE_HOW_DELETED") return this.fail(t("messageUnavailable"));

    this.following = false;
    this.more = true;
    if (this.root !== message.thread) this.compose.moveTo(message.thread);
    this.root = message.thread;
    this.render();
    const found = this.log.querySelector(`[data-seq="${seq}"]`);
    found?.scrollIntoView({ block: "center" });
    found?.classList.add("found");
    // A short log has no scroll event that would fetch what follows.
    this.onScroll();
  }

  /** The head alone: how they are, and whether they write. */
  renderHead(): void {
    const { client, conversation } = this;
    const { peer, group } = conversation;
    const info = group === undefined ? undefined : client.group(group);
    const called = (user: string) => client.name(user);
    const name = title(conversation, info?.name, called);
    const status = peer === undefined ? undefined : client.roster.status(peer);
    this.renderDoor(info?.member === undefined && info !== undefined);
    setText(this.name, name);
    const picture = pictureOf(client, peer);
    if (this.face.dataset["for"] !== `${name} ${status} ${picture}`) {
      this.face.dataset["for"] = `${name} ${status} ${picture}`;
      this.face.replaceChildren(avatar(name, status, peer ?? name, picture));
    }
    const writing = writingText(client.writing(this.id), group !== undefined, called);
    const count = info?.members ?? 0;
    const about = status === undefined ? (count === 0 ? "" : t("memberCount", { count })) : statusLine(status, client.roster.statusText(peer ?? ""));
    setText(this.about, writing === "" ? about : writing);
  }

  /** Marks the messages as read once the reader has reached their end. */
  markRead(): void {
    this.endButton.render(this.following, this.log, this.list, this.conversation.read);
    const isAtEnd = !this.isOpening && this.following && document.visibilityState === "visible";
    if (!isAtEnd || !this.client.ready || this.conversation.log === undefined) return;

    if (this.root === undefined) this.client.read(this.id);
    // If it fails, the next drawing tries again.
    else if (this.conversation.timeline(this.root).length > 0) this.client.threads.read(this.id, this.root).catch(() => {});
  }

  /** Shows the thread of a message, or without one the conversation. */
  private openThread(root: number | undefined): void {
    this.root = root;
    this.compose.moveTo(root);
    this.unfolded = 0;
    this.more = true;
    this.toEnd();
    if (root !== undefined) void this.entering.then(() => this.older(), () => {});
  }

  private inThread(options: Options): Options {
    return this.root === undefined ? options : { ...options, thread: String(this.root) };
  }

  /** The messages of the conversation, or the root of the open thread and its replies. */
  private shown(): Message[] {
    const { conversation, root } = this;
    if (root === undefined) return conversation.timeline();

    const first = conversation.log?.messages.find(({ seq }) => seq === root) ?? conversation.threads.get(root)?.message;
    return [...(first === undefined ? [] : [first]), ...conversation.timeline(root)];
  }

  /** Fetches the messages back to the first unread one, and scrolls to its line. */
  private async openAtUnread(): Promise<void> {
    const { conversation, unreadLine, log } = this;
    try {
      await this.entering;
      for (let pages = 0; pages < UNREAD_PAGES && (conversation.log?.low ?? 0) > unreadLine.after + 1; pages += 1) {
        if (!(await this.client.older(this.id))) break;
      }
    } catch {
      // It opens with what is here.
    }
    if (!this.isOpening || !this.element.isConnected) return;

    this.render();
    this.isOpening = false;
    if (unreadLine.element.isConnected) log.scrollTop += unreadLine.element.getBoundingClientRect().top - log.getBoundingClientRect().top - FOLLOW_PX / 2;
    this.onScroll();
  }

  /** A message in sight, and its place. Not the first: that is drawn anew when its sender's earlier one comes. */
  private rowInSight(): { row: Element; top: number } | undefined {
    const rows = [...this.list.querySelectorAll("[data-seq]")];
    const { top } = this.log.getBoundingClientRect();
    const row = rows.find((one, index) => index > 0 && one.getBoundingClientRect().bottom > top) ?? rows.at(-1);
    return row && { row, top: row.getBoundingClientRect().top };
  }

  /** From now on the log shows its end. */
  private follow(): void {
    this.following = true;
    this.isOpening = false;
    if (!this.conversation.hasNewer) return;

    this.more = true;
    this.entering = this.client.enter(this.id);
    void this.carry(this.entering);
  }

  private toEnd(): void {
    this.follow();
    this.render();
    this.focus();
  }

  /** A message was drawn anew: the focus goes to the button that stands for the one that had it. */
  private refocus(seq: string, lost: Element): void {
    const buttons = [...this.list.querySelectorAll<HTMLElement>(`[data-seq="${seq}"] button`)];
    const same = buttons.find((button) => button.isEqualNode(lost));
    (same ?? buttons.find((button) => button.matches(".said-more")))?.focus({ preventScroll: true });
  }

  private items(): HTMLElement[] {
    const { client, conversation } = this;
    const items: HTMLElement[] = [];
    const used = new Set<string>();
    const put = (key: string, sign: string, draw: () => HTMLElement) => {
      const known = this.drawn.get(key);
      const element = known?.signature === sign ? known.element : draw();
      this.drawn.set(key, { signature: sign, element });
      used.add(key);
      items.push(element);
    };
    let previous: { sender: string; at: number } | undefined;
    let heading = "";
    const now = Date.now();
    const date = (at: number) => {
      const text = day(at, now);
      if (text === heading) return;
      heading = text;
      previous = undefined;
      put(`day ${text}`, text, () => h("li", { class: "day", text }));
    };
    const messages = this.shown();
    const firstUnread = this.root === undefined ? this.unreadLine.firstOf(messages) : undefined;
    for (const message of messages) {
      if (message.gone === "GONE_HOW_DELETED") continue;
      date(message.at);
      if (message === firstUnread) {
        items.push(this.unreadLine.element);
        previous = undefined;
      }
      const place = { joined: together(previous, message) && message.content?.tip === undefined, unfolded: this.unfolded === message.seq };
      const key = message.cmid === "" ? `seq ${message.seq}` : message.cmid;
      put(key, signature(client, conversation, message, place), () => bubble(client, conversation, message, place, this.mediaOf(key, message.content), this.actions));
      previous = message.content?.tip === undefined ? message : undefined;
    }
    const isOffline = client.state.kind !== "online";
    for (const outgoing of conversation.hasNewer ? [] : conversation.unsent(this.root)) {
      date(outgoing.at);
      const joined = together(previous, { sender: client.user, at: outgoing.at });
      put(outgoing.cmid, `out ${outgoing.failure} ${joined} ${isOffline}`, () => outgoingBubble(outgoing, { joined, isOffline }, client.name(client.user), this.mediaOf(outgoing.cmid, outgoing.content), this.actions));
      previous = { sender: client.user, at: outgoing.at };
    }
    for (const key of this.drawn.keys()) if (!used.has(key)) this.drawn.delete(key);
    for (const key of this.media.keys()) if (!used.has(key)) this.media.delete(key);
    return items;
  }

  /** The element for the content of the message with this key: the same one for as long as it has the same file. */
  private mediaOf(key: string, content: Content | undefined): HTMLElement | undefined {
    const file = (content?.image ?? content?.video ?? content?.voice ?? content?.file)?.file?.id ?? JSON.stringify(content ?? null);
    const known = this.media.get(key);
    const element = known?.file === file ? known.element : media(content, this.client.files);
    this.media.set(key, { file, element });
    return element;
  }

  private uploadRow(upload: Upload): UploadRow {
    const row = this.uploadRows.get(upload) ?? new UploadRow(upload, this.uploads);
    this.uploadRows.set(upload, row);
    return row;
  }

  /** Fetches whom a mention may mean. */
  private refreshMembers(): void {
    const { group } = this.conversation;
    if (group === undefined || this.client.group(group)?.member === undefined) return;
    const adopt = (members: Member[]) => void (this.compose.members = members.map(({ user }) => user));
    // Whoever has just left the group is refused, and can mention nobody anyway.
    this.client.members(group).then(adopt, () => {});
  }

  private header(back: () => void): HTMLElement {
    const leave = iconButton("back", t("allConversations"), back);
    leave.classList.add("narrow-only");
    const call = (video: boolean) => void this.carry(openCall(this.client, () => this.client.calls.start(this.id, video)));
    const calls = [iconButton("phone", t("call"), () => call(false)), iconButton("camera", t("videoCall"), () => call(true))];

    const about = iconButton("people", t(this.conversation.group === undefined ? "about" : "members"), () => {
      show(this.details, this.details.hidden);
      about.setAttribute("aria-expanded", String(!this.details.hidden));
      void this.carry(this.loadDetails(back));
    });
    about.setAttribute("aria-expanded", "false");
    return h("header", { class: "thread-head" }, leave, this.face, h("div", { class: "person" }, this.name, this.about), ...calls, about);
  }

  private async pickReaction(message: Message): Promise<void> {
    const { pickEmoji } = await withWords(import("./emoji/picker"));
    pickEmoji((emoji) => void this.react(message, emoji));
  }

  private async report(message: Message): Promise<void> {
    const { openReport } = await withWords(import("./contacts/report"));
    openReport({ client: this.client, conversation: this.id, message });
  }

  private async askWhereTo(message: Message): Promise<void> {
    const { ForwardView } = await import("./write/forward");
    this.forward ??= new ForwardView(this.client, this.open);
    this.details.after(this.forward.element);
    this.forward.open(message);
  }

  private async loadDetails(leave: () => void): Promise<void> {
    const { showDetails } = await withWords(import("./contacts/details"));
    if (this.element.isConnected) this.closeDetails ??= showDetails(this.details, { client: this.client, conversation: this.conversation, leave });
  }

  /** Who is not in the group may ask to be. */
  private renderDoor(outside: boolean): void {
    show(this.join, outside);
    show(this.compose.element, !outside);
    if (!outside) return;
    const { group = "" } = this.conversation;
    const rule = this.client.group(group)?.rules?.join ?? "JOIN_RULE_FREE";
    const text = t(rule === "JOIN_RULE_CLOSED" ? "groupClosed" : rule === "JOIN_RULE_APPROVAL" ? "groupNeedsApproval" : "groupOpen");
    if (!this.asked) setText(this.joinText, text);
  }

  private async comeIn(): Promise<void> {
    const { group = "" } = this.conversation;
    const { accepted } = await this.client.ask<{ accepted?: boolean }>({ groupJoin: { group } });
    this.asked = accepted !== true;
    if (this.asked) setText(this.joinText, t("joinAsked"));
    else await this.client.enter(this.id);
  }

  /** Closes what is unfolded, and takes a message up. */
  private take(work: () => void): void {
    this.unfolded = 0;
    this.render();
    work();
  }

  private async react(message: Message, reaction: string): Promise<void> {
    this.unfolded = 0;
    // A bubble is not drawn anew when only the user's own reactions have arrived.
    const { ownReactions } = this.shown().find(({ seq }) => seq === message.seq) ?? message;
    await this.carry(this.client.react(this.id, message.seq, reaction, ownReactions.includes(reaction)));
  }

  private onScroll(): void {
    if (this.isOpening) return;
    const { hasNewer, log } = this.conversation;
    const below = this.log.scrollHeight - this.log.scrollTop - this.log.clientHeight;
    this.following = below < FOLLOW_PX && !hasNewer;
    this.markRead();

    if (this.fetching || log === undefined) return;
    if (below < OLDER_PX && hasNewer) void this.newer();
    else if (this.log.scrollTop < OLDER_PX && this.more) void this.older();
  }

  private async newer(): Promise<void> {
    this.fetching = true;
    // A long way down lets go of the oldest messages.
    await this.carry(this.client.newer(this.id, this.root).then(() => void (this.more = true)));
    this.fetching = false;
  }

  private async older(): Promise<void> {
    this.fetching = true;
    const page = this.root === undefined ? this.client.older(this.id) : this.client.threads.older(this.id, this.root);
    await this.carry(page.then((more) => void (this.more = more)));
    this.fetching = false;
  }

  private async carry(work: Promise<void>): Promise<void> {
    try {
      await work;
    } catch (error) {
      this.fail(failureText(error));
    }
  }

  private fail(text: string): void {
    setText(this.failure, text);
    show(this.failure, text !== "");
  }
}

/** The card of a call keeps its button if the call's node failed between the message and the ringing. */
function explainEndedCall(error: { code?: number }): never {
  const NOT_FOUND = 1013;
  throw error.code === NOT_FOUND ? new Error(t("callIsOver")) : error;
}
