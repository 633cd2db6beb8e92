// Messages view: conversation list and one conversation side by side; on a phone, one at a time.

import { Client, IndexedDbStore, platform, type LogIn } from "@stoa/im";
import { ownBase } from "../core/base";
import { brandName } from "../core/brand";
import { h, setAttr, setText, show } from "../core/dom";
import { brand } from "../core/parts";
import { postponeReloadWhile } from "../core/reload/guards";
import { remember } from "../core/remember";
import type { Problem } from "../core/problem";
import { withWords } from "../core/words";
import { emptyState } from "../design/empty_state";
import listCss from "../style/messages.css" with { type: "text" };
import threadCss from "../style/thread.css" with { type: "text" };
import { enterView } from "./account/enter";
import { openCall } from "./calls/tab";
import { ListView } from "./list";
import type { AccountPage } from "./account/page";
import { isWithin, scope } from "./communities";
import { connectionText, isAway } from "./connection_text";
import { failureText } from "./failure";
import { enter, keptLogIn, leave, tokenSource } from "./account/login";
import { type Later, laterLoaded, loadLater } from "./load_later";
import type { Notifier } from "./notify/notifier";
import { counter, soon, textButton } from "./parts";
import { restorePresence } from "./presence";
import { ownConversation } from "./own";
import { backToList, browsing, invitationCode, ME_HASH, MESSAGES_HASH, named, openThread, threadHash } from "./route";
import type { SearchView } from "./search";
import { ThreadView } from "./thread";
import { threadRoot } from "./thread_route";
import { forgetDraftsOf } from "./write/drafts";
import { t } from "../words/messages";

// For the other places. Importing them from their own modules would cut this part into files that compress worse.
export { enterView } from "./account/enter";
export { enter, tokenSource } from "./account/login";
export { go as openConversation, leaveAndErase, newClient, openCall, restorePresence };

/** A store that does not respond holds up a logout for this long. */
const STORE_MS = 2_000;

/** The messages that are on the page. */
let openDesk: Desk | undefined;

/** The page: the form, or the messages of who is logged in. */
export class MessagesView {
  readonly element = h("div", { class: "messages-page" });
  /** The style leaves with the view, because a call's page uses some of its class names otherwise. */
  private readonly style = h("style", { text: listCss + threadCss });
  protected desk: Desk | undefined;

  constructor() {
    this.begin();
  }

  /** The page's address has changed. */
  route(): void {
    this.desk?.route();
  }

  close(): void {
    this.desk?.close();
    this.element.remove();
  }

  /** Shows the messages of who is logged in here, perhaps from another tab, or else the form. */
  protected begin(notice?: Problem): void {
    this.desk?.close();
    this.desk = undefined;
    const login = keptLogIn();
    if (login !== undefined) return this.show(login);
    document.title = brandName();
    this.element.replaceChildren(this.style, enterView(enter, (login) => this.show(login), notice));
  }

  protected show(login: LogIn): void {
    this.desk = new Desk(login.user, (notice) => this.begin(notice));
    this.element.replaceChildren(this.style, this.desk.element);
  }
}

/** What stands beside the conversation. */
type Side = "chats" | "people" | "me";

/** The messages of one user. */
class Desk {
  readonly element: HTMLElement;
  readonly client: Client;
  /** Gets the conversation that is shown from now on, if any. */
  opened: ((id: string | undefined) => void) | undefined;
  private readonly list: ListView;
  private readonly people = h("div", { class: "pane people-pane" });
  private readonly searchField = h("input", { attrs: { type: "search", "aria-label": t("searchMessages"), placeholder: t("searchMessages"), dir: "auto", autocomplete: "off", enterkeyhint: "search" } });
  private readonly searchPane = h("div", { class: "search-pane" });
  private readonly me = h("div", { class: "pane people-pane" });
  private readonly offer = h("div", { class: "offer" });
  private readonly ringing = h("div", { class: "ringing-place" });
  private readonly failure = h("p", { class: "chat-failure", attrs: { role: "alert", hidden: "" } });
  private readonly newButton = textButton(t("new"), "primary", () => this.openNew());
  private readonly skip = h("button", { class: "primary skip", text: t("skipToMessage"), attrs: { type: "button" }, on: { click: () => this.thread?.focus() } });
  private readonly who = h("span", { class: "who", attrs: { dir: "auto" } });
  private readonly notice = h("div", { class: "notice", attrs: { role: "status" } });
  private readonly noticeText = h("span");
  private readonly noticeButton: HTMLButtonElement;
  private readonly place = h("div", { class: "desk-thread" });
  private readonly hint = emptyState(
    { icon: "chat", title: t("messages"), advice: t("chooseConversation") },
    textButton(t("startConversation"), "quiet", () => this.openNew()),
  );
  private readonly unread = counter();
  private readonly asking = counter();
  private readonly sides: Record<Side, HTMLButtonElement>;
  private readonly endings: (() => void)[] = [];
  private thread: ThreadView | undefined;
  private tab: Side = "chats";
  /** The parts that are loaded when they are needed, once they are there. */
  private search: SearchView | undefined;
  private notifier: Notifier | undefined;
  private account: AccountPage | undefined;
  private closePeople: (() => void) | undefined;
  private closeRinging: (() => void) | undefined;
  /** The code of the invitation that is being shown. */
  private invitation: string | undefined;
  private isClosed = false;
  private isLoggingOut = false;
  private wasReady = false;
  private sought: { id: string; seq: number } | undefined;

  constructor(
    user: string,
    private readonly gone: (notice?: Problem) => void,
  ) {
    this.client = newClient(user);
    this.list = new ListView(this.client, go, (id, anchor) => this.withLater(({ openChatMenu }) => openChatMenu(this.client, id, anchor, (error) => this.fail(error))));
    const submit = (event: Event) => {
      event.preventDefault();
      this.withLater(() => this.search?.begin());
    };
    this.searchPane.append(h("form", { class: "search-form", attrs: { role: "search" }, on: { submit } }, this.searchField));
    this.sides = { chats: this.tabButton("chats", t("chats"), this.unread.element), people: this.tabButton("people", t("people"), this.asking.element), me: this.tabButton("me", t("me")) };
    this.noticeButton = textButton("", "quiet", () => {
      this.client.start();
      this.client.hurry();
    });
    this.notice.append(this.noticeText, this.noticeButton);
    const sides = h("nav", { class: "tabs" }, this.sides.chats, this.sides.people, this.sides.me);
    const head = h("header", { class: "desk-head" }, brand(), this.who, this.newButton);
    const side = h("div", { class: "desk-side" }, head, sides, this.failure, this.searchPane, this.list.element, this.people, this.me, this.offer);
    this.place.append(this.hint);
    this.element = h("main", { class: "desk" }, h("h1", { class: "hidden", text: t("messages") }), this.ringing, this.skip, this.notice, side, this.place);
    this.listen();
    this.withLater(() => {});
    void laterLoaded.then(() => this.withLater(() => {}));
    restorePresence(this.client);
    this.client.start();
    this.renderAll();
    openDesk = this;
  }

  close(): void {
    if (openDesk === this) openDesk = undefined;
    this.isClosed = true;
    for (const end of this.endings) end();
    this.closePeople?.();
    this.closeRinging?.();
    this.account?.close();
    this.thread?.close();
    this.notifier?.close();
    closeDialogs();
    void this.client.close();
  }

  /** Shows the conversation that the address names, once it is known what there is. */
  route(): void {
    this.followInvitation();
    if (location.hash === ME_HASH) {
      browsing.replace(MESSAGES_HASH);
      this.sides.me.click();
    }
    const wanted = ownConversation(this.client.user, named(location.hash));
    const isKnown = this.client.ready || (this.client.conversations.get(wanted ?? "")?.head ?? 0) > 0;
    const id = isKnown && isWithin(this.client.conversation(wanted ?? ""), scope.community) ? wanted : undefined;
    setAttr(this.element, "data-open", id === undefined ? undefined : "");
    if (id !== undefined && id === this.thread?.id) {
      this.thread.showThread(threadRoot(location.hash));
      return this.reveal();
    }
    if (id === this.thread?.id) return;
    const left = this.thread?.id;
    this.thread?.close();
    this.thread = id === undefined ? undefined : new ThreadView(this.client, id, () => backToList(browsing), go);
    this.place.replaceChildren(this.thread?.element ?? this.hint);
    this.thread?.showThread(threadRoot(location.hash));
    this.thread?.focus();
    this.reveal();
    this.renderLists();
    this.opened?.(id);
    if (id === undefined) this.focusList(left);
  }

  /** The focus must not lie nowhere after logging in, or after leaving a conversation. */
  private focusList(id?: string): void {
    if (document.activeElement === document.body && !this.list.focus(id)) this.newButton.focus();
  }

  /** The server or another tab has ended the login. The device may be a lost one, so nothing stays on it. */
  private onLoginEnded(): void {
    const count = unsentCount(this.client);
    this.logOut({ title: t("loginEnded"), advice: count > 0 ? t("unsentErased", { count }) : "" });
  }

  logOut(notice?: Problem): void {
    if (this.isLoggingOut) return;
    this.isLoggingOut = true;

    closeDialogs();
    void this.notifier?.stop();
    void leaveAndErase(this.client).then(() => this.gone(notice));
  }

  /** Shows the message that was sought, if it is in the conversation that is open. */
  private reveal(): void {
    if (this.sought === undefined || this.sought.id !== this.thread?.id) return;
    const { seq } = this.sought;
    this.sought = undefined;
    void this.thread.reveal(seq);
  }

  private listen(): void {
    const lists = soon(() => this.renderLists());
    const thread = soon(() => this.thread?.render());
    const { client } = this;
    this.endings.push(
      client.on("state", () => {
        this.renderState();
        // What waits can be taken back only without a connection.
        thread();
      }),
      client.on("conversations", lists),
      client.on("scheduled", thread),
      client.on("calls", () => this.onCall()),
      client.on("people", () => {
        lists();
        thread();
      }),
      client.on("presence", () => {
        lists();
        this.thread?.renderHead();
      }),
      client.on("typing", (id) => {
        lists();
        if (id === this.thread?.id) this.thread.renderHead();
      }),
      client.on("messages", (id) => {
        if (id === this.thread?.id) thread();
      }),
      client.on("group", (id) => {
        if (this.thread?.id === `g:${id}`) this.thread.regroup();
      }),
    );
    const seen = () => {
      this.thread?.markRead();
      if (document.visibilityState === "hidden") client.settings.flush();
      else client.resume();
    };
    const hurry = () => client.hurry();
    // Without a connection, the client would learn of another tab's logout only at its next attempt.
    const checkLogin = () => {
      if (keptLogIn()?.user !== client.user) this.onLoginEnded();
    };
    const warn = (event: BeforeUnloadEvent) => {
      const isWaiting = [...client.conversations.values()].some(({ outgoing }) => outgoing.some(({ failure }) => failure === undefined));
      if (isWaiting && client.storeFailure !== undefined) event.preventDefault();
    };
    const onKey = (event: KeyboardEvent) => {
      if (event.key !== "k" || !(event.ctrlKey || event.metaKey) || scope.community || document.querySelector("dialog[open]") !== null) return;
      event.preventDefault();
      this.openNew();
    };
    const listening = new AbortController();
    const { signal } = listening;
    document.addEventListener("keydown", onKey, { signal });
    document.addEventListener("visibilitychange", seen, { signal });
    window.addEventListener("online", hurry, { signal });
    window.addEventListener("storage", checkLogin, { signal });
    window.addEventListener("beforeunload", warn, { signal });
    this.endings.push(() => listening.abort());
  }

  private renderAll(): void {
    this.renderLists();
    this.renderState();
  }

  private renderState(): void {
    const { state, ready } = this.client;
    if (this.isLoggingOut) return;
    if (state.kind === "ended" && (state.reason === "loggedOut" || state.reason === "disabled")) return this.onLoginEnded();
    const text = connectionText(state, ready);
    setText(this.noticeText, text);
    show(this.notice, text !== "");
    setText(this.noticeButton, state.kind === "ended" ? t("useHere") : t("tryNow"));
    show(this.noticeButton, state.kind === "ended" || isAway(state));

    // A conversation that was opened from the store opens again, at the first of the messages that the sync has found.
    if (ready && !this.wasReady && this.thread?.isUntouched === true && this.client.conversation(this.thread.id).unread > 0) {
      this.thread.close();
      this.thread = undefined;
    }
    this.route();
    if (state.kind === "online" && this.search === undefined) this.withLater(() => {});
    if (ready && !this.wasReady) {
      this.withLater(({ adoptOldUploads, keepPageOffline }) => {
        keepPageOffline();
        void adoptOldUploads(this.client);
      });
      this.renderLists();
      this.focusList();
    }
    this.wasReady = ready;
  }

  private renderLists(): void {
    const { client } = this;
    this.list.render(this.thread?.id);
    show(this.skip, this.thread !== undefined);
    this.renderNotifications();
    setText(this.who, client.name(client.user));
    show(this.me, this.tab === "me");
    show(this.searchPane, this.tab === "chats");
    show(this.list.element, this.tab === "chats" && this.search?.active !== true);
    show(this.people, this.tab === "people");
    for (const [name, button] of Object.entries(this.sides)) setAttr(button, "aria-pressed", String(name === this.tab));
    const unread = client.unread();
    this.unread.set(unread);
    this.asking.set(client.roster.incoming.size);
    document.title = `${unread > 0 ? `(${unread}) ` : ""}${t("messages")} · ${brandName()}`;
  }

  private renderNotifications(): void {
    show(this.offer, this.tab === "chats" && this.client.conversations.size > 0 && this.notifier?.isOffered === true);
    this.account?.renderNotifications();
  }

  private tabButton(name: Side, text: string, count?: HTMLElement): HTMLButtonElement {
    const click = () => {
      this.tab = name;
      if (name === "people") this.load(import("./contacts/people"), ({ showPeople }) => (this.closePeople ??= showPeople(this.people, this.client, go)));
      if (name === "me") this.withLater(() => this.load(import("./account/page"), ({ AccountPage }) => this.notifier && (this.account ??= new AccountPage(this.me, this.client, this.notifier)).refresh()));
      this.renderLists();
    };
    return h("button", { class: "tab", attrs: { type: "button" }, on: { click } }, h("span", { text }), count);
  }

  private openNew(): void {
    this.load(import("./contacts/new_chat"), ({ openNewChat }) => openNewChat(this.client, go));
  }

  /** Asks whether to join, if the address is an invitation link. */
  private followInvitation(): void {
    const code = invitationCode(location.hash);
    if (code === this.invitation || !this.client.ready) return;
    this.invitation = code;
    if (code === undefined) return;

    // The link leaves the history, so that Back does not ask again.
    const done = (id: string | undefined) => invitationCode(location.hash) === code && browsing.replace(id === undefined ? MESSAGES_HASH : threadHash(id));
    this.load(import("./contacts/invitation"), ({ openInvitation }) => openInvitation(this.client, code, done));
  }

  private onCall(): void {
    if (this.client.calls.ringing().length === 0) return;
    this.load(import("./calls/ringing"), ({ showRinging }) => (this.closeRinging ??= showRinging(this.ringing, this.client, go, openCall)));
  }

  /** Uses a part that is loaded when it is needed, or says that it could not be loaded. */
  private load<Part>(part: Promise<Part>, use: (loaded: Part) => unknown): void {
    show(this.failure, false);
    withWords(part).then((loaded) => this.isClosed || this.isLoggingOut || use(loaded), (error) => this.fail(error));
  }

  /** Uses what follows the first screen, and starts it if it has just come. */
  private withLater(use: (part: Later) => unknown): void {
    this.load(loadLater(), (part) => {
      if (this.search === undefined) this.start(part);
      use(part);
    });
  }

  private start({ followNames, Notifier, notificationOffer, PushApi, SearchView, showWaiting }: Later): void {
    const { client } = this;
    const found = (id: string, seq?: number) => {
      go(id);
      this.sought = seq === undefined ? undefined : { id, seq };
      this.route();
    };
    this.search = new SearchView(this.searchPane, this.searchField, client, found, () => this.renderLists());
    this.notifier = new Notifier(client, new PushApi(client.rest), soon(() => this.renderNotifications()), (id) => void (id !== "" && go(id)));
    followNames(client);
    this.offer.append(...notificationOffer(this.notifier));
    this.endings.push(showWaiting(this.list.element, client, (error) => this.fail(error)));
    this.renderNotifications();
    this.thread?.render();
  }

  private fail(error: unknown): void {
    setText(this.failure, failureText(error));
    show(this.failure, true);
  }
}

/** Logs out, unless the user wants to keep unsent messages. `running` is their client outside this view, if any. */
export async function logOutOf(user: string, running?: Client): Promise<void> {
  if (openDesk !== undefined) {
    if (!mayErase(openDesk.client)) return;

    // The next user of this browser begins at the list.
    browsing.replace(MESSAGES_HASH);
    return openDesk.logOut();
  }

  const client = running ?? newClient(user);
  await Promise.race([client.restored, new Promise((done) => setTimeout(done, STORE_MS))]);
  if (mayErase(client)) await leaveAndErase(client);
  else if (client !== running) await client.close();
}

/** The client that was made last. It runs in this view, or on standby beside another. */
let newest: Client | undefined;
postponeReloadWhile(() => newest !== undefined && hasUnsaved(newest));

function newClient(user: string): Client {
  const store = new IndexedDbStore(ownBase(), user);
  newest = new Client({ host: platform(), url: ownBase().replace(/^http/, "ws"), user, tokens: tokenSource(user), store, shareTabs: true });
  return newest;
}

/** Whether something waits for the server, or drafts are only in memory. */
function hasUnsaved(client: Client): boolean {
  return unsentCount(client) > 0 || client.changes.list().length > 0 || client.storeFailure !== undefined;
}

function unsentCount(client: Client): number {
  return [...client.conversations.values()].reduce((sum, { outgoing }) => sum + outgoing.length, 0);
}

/** Asks if unsent messages would be lost. */
function mayErase(client: Client): boolean {
  const count = unsentCount(client);
  return count === 0 || confirm(t("logOutUnsent", { count }));
}

function leaveAndErase(client: Client): Promise<void> {
  forgetDraftsOf(client.user);
  remember("messages.folded", "");
  loadLater().then(({ forgetUploadsOf }) => forgetUploadsOf(client.user), () => {});
  const left = leave(client.user);
  // A store that does not respond must not keep the messages on the screen.
  client.erase().catch(() => {});
  return left;
}

/** Dialogs lie outside the view, and would show a user's messages to the next one. */
function closeDialogs(): void {
  for (const dialog of document.querySelectorAll("dialog")) dialog.close();
}

function go(id: string): void {
  openThread(browsing, id);
}
