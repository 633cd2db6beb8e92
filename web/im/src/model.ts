// The parts of a client, and how the server's pushes and sync pages reach them.

import { Backlog } from "./backlog.js";
import { Calls } from "./calls.js";
import { withCustomText } from "./custom_data.js";
import { Events } from "./events.js";
import { Files } from "./files/files.js";
import type { Host } from "./host.js";
import { Link } from "./link.js";
import { Pacer } from "./pacer.js";
import { isError } from "./request_error.js";
import { Rest } from "./rest.js";
import { Arrivals } from "./state/arrivals.js";
import { applyBlocks } from "./state/blocks.js";
import { stateAfter, type WaitingChange } from "./state/change.js";
import { Changes, type Outcome } from "./state/changes.js";
import { type Context, ignore } from "./state/context.js";
import type { Conversation } from "./state/conversation.js";
import { ConversationList } from "./state/conversation_list.js";
import { History } from "./state/history.js";
import type { LiveChats } from "./state/live.js";
import { type Message, readMessage } from "./state/log.js";
import { Outbox } from "./state/outbox.js";
import { Profiles } from "./state/profiles.js";
import { Receipts } from "./state/receipts.js";
import { Roster } from "./state/roster.js";
import { Scheduled } from "./state/scheduled.js";
import { Settings } from "./state/settings.js";
import { Threads } from "./state/threads.js";
import { Typing } from "./state/typing.js";
import { Windows } from "./state/windows.js";
import { Archive } from "./store/archive.js";
import { Cache } from "./store/cache.js";
import { OutboxOrder } from "./store/outbox_rows.js";
import { Storage } from "./store/storage.js";
import type { Store } from "./store/store.js";
import { Sync } from "./sync.js";
import { type Access, claimsOf, type TokenSource } from "./tokens.js";
import {
  type Body,
  type Change,
  type Connected,
  type Group,
  type Long,
  long,
  type Push,
  type Status,
  type Synced,
} from "./wire.js";

const SYNC_EVERY_MS = 1_000;
/** As many as an account can be in. */
const GROUPS_MAX = 10_000;

/** How to reach the server. */
export interface ClientOptions {
  host: Host;
  /** Such as `wss://chat.example`. */
  url: string;
  user: string;
  tokens: TokenSource;
  /** Where this account's conversations, history and unsent messages survive a restart. Without one, nothing does. */
  store?: Store;
  /** In a browser: the user's tabs share one socket, instead of replacing each other's. */
  shareTabs?: boolean;
  /** Also receives every push. */
  push?: (push: Push) => void;
}

export class Model {
  readonly events = new Events();
  readonly context: Context;
  readonly link: Link;
  readonly rest: Rest;
  readonly files: Files;
  readonly calls: Calls;
  readonly conversations: ConversationList;
  readonly history: History;
  readonly windows: Windows = new Windows(this);
  readonly outbox: Outbox;
  readonly changes: Changes;
  readonly arrivals: Arrivals;
  readonly receipts: Receipts;
  readonly threads: Threads;
  readonly scheduled: Scheduled;
  /** Set by a client that has live chats. */
  live: LiveChats | undefined;
  readonly roster: Roster;
  readonly profiles: Profiles;
  readonly settings: Settings;
  readonly typing: Typing;
  readonly sync: Sync;
  readonly cache: Cache;
  readonly groups = new Map<string, Group>();
  /** The user's presence setting; sent again in each new session. */
  presence: { status: Status; text: string } | undefined;
  /** The user's latest token. A logout needs one, and the application may have ended its session before. */
  lastAccess: Access | undefined;
  readonly origin: string;
  /** The application's tokens, unless they are somebody else's. */
  readonly tokens: TokenSource;
  private readonly pacer: Pacer;
  private readonly groupsInFlight = new Set<string>();
  private readonly staleGroups = new Backlog((id) => this.fetchGroup(id));

  constructor({ host, url, user, tokens, store, push }: ClientOptions) {
    const { events } = this;
    this.origin = url.replace(/^ws/, "http").replace(/\/$/, "");
    this.tokens = async (fresh) => this.checkUser(await tokens(fresh));
    this.pacer = new Pacer(host);
    this.rest = new Rest(host, this.origin, this.tokens);
    this.files = new Files(host, this.origin, this.tokens);
    this.calls = new Calls(host, this.rest, events);

    const state = (): void => {
      this.outbox.follow();
      this.changes.follow();
      // The store would not learn of what is announced after the end.
      if (this.link.state.kind === "ended") this.arrivals.pause();
      events.emit("state");
    };
    const pushed = (frame: Push): void => {
      this.pushedAboutMessages(frame);
      this.pushedOtherwise(frame);
      push?.(frame);
    };
    this.link = new Link(
      host,
      url,
      this.tokens,
      { state, connected: (connected) => this.connected(connected), push: pushed, encode: withCustomText },
      user,
    );

    const ask = <T>(body: Body): Promise<T> => this.link.ask<T>(body);
    const storage = new Storage(store, () => events.emit("store"));
    const context = contextOf(user, host, this.link, events, storage);
    this.context = context;

    const conversations: ConversationList = new ConversationList(
      context,
      (...news) => this.updated(...news),
      (id) => {
        this.threads.refresh(id);
        this.history.checkPreview(conversations.peek(id));
      },
      (other) => this.roster.blocked.has(other),
    );
    this.conversations = conversations;
    this.history = new History(
      context,
      conversations,
      (_, messages) => messages.map((message) => this.outbox.settle(message)),
      () => this.cache.touch(),
    );
    this.outbox = new Outbox(
      context,
      conversations,
      this.link,
      this.files,
      (id, message, isDuplicate) => this.sent(id, message, isDuplicate),
      (row) => this.changes.holdsUp(row),
    );
    this.changes = new Changes(context, conversations, this.outbox, this.link, this.pacer, (change, outcome) =>
      this.confirm(change, outcome),
    );
    this.arrivals = new Arrivals(context, conversations, () => this.cache.touch());
    this.receipts = new Receipts(context, conversations, this.changes, this.pacer);
    this.threads = new Threads(context, conversations, this.history, this.changes, this.receipts, this.windows);
    this.scheduled = new Scheduled(context, this.changes);
    this.roster = new Roster(ask, events, () => applyBlocks(this, events));
    this.profiles = new Profiles(host, ask, events, storage);
    this.settings = new Settings(conversations, this.changes);
    this.typing = new Typing(
      host,
      (id) => events.emit("typing", id),
      (id, typing) => {
        if (conversations.peek(id).head > 0) this.link.tell({ typing: { conversation: id, typing } });
      },
    );
    this.sync = new Sync(
      context.request,
      {
        // The first screen must not show what blocked users wrote.
        firstPage: () => conversations.fetchFirstPage(this.roster.fetchBlocks()),
        checked: (isReset) => this.checked(isReset),
        page: (synced) => this.applyPage(synced),
        moved: () => this.cache.touch(),
        reset: () => this.reset(),
        done: () => this.synced(),
      },
      (work) => this.pacer.run("sync", SYNC_EVERY_MS, work),
    );

    this.cache = new Cache(storage, this);
    events.on("people", () => this.cache.touch());
    events.on("scheduled", () => this.cache.touch());
  }

  /** Reads the store, and queues what an earlier run has left unsent. */
  async restore(): Promise<void> {
    const { conversations, changes } = this;
    await this.context.storage.run(async (transaction) => {
      await this.cache.restore(transaction);
      await this.outbox.restore(transaction);
      await changes.restore(transaction);
      this.queueUnsentRows();
    });

    for (const conversation of conversations.all.values()) {
      this.history.watchTimes(conversation);
      this.history.checkPreview(conversation);
    }
    // The earlier run may have ended between learning of a change to them and fetching them.
    if (this.sync.position !== undefined) this.scheduled.fetch().catch(ignore);
    for (const name of ["state", "conversations", "people", "scheduled"] as const) this.events.emit(name);
  }

  /** Takes up what other tabs have done to the outbox. */
  adopt(): void {
    if (!this.context.storage.isShared) return;
    void this.context.storage.run(async (transaction) => {
      await this.outbox.restore(transaction);
      await this.changes.restore(transaction);
    });
  }

  end(reason?: "loggedOut"): void {
    this.link.end(reason);
    for (const part of [this.pacer, this.history, this.profiles, this.typing, this.calls]) part.end();
  }

  /** What is known of a group; it is fetched if it is not here. */
  group(id: string): Group | undefined {
    if (!this.groups.has(id) && !this.groupsInFlight.has(id)) this.staleGroups.add(id);
    return this.groups.get(id);
  }

  /** Moves the read marks and drafts that 0.3.0 has left unsent into the outbox, unless that has later ones. */
  private queueUnsentRows(): void {
    const { conversations, changes } = this;
    for (const [id, { hasUnsentRead, drafting, read = 0, draft = "" }] of conversations.unsentRows) {
      const waits = (kind: string): boolean =>
        conversations.get(id).waiting.some((change) => change.kind === kind && !("thread" in change));
      if (hasUnsentRead === true && !waits("read")) changes.note(id, { kind: "read", seq: read, from: read, count: 0 });
      if (drafting === true && !waits("draft")) changes.note(id, { kind: "draft", draft });
    }
  }

  /** All requests pass here, so that none is made in the name of whoever has logged in since. */
  private checkUser(access: Access | undefined): Access | undefined {
    const { user } = this.context;
    const owner = (access && claimsOf(access.token).user) ?? user;
    if (owner !== user) {
      this.link.endAsWrongUser(owner);
      return undefined;
    }
    this.lastAccess = access ?? this.lastAccess;
    return access;
  }

  private connected({ resumed, limits }: Connected): void {
    if (this.history.expiry.correct()) this.refetchExpired();
    this.cache.touch();
    this.live?.rejoin();
    this.adopt();
    if (resumed === true && this.sync.isChecked) this.checked(false);
    if (resumed === true) return;

    this.arrivals.pause();
    this.sync.restart();
    this.roster.forget(limits?.presenceSubscriptions);
    if (this.presence !== undefined) this.context.request("presenceSet", this.presence).catch(ignore);
    this.calls.catchUp().catch(ignore);

    // A sync does not report how far the members of a group have read, nor anybody's cursors in threads.
    this.threads.refreshAll();
    for (const id of this.conversations.open) {
      if (this.conversations.get(id).group !== undefined) this.receipts.stale.add(id);
    }
  }

  /** The device's clock was ahead, and has erased messages before their time. */
  private refetchExpired(): void {
    const { conversations, history } = this;
    history.reset();
    for (const { id, copies } of conversations.all.values()) {
      const hasExpired = copies.some(({ gone }) => gone === "GONE_HOW_EXPIRED");
      if (hasExpired || conversations.open.has(id)) conversations.stale.add(id);
    }
  }

  private checked(isReset: boolean): void {
    if (isReset) this.arrivals.reset();
    this.outbox.release(isReset);
    this.changes.release(isReset);
  }

  /** Fetches, or works out, what a change has made of the server's state. */
  private async confirm(change: WaitingChange, outcome: Outcome): Promise<void> {
    const { conversations } = this;
    const { conversation: id } = change;
    const conversation = conversations.peek(id);

    switch (change.kind) {
      case "edit":
      case "recall":
      case "react":
      case "pin":
        await this.history.revise(conversation);
        return conversation.logs.length === 0 ? conversations.refresh(id) : undefined;
      case "hide":
        return outcome === "unknown" ? this.sync.soon() : conversations.hide(id, change.seq);
      case "schedule":
      case "cancelScheduled":
        return this.scheduled.fetch();
      case "follow":
        await this.threads.fetchOne(id, change.seq);
        return conversations.refresh(id);
      case "read":
        if (change.thread !== undefined) await this.threads.fetchOne(id, change.thread);
        // After a restore, the server has read less than was asked.
        if (
          change.thread !== undefined ||
          change.seq !== conversation.head ||
          conversation.timeOf(change.seq) !== change.asOf
        )
          return conversations.refresh(id);
    }

    if (outcome !== "taken" || change.kind === "mark" || change.kind === "unlist") return conversations.refresh(id);
    conversation.confirm(stateAfter(conversation.confirmed, conversation.head, change));
    conversation.descriptions += 1;
    conversations.table.touch(id);
  }

  // Pushes do not move the sync position. What a kill keeps from being stored therefore comes with the next sync, and
  // a push can be acknowledged before its commit.
  private pushedAboutMessages({ message, messageChanged, hint, receipt, trimmed }: Push): void {
    const { conversations, history } = this;

    if (message !== undefined)
      this.pushedMessage(message.conversation, readMessage(message.message), message.senderRead);
    if (messageChanged !== undefined) {
      const id = messageChanged.conversation;
      const changed = readMessage(messageChanged.message);
      history.change(conversations.get(id), changed);
      history.revised.add(id);
      this.threads.refresh(id);
      if (changed.gone !== undefined) conversations.recount(id);
      conversations.changed(id);
    }
    if (hint !== undefined) {
      const conversation = conversations.get(hint.conversation);
      if (hint.changed === true || long(hint.head) > conversation.head) conversations.stale.add(conversation.id);
      if (hint.changed === true) history.revised.add(conversation.id);
      if (conversation.logs.some((log) => log.lacks(long(hint.head)))) history.gap(conversation);
    }
    if (receipt !== undefined) {
      const conversation = conversations.get(receipt.conversation);
      const read = long(receipt.read);
      if (receipt.user === this.context.user) this.ownRead(conversation, read);
      else conversation.cursor(receipt.user, { read, delivered: long(receipt.delivered) });
      if (receipt.thread !== undefined)
        conversation.threadCursor(long(receipt.thread), receipt.user, long(receipt.threadRead));
      conversations.changed(conversation.id);
    }
    if (trimmed !== undefined) {
      conversations.trim(trimmed.conversation, long(trimmed.first));
      conversations.recount(trimmed.conversation);
      conversations.changed(trimmed.conversation);
    }
  }

  private pushedOtherwise({
    changed,
    call,
    typing,
    presence,
    profileChanged,
    membersChanged,
    groupChanged,
    live,
    liveEnded,
  }: Push): void {
    if (changed !== undefined) this.sync.heard(long(changed.userSeq));
    // A change without an entity stands for pushes that were dropped, perhaps of calls.
    if (changed !== undefined && changed.entity === undefined) this.calls.catchUp().catch(ignore);
    if (call !== undefined) this.calls.saw(call);
    if (typing !== undefined && typing.user !== this.context.user) {
      const isBlocked = this.conversations.peek(typing.conversation).isBlocked(typing.user);
      this.typing.wrote(typing.conversation, typing.user, typing.typing === true && !isBlocked);
    }
    if (presence !== undefined) this.roster.saw(presence.presences ?? []);
    if (profileChanged !== undefined) this.sync.soon();
    if (membersChanged !== undefined)
      this.membersChanged(membersChanged.group, membersChanged.joined ?? [], membersChanged.left ?? []);
    if (groupChanged !== undefined) this.regroup(groupChanged.group);
    if (groupChanged?.part === "GROUP_PART_INFO" || groupChanged?.part === "GROUP_PART_DISMISSED")
      this.conversations.stale.add(`g:${groupChanged.group}`);
    if (live !== undefined) this.live?.saw(live);
    if (liveEnded !== undefined) this.live?.ended(liveEnded.room ?? "");
  }

  private pushedMessage(id: string, message: Message, senderRead: Long | undefined): void {
    const { peer } = this.conversations.get(id);
    this.outbox.settle(message);
    // A server that says nothing of the sender's cursor has moved it.
    this.takeMessage(id, message, long(senderRead ?? message.seq));

    if (message.sender !== this.context.user) {
      this.typing.wrote(id, message.sender, false);
      this.receipts.received([id]);
    }
    if (peer !== undefined) void this.roster.watch([peer]);
  }

  private sent(id: string, message: Message, isDuplicate: boolean): void {
    const conversation = this.conversations.get(id);

    // The push or the sync says how far it has read. A duplicate was stored earlier, and may have been changed since.
    if (!isDuplicate) this.takeMessage(id, message, 0);
    else if (message.seq > conversation.head) this.conversations.stale.add(id);
    else this.history.gap(conversation);
  }

  /** `read` is the sender's cursor after the message. */
  private takeMessage(id: string, message: Message, read: number): void {
    const conversation = this.conversations.get(id);
    const { head, countsUnread, group } = conversation;
    const { seq, sender, thread } = message;

    this.history.offer(conversation, message);
    conversation.saw(message);
    if (sender !== "") {
      if (thread !== undefined) conversation.threadCursor(thread, sender, read);
      else if (sender === this.context.user) this.ownRead(conversation, read);
      else conversation.cursor(sender, { read, delivered: read });
    }

    // A reply raises no revision if retention has removed its root.
    if (thread !== undefined && thread < conversation.first) this.threads.refresh(id);

    // Only the server knows the title of a new conversation, what a gap holds, and which threads the user follows.
    const isUncertain = head === 0 || seq > head + 1 || thread !== undefined || countsUnread === undefined;
    if (isUncertain && seq > head) this.conversations.stale.add(id);
    if (countsUnread === undefined && group !== undefined) this.learnKind(this.group(group));

    this.conversations.changed(id);
    this.arrivals.offer(conversation, message);
  }

  private ownRead(conversation: Conversation, seq: number): void {
    if (seq <= conversation.confirmed.read) return;
    conversation.readTo(seq);
    this.conversations.recount(conversation.id);
  }

  private learnKind(group: Group | undefined): void {
    const conversation = this.conversations.all.get(group?.conversation ?? "");
    if (conversation !== undefined) conversation.countsUnread ??= group?.kind !== "GROUP_KIND_MEETING";
  }

  private membersChanged(group: string, joined: string[], left: string[]): void {
    const id = `g:${group}`;
    const conversation = this.conversations.all.get(id);
    for (const user of left) conversation?.forgetMember(user);
    if (conversation !== undefined) conversation.departures += left.length;
    if (conversation !== undefined && joined.length > 0 && this.conversations.open.has(id))
      this.receipts.refetchCursors(conversation);
    // The count of members changes, and the user may be gone. A meeting or a community has no notice of that.
    if (conversation !== undefined && (this.conversations.open.has(id) || left.includes(this.context.user)))
      this.conversations.stale.add(id);
    this.regroup(group);
  }

  /** The server has described a conversation. */
  private updated(conversation: Conversation, isRevised: boolean, isNew: boolean): void {
    const { id, logs, group = "" } = conversation;
    // The user may have joined without a push, or by joining its community.
    if (this.groups.has(group) && this.groups.get(group)?.member === undefined) this.regroup(group);
    this.history.watchTimes(conversation);
    this.history.checkPreview(conversation);
    this.arrivals.look(conversation);
    this.changes.shareDraft(id);
    if (isRevised) this.threads.refresh(id);

    const isOpen = this.conversations.open.has(id);
    if (isOpen && isNew && conversation.group !== undefined) this.receipts.stale.add(id);
    if (isOpen) this.history.catchUp(conversation);
    else if (isRevised && (logs.length > 0 || this.context.storage.writesCache)) this.history.revised.add(id);
  }

  private applyPage({ changes = [], conversations = [], profiles = [] }: Synced): void {
    for (const change of changes) this.applyChange(change);
    for (const wire of conversations) {
      this.conversations.update(wire);
      // The push of the change has come while the device was away.
      const known = this.groups.get(this.conversations.peek(wire.id).group ?? "");
      if (known !== undefined && long(wire.version) > long(known.version)) this.regroup(known.id);
    }
    for (const profile of profiles) this.profiles.saw(profile);
    this.conversations.announcePage();
  }

  private applyChange(change: Change): void {
    const { entity, id = "", gone, seq, conversation, profile, thread } = change;
    if (this.roster.change(change)) return;

    if (entity === "ENTITY_PROFILE" && profile !== undefined)
      this.profiles.saw({ ...profile, user: profile.user ?? this.context.user });
    if (entity === "ENTITY_HIDDEN_MESSAGE") this.conversations.hide(id, long(seq));
    if (entity === "ENTITY_SCHEDULED") this.scheduled.fetch().catch(ignore);
    if (entity === "ENTITY_CONVERSATION" && conversation !== undefined) this.conversations.update(conversation);
    if (entity === "ENTITY_CONVERSATION" && gone === true) {
      const { group } = this.conversations.peek(id);
      this.conversations.remove(id);
      if (group !== undefined) this.regroup(group);
    }
    if (entity === "ENTITY_THREAD" && thread !== undefined) {
      this.threads.saw(thread);
      // The sync and a page of the list may have overtaken each other.
      this.threads.refresh(id);
      this.conversations.stale.add(id);
    }
  }

  private async reset(): Promise<void> {
    this.history.reset();
    await this.conversations.fetchAll();
    await this.roster.fetch();
    // A server without scheduled messages refuses this.
    this.scheduled.fetch().catch(ignore);
  }

  /** Sync is complete: open conversations catch up. */
  private synced(): void {
    const { conversations } = this;
    const peers = conversations.sorted().flatMap(({ peer }) => peer ?? []);
    void this.roster.watch([...this.roster.friends.keys(), ...peers]);
    for (const id of conversations.open) this.history.catchUp(conversations.get(id));
    conversations.learnCommunities();
    this.receipts.received(conversations.all.keys());
    this.arrivals.resume();

    for (const name of ["state", "conversations", "people"] as const) this.events.emit(name);
  }

  private regroup(id: string): void {
    if (this.groups.has(id)) this.staleGroups.add(id);
    this.events.emit("group", id);
  }

  private async fetchGroup(id: string): Promise<void> {
    this.groupsInFlight.add(id);
    try {
      const group = await this.context.requestInBackground("groupGet", { group: id }).catch((error: unknown): Group => {
        const known = this.groups.get(id);
        if (known === undefined || !isError(error, "GroupNotFound")) throw error;

        // A former member can neither see nor join it, but its open conversation still needs the name.
        const { member, members, notice, ...rest } = known;
        return { ...rest, rules: { join: "JOIN_RULE_CLOSED" } };
      });
      if (this.groups.size >= GROUPS_MAX) this.groups.clear();
      this.groups.set(id, group);
      this.learnKind(group);
      this.events.emit("group", id);
      this.events.emit("conversations");
    } catch {
      // It is shown by its id.
    } finally {
      this.groupsInFlight.delete(id);
    }
  }
}

function contextOf(user: string, host: Host, link: Link, events: Events, storage: Storage): Context {
  return {
    user,
    host,
    events,
    storage,
    archive: new Archive(storage),
    order: new OutboxOrder(host),
    serverNow: () => link.serverNow(),
    request: (name, fields) => link.ask({ [name]: fields }),
    requestInBackground: (name, fields) => link.askInBackground({ [name]: fields }),
  };
}
