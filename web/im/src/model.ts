// The parts of a client, and how the server's pushes and sync pages reach them.

import { Backlog } from "./backlog.js";
import { Calls } from "./calls.js";
import { Events } from "./events.js";
import { Files } from "./files/files.js";
import type { Host } from "./host.js";
import { Link, type TokenSource } from "./link.js";
import { Pacer } from "./pacer.js";
import { Rest } from "./rest.js";
import { type Context, ignore } from "./state/context.js";
import type { Conversation } from "./state/conversation.js";
import { ConversationList } from "./state/conversation_list.js";
import { History } from "./state/history.js";
import { LiveChats } from "./state/live.js";
import { expiryOf, type Message, readMessage } from "./state/log.js";
import { Outbox } from "./state/outbox.js";
import { Profiles } from "./state/profiles.js";
import { Receipts } from "./state/receipts.js";
import { Roster } from "./state/roster.js";
import { Scheduled } from "./state/scheduled.js";
import { Settings } from "./state/settings.js";
import { Threads } from "./state/threads.js";
import { Typing } from "./state/typing.js";
import { Archive } from "./store/archive.js";
import { Cache } from "./store/cache.js";
import { Storage } from "./store/storage.js";
import type { Store } from "./store/store.js";
import { Sync } from "./sync.js";
import { type Body, type Change, type Connected, type Group, long, type Push, type Status, type Synced } from "./wire.js";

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
  readonly outbox: Outbox;
  readonly receipts: Receipts;
  readonly threads: Threads;
  readonly scheduled: Scheduled;
  readonly live: LiveChats;
  readonly roster: Roster;
  readonly profiles: Profiles;
  readonly settings: Settings;
  readonly typing: Typing;
  readonly sync: Sync;
  readonly cache: Cache;
  readonly groups = new Map<string, Group>();
  /** The user's presence setting; sent again in each new session. */
  presence: { status: Status; text: string } | undefined;
  private readonly pacer: Pacer;
  private readonly groupsInFlight = new Set<string>();
  private readonly staleGroups = new Backlog((id) => this.fetchGroup(id));

  constructor({ host, url, user, tokens, store, push }: ClientOptions) {
    const { events } = this;
    const origin = url.replace(/^ws/, "http").replace(/\/$/, "");
    this.pacer = new Pacer(host);
    this.rest = new Rest(host, origin, tokens);
    this.files = new Files(host, origin, tokens);
    this.calls = new Calls(host, this.rest, events);
    this.link = new Link(host, url, tokens, {
      state: () => {
        this.outbox.follow();
        events.emit("state");
      },
      connected: (connected) => this.connected(connected),
      push: (frame) => {
        this.pushedAboutMessages(frame);
        this.pushedOtherwise(frame);
        push?.(frame);
      },
    });

    const ask = <T>(body: Body): Promise<T> => this.link.ask<T>(body);
    const storage = new Storage(store, () => events.emit("store"));
    const context: Context = {
      user,
      host,
      events,
      storage,
      archive: new Archive(storage),
      request: (name, fields) => ask({ [name]: fields }),
      requestInBackground: (name, fields) => this.link.askInBackground({ [name]: fields }),
    };
    this.context = context;

    const conversations = new ConversationList(context, (conversation, isRevised) => this.updated(conversation, isRevised));
    this.conversations = conversations;
    this.history = new History(context, conversations, (_, messages) => messages.map((message) => this.outbox.settle(message)));
    this.outbox = new Outbox(context, conversations, this.link, this.files, (id, message, isDuplicate) => this.sent(id, message, isDuplicate));
    this.receipts = new Receipts(context, conversations, this.pacer);
    this.threads = new Threads(context, conversations, this.history);
    this.scheduled = new Scheduled(context);
    this.live = new LiveChats(context);
    this.roster = new Roster(ask, events);
    this.profiles = new Profiles(host, ask, events, storage);
    this.settings = new Settings(ask, this.pacer, (id) => conversations.get(id), (id) => conversations.changed(id));
    this.typing = new Typing(host, (id) => events.emit("typing", id), (id, typing) => {
      if (conversations.get(id).head > 0) this.link.tell({ typing: { conversation: id, typing } });
    });
    this.sync = new Sync(context.request, {
      firstPage: () => conversations.fetchFirstPage(),
      checked: (isReset) => {
        if (isReset) this.outbox.failReplies();
        this.outbox.releaseReplies();
      },
      page: (synced) => this.applyPage(synced),
      moved: () => this.cache.touch(),
      reset: () => this.reset(),
      done: () => this.synced(),
    }, (work) => this.pacer.run("sync", SYNC_EVERY_MS, work));

    this.cache = new Cache(storage, this);
    events.on("people", () => this.cache.touch());
    events.on("scheduled", () => this.cache.touch());
  }

  /** Reads the store, and queues what an earlier run has left unsent. */
  async restore(): Promise<void> {
    await this.context.storage.run(async (transaction) => {
      await this.cache.restore(transaction);
      await this.outbox.restore(transaction);
    });

    for (const { id, hasUnsentRead, drafting, last } of this.conversations.all.values()) {
      if (hasUnsentRead) this.receipts.unsentReads.add(id);
      if (drafting) this.settings.resendDraft(id);
      if (last !== undefined) this.history.expiry.note(id, expiryOf(last));
    }
    // The earlier run may have ended between learning of a change to them and fetching them.
    if (this.sync.position !== undefined) this.scheduled.fetch().catch(ignore);
    for (const name of ["state", "conversations", "people", "scheduled"] as const) this.events.emit(name);
  }

  end(): void {
    this.link.end();
    for (const part of [this.pacer, this.history, this.profiles, this.typing, this.calls]) part.end();
  }

  /** What is known of a group; it is fetched if it is not here. */
  group(id: string): Group | undefined {
    if (!this.groups.has(id) && !this.groupsInFlight.has(id)) this.staleGroups.add(id);
    return this.groups.get(id);
  }

  private connected({ resumed, limits, serverTime }: Connected): void {
    if (serverTime !== undefined) this.history.expiry.clockOffsetMs = long(serverTime) - this.context.host.now();
    this.live.rejoin();
    this.outbox.adopt();
    if (resumed === true && this.sync.isChecked) this.outbox.releaseReplies();
    if (resumed === true) return;

    this.sync.restart();
    this.roster.forget(limits?.presenceSubscriptions);
    if (this.presence !== undefined) this.context.request("presenceSet", this.presence).catch(ignore);
    this.calls.catchUp().catch(ignore);
  }

  // Pushes do not move the sync position. What a kill keeps from being stored therefore comes with the next sync, and
  // a push can be acknowledged before its commit.
  private pushedAboutMessages({ message, messageChanged, hint, receipt, trimmed }: Push): void {
    const { conversations, history } = this;

    if (message !== undefined) this.pushedMessage(message.conversation, readMessage(message.message));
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
      if (long(hint.head) > (conversation.log?.high ?? Number.POSITIVE_INFINITY)) history.gap(conversation);
    }
    if (receipt !== undefined) {
      const conversation = conversations.get(receipt.conversation);
      const read = long(receipt.read);
      if (receipt.user !== this.context.user) {
        conversation.cursor(receipt.user, { read, delivered: long(receipt.delivered) });
      } else if (read > conversation.read) {
        conversation.readTo(read);
        conversations.recount(conversation.id);
      }
      conversations.changed(conversation.id);
    }
    if (trimmed !== undefined) {
      conversations.trim(trimmed.conversation, long(trimmed.first));
      conversations.recount(trimmed.conversation);
      conversations.changed(trimmed.conversation);
    }
  }

  private pushedOtherwise({ changed, call, typing, presence, profileChanged, membersChanged, groupChanged, live, liveEnded }: Push): void {
    if (changed !== undefined) this.sync.heard(long(changed.userSeq));
    // A change without an entity stands for pushes that were dropped, perhaps of calls.
    if (changed !== undefined && changed.entity === undefined) this.calls.catchUp().catch(ignore);
    if (call !== undefined) this.calls.saw(call);
    if (typing !== undefined && typing.user !== this.context.user) this.typing.wrote(typing.conversation, typing.user, typing.typing ?? false);
    if (presence !== undefined) this.roster.saw(presence.presences ?? []);
    if (profileChanged !== undefined) this.sync.soon();
    if (membersChanged !== undefined) this.regroup(membersChanged.group);
    if (groupChanged !== undefined) this.regroup(groupChanged.group);
    if (groupChanged?.part === "GROUP_PART_INFO") this.conversations.stale.add(`g:${groupChanged.group}`);
    if (live !== undefined) this.live.saw(live);
    if (liveEnded !== undefined) this.live.ended(liveEnded.room ?? "");
  }

  private pushedMessage(id: string, message: Message): void {
    const { peer } = this.conversations.get(id);
    this.takeMessage(id, message, this.outbox.settle(message));

    if (message.sender !== this.context.user) {
      this.typing.wrote(id, message.sender, false);
      this.receipts.received([id]);
    }
    if (peer !== undefined) void this.roster.watch([peer]);
  }

  private sent(id: string, message: Message, isDuplicate: boolean): void {
    const conversation = this.conversations.get(id);
    // An earlier attempt was stored, and may have been changed since.
    if (!isDuplicate) this.takeMessage(id, message, true);
    else if (message.seq > conversation.head) this.conversations.stale.add(id);
    else this.history.gap(conversation);
  }

  private takeMessage(id: string, message: Message, isFromOutbox: boolean): void {
    const conversation = this.conversations.get(id);
    const { head } = conversation;
    this.history.offer(conversation, message);
    conversation.saw(message, isFromOutbox);

    // Only the server knows the title of a new conversation, what a gap holds, and which threads the user follows.
    const isUncertain = head === 0 || message.seq > head + 1 || message.thread !== undefined;
    const isUnreadByPeer = message.sender === conversation.peer && conversation.receipts(message.seq).read === 0;
    if ((isUncertain || isUnreadByPeer) && message.seq > head) this.conversations.stale.add(id);
    else if (message.sender === this.context.user && conversation.unread > 0) this.conversations.recount(id);
    this.conversations.changed(id);
  }

  /** The server has described a conversation. */
  private updated(conversation: Conversation, isRevised: boolean): void {
    const { id, last, log } = conversation;
    if (last !== undefined) this.history.expiry.note(id, expiryOf(last));
    if (isRevised) this.threads.refresh(id);

    const isOpen = this.conversations.open.has(id);
    if (isOpen) this.history.catchUp(conversation).catch(ignore);
    else if (isRevised && (log !== undefined || this.context.storage.writesCache)) this.history.revised.add(id);
  }

  private applyPage({ changes = [], conversations = [], profiles = [] }: Synced): void {
    for (const change of changes) this.applyChange(change);
    for (const wire of conversations) this.conversations.update(wire);
    for (const profile of profiles) this.profiles.saw(profile);
    this.conversations.announcePage();
  }

  private applyChange(change: Change): void {
    const { entity, id = "", gone, seq, conversation, profile, thread } = change;
    if (this.roster.change(change)) return;

    if (entity === "ENTITY_PROFILE" && profile !== undefined) this.profiles.saw({ ...profile, user: profile.user ?? this.context.user });
    if (entity === "ENTITY_HIDDEN_MESSAGE") this.conversations.hide(id, long(seq));
    if (entity === "ENTITY_SCHEDULED") this.scheduled.fetch().catch(ignore);
    if (entity === "ENTITY_CONVERSATION" && conversation !== undefined) this.conversations.update(conversation);
    if (entity === "ENTITY_CONVERSATION" && gone === true) this.conversations.remove(id);
    if (entity === "ENTITY_THREAD" && thread !== undefined) {
      this.threads.saw(thread);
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
    for (const id of conversations.open) this.history.catchUp(conversations.get(id)).catch(ignore);
    this.receipts.received(conversations.all.keys());

    for (const name of ["state", "conversations", "people"] as const) this.events.emit(name);
  }

  private regroup(id: string): void {
    if (this.groups.has(id)) this.staleGroups.add(id);
    this.events.emit("group", id);
  }

  private async fetchGroup(id: string): Promise<void> {
    this.groupsInFlight.add(id);
    try {
      const group = await this.context.requestInBackground("groupGet", { group: id });
      if (this.groups.size >= GROUPS_MAX) this.groups.clear();
      this.groups.set(id, group);
      this.events.emit("group", id);
      this.events.emit("conversations");
    } catch {
      // It is shown by its id.
    } finally {
      this.groupsInFlight.delete(id);
    }
  }
}
