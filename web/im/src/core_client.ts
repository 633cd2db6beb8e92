// Chat client: a self-updating model of one user's conversations. `client.ts` adds the typed methods.

import type { Calls } from "./calls.js";
import type { EventName } from "./events.js";
import type { Files } from "./files/files.js";
import { canonicalId, groupIdOf, newKey, privateConversation } from "./ids.js";
import type { LinkState } from "./link.js";
import { removePushTarget } from "./logout.js";
import { type ClientOptions, Model } from "./model.js";
import { PushTargets } from "./push_targets.js";
import type { Rest } from "./rest.js";
import type { Changes } from "./state/changes.js";
import type { Conversation, Outgoing } from "./state/conversation.js";
import type { Message } from "./state/log.js";
import type { Outbox } from "./state/outbox.js";
import { beforeUpload, type NewFile } from "./state/outgoing_files.js";
import type { Profiles } from "./state/profiles.js";
import type { Receipts } from "./state/receipts.js";
import type { Roster } from "./state/roster.js";
import type { Scheduled } from "./state/scheduled.js";
import type { Settings } from "./state/settings.js";
import type { Threads } from "./state/threads.js";
import type { Typing } from "./state/typing.js";
import type { TimelineWindow } from "./state/window.js";
import type { TimelineOptions } from "./state/windows.js";
import type { Archive } from "./store/archive.js";
import type { Store } from "./store/store.js";
import { SharedSocket } from "./tabs/browser.js";
import type { Body, Content, Group, Options, RequestFields, RequestName, Responses, Status } from "./wire.js";

export type { ClientOptions };

/** One user's chat on one device: its connection, its store and its model. */
export class Client {
  readonly user: string;
  /** The server's `http` or `https` address. */
  readonly url: string;
  readonly conversations: Map<string, Conversation>;
  readonly roster: Roster;
  readonly profiles: Profiles;
  readonly settings: Settings;
  readonly threads: Threads;
  readonly scheduled: Scheduled;
  /** The user's changes that wait for the server. */
  readonly changes: Changes;
  readonly files: Files;
  readonly calls: Calls;
  readonly pushTargets: PushTargets;
  /** The messages that wait for the server. This and the next two take canonical ids. @internal */
  readonly outbox: Outbox;
  /** The read marks. @internal */
  readonly receipts: Receipts;
  /** Who is typing. @internal */
  readonly typing: Typing;
  /** The stored messages, for `searchLocally`. @internal */
  readonly archive: Archive;
  /** The REST API, for what has no method here and no frame on the socket. */
  readonly rest: Rest;
  /** Groups that were asked for, by id. */
  readonly groups: Map<string, Group>;
  /** Resolves when the model has all that the store had, which needs no network. */
  readonly restored: Promise<void>;
  protected readonly model: Model;
  private readonly shared: SharedSocket | undefined;
  private readonly store: Store | undefined;
  /** Present while it follows what other tabs do to the store. */
  private unwatchStore: (() => void) | undefined;
  private isRestored: boolean;
  /** Whether `start` was called last, and not `suspend` or `close`. */
  private isStarted = false;

  constructor(options: ClientOptions) {
    this.shared =
      options.shareTabs === true
        ? new SharedSocket(
            options.host,
            options.user,
            () => this.start(),
            () => this.loggedOutElsewhere(),
          )
        : undefined;
    const model = new Model({ ...options, host: this.shared?.host ?? options.host });

    this.model = model;
    this.store = options.store;
    this.user = options.user;
    this.url = model.origin;
    this.conversations = model.conversations.all;
    this.roster = model.roster;
    this.profiles = model.profiles;
    this.settings = model.settings;
    this.threads = model.threads;
    this.scheduled = model.scheduled;
    this.changes = model.changes;
    this.outbox = model.outbox;
    this.receipts = model.receipts;
    this.typing = model.typing;
    this.files = model.files;
    this.calls = model.calls;
    this.rest = model.rest;
    this.groups = model.groups;
    this.pushTargets = new PushTargets(model.rest);
    this.archive = model.context.archive;

    // A client that was replaced leaves the cache to the one that replaced it.
    this.on("state", () => {
      if (this.state.kind !== "ended" || !this.isStarted) return;
      this.isStarted = false;
      // The other tabs would wait for this one's socket. Those that were replaced with it must not connect again.
      if (this.state.reason !== "replaced") this.shared?.leave();
      // The next operation on the store reports a failure.
      model.context.storage.suspend().catch(() => {});
    });

    this.isRestored = options.store === undefined;
    this.restored = this.isRestored ? Promise.resolve() : this.restore();
  }

  get state(): LinkState {
    return this.model.link.state;
  }

  /** Whether `list` has its first screen, from the store or from the server. */
  get hasList(): boolean {
    return this.model.conversations.hasFirstPage;
  }

  /** Whether the initial sync is complete. */
  get ready(): boolean {
    return this.model.sync.finished;
  }

  /** Whether it is online, and has caught up with all conversations. */
  get synced(): boolean {
    return this.state.kind === "online" && this.model.sync.isCurrent;
  }

  /** Why the store has failed. The client then goes on in memory alone. */
  get storeFailure(): Error | undefined {
    return this.model.context.storage.failure;
  }

  /**
   * Listens to changes; what is returned ends it. The event `message` has each new message of others once, with replies
   * in threads, and with those that came while the client was away.
   */
  on(name: "message", listener: (id: string, message: Message) => void): () => void;
  on(name: EventName, listener: (id: string) => void): () => void;
  on(name: EventName | "message", listener: (id: string, message: Message) => void): () => void {
    const end = this.model.events.on(name, listener);
    if (name === "message") this.model.arrivals.lookAtAll();
    return end;
  }

  /** Connects, and stays connected until `suspend` or `close`. */
  start(): void {
    const { link, context } = this.model;
    if (!this.isStarted) context.storage.open((hasClaim) => void this.takeOverStore(hasClaim));
    this.unwatchStore ??= this.store?.watchOthers?.((news) =>
      news === "erased" ? this.loggedOutElsewhere() : this.model.adopt(),
    );
    this.isStarted = true;

    if (!this.isRestored) return;
    if (link.state.kind === "connecting") link.hurry();
    else link.start();
  }

  /** Tries now instead of after the pause. */
  hurry(): void {
    this.model.link.hurry();
    this.shared?.tabs?.hurry();
  }

  /** Replaces the socket, as when the device has moved to another network. */
  networkChanged(): void {
    this.model.link.reconnect();
  }

  /** Closes the socket and the store, as for an app in the background. The lists stay readable. */
  async suspend(): Promise<void> {
    this.isStarted = false;
    this.model.link.suspend();
    this.shared?.leave();
    await this.model.context.storage.suspend();
  }

  /** Goes on after `suspend`. Call it whenever the app comes into sight: it also replaces a sleeping tab's socket. */
  resume(): void {
    if (this.state.kind === "suspended") this.start();
    else this.shared?.tabs?.check();
    this.model.adopt();
  }

  /** Disconnects at once, and resolves when the store has everything. What is unsent stays there for the next start. */
  async close(): Promise<void> {
    this.stop();
    // Messages may be waiting to be stored behind those of an earlier run.
    if (!this.isRestored) await this.restored;
    if (!this.isStarted) await this.model.context.storage.close();
  }

  /**
   * Logs out: closes the client and those of other tabs, erases the store with all that is unsent, and removes the
   * device's push target. Unless `isPushTargetRemoved`, the server was not told, and may go on pushing to the device.
   */
  async erase(): Promise<{ isPushTargetRemoved: boolean }> {
    const { context, origin, tokens, lastAccess } = this.model;
    this.stop();
    this.shared?.logOut();

    const [isPushTargetRemoved] = await Promise.all([
      removePushTarget(context.host, origin, tokens, lastAccess, this.pushTargets.settled),
      context.storage.erase(),
    ]);
    return { isPushTargetRemoved };
  }

  /** Makes any request of the schema, such as `request("groupJoin", { group })`. */
  request<Name extends RequestName>(name: Name, fields: RequestFields<Name>): Promise<Responses[Name]> {
    return this.model.context.request(name, fields);
  }

  /** As `request`, without types. */
  ask<T = unknown>(body: Body): Promise<T> {
    return this.model.link.ask<T>(body);
  }

  /** The listed conversations, pinned ones first, then the newest. */
  list(): Conversation[] {
    return this.model.conversations.sorted();
  }

  /** Messages not read, in all listed conversations that are not muted. */
  unread(): number {
    return this.model.conversations
      .listed()
      .reduce((sum, { id, listed, unread }) => sum + (listed && !this.muted(id) ? unread : 0), 0);
  }

  /** A display name: the user's own remark, else the profile name, else the id. */
  name(user: string): string {
    const remark = this.roster.friends.get(user)?.remark;
    if (remark) return remark;

    const profile = this.profiles.of(user);
    return (
      (profile === undefined ? this.conversations.get(privateConversation(this.user, user))?.title : profile.name) ||
      user
    );
  }

  /** The server's time in Unix milliseconds, once connected: the device's clock may be wrong. */
  serverNow(): number {
    return this.model.context.serverNow();
  }

  /** Whether a conversation is muted, or the community whose channel it is. */
  muted(id: string): boolean {
    return this.model.conversations.isMuted(id);
  }

  /** A conversation; one that has not begun is empty. */
  conversation(id: string): Conversation {
    return this.model.conversations.peek(id);
  }

  /** Fetches a conversation now, instead of waiting until the client learns of a change. */
  refresh(id: string): Promise<void> {
    return this.model.conversations.refresh(canonicalId(id));
  }

  /** Opens a view's own window of a conversation or thread. Stored messages show at once. Close it with the view. */
  openTimeline(id: string, options: TimelineOptions = {}): TimelineWindow {
    return this.model.windows.open(id, options);
  }

  /** Queues a message in the wire's form. It resolves once that is in the store, or has a `failure`. @internal */
  queueContent(id: string, content: Content, options: Options = {}, cmid = this.newCmid()): Promise<Outgoing> {
    return this.addOutgoing(id, { cmid, content, options });
  }

  /** Queues one message of a text and 1 to 10 files. One file without a text becomes a message of that file's kind. */
  queueFiles(id: string, text: string, files: NewFile[], options: Options = {}, cmid?: string): Promise<Outgoing> {
    const blobs = files.map(({ blob }) => blob);
    return this.addOutgoing(id, { cmid: cmid ?? this.newCmid(), options, ...beforeUpload(text, files) }, blobs);
  }

  /** Resolves when a queued message is sent, refused or discarded, or the client has ended. */
  settled(cmid: string): Promise<void> {
    return this.model.outbox.settled(cmid);
  }

  /** Who writes there now. */
  writing(id: string): string[] {
    return this.model.typing.writing(canonicalId(id));
  }

  /** What is known of a group; it is fetched if it is not here. */
  group(id: string): Group | undefined {
    return this.model.group(groupIdOf(id));
  }

  /** Sets the user's presence on all devices, and again in each new session. @internal */
  async announcePresence(status: Status, text: string): Promise<void> {
    this.model.presence = { status, text };
    await this.request("presenceSet", { status, text });
  }

  private async restore(): Promise<void> {
    await this.model.restore();
    this.isRestored = true;
    if (this.isStarted) this.model.link.start();
  }

  private async takeOverStore(hasClaim: () => boolean): Promise<void> {
    await this.model.cache.takeOver(hasClaim);
    if (hasClaim()) this.model.adopt();
  }

  private stop(reason?: "loggedOut"): void {
    this.isStarted = false;
    this.unwatchStore?.();
    this.unwatchStore = undefined;
    this.model.end(reason);
    this.shared?.leave();
  }

  /** Another tab has called `erase`. The store is closed first, so that nothing fills it again. */
  private loggedOutElsewhere(): void {
    this.model.context.storage.close().catch(() => {});
    this.stop("loggedOut");
  }

  private newCmid(): string {
    return newKey(this.model.context.host);
  }

  private async addOutgoing(id: string, fields: Omit<Outgoing, "at" | "failure">, blobs?: Blob[]): Promise<Outgoing> {
    const outgoing = { ...fields, at: this.model.context.serverNow(), failure: undefined };
    this.model.typing.sent(canonicalId(id));

    // The outbox of an earlier run goes first.
    if (!this.isRestored) await this.restored;
    await this.model.outbox.add(canonicalId(id), outgoing, blobs);
    return outgoing;
  }
}
