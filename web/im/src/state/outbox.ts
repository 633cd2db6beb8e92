// The user's messages until the server has them: stored before they are shown, and sent in order.

import { ApiError } from "../account.js";
import type { Files } from "../files/files.js";
import { PASSING } from "../files/uploads.js";
import { addressOf } from "../ids.js";
import { isEnded, type Link, RequestError } from "../link.js";
import type { Transaction } from "../store/storage.js";
import type { Responses } from "../wire.js";
import { type Context, ignore } from "./context.js";
import type { Conversation, Outgoing } from "./conversation.js";
import type { ConversationList } from "./conversation_list.js";
import { type Message, readMessage } from "./log.js";

const MESSAGES = "outbox/messages/";
const FILES = "outbox/files/";
/** Unsent messages of one conversation. */
const OUTGOING_MAX = 1_000;
/** The server remembers a `cmid` for a week. A later attempt might store the message twice, so the user must ask. */
const PENDING_MAX_MS = 6 * 86_400_000;

/** The stored form of an unsent message. */
interface OutboxRow {
  conversation: string;
  /** Its place in the outbox: when it was queued, but later than all before it. */
  order: number;
  outgoing: Outgoing;
}

interface Entry extends OutboxRow {
  /** The file to upload, unless it is still in the store only. */
  blob?: Blob;
  /** Callers who wait until it is sent or refused. */
  waiters: (() => void)[];
}

export class Outbox {
  private readonly entries = new Map<string, Entry>();
  /** The message in flight of each conversation, and what stops its upload. */
  private readonly inFlight = new Map<string, { cmid: string; stop: AbortController }>();
  /** Messages that have left, and whose removal from the store is not committed yet. */
  private readonly removing = new Set<string>();
  private lastOrder = 0;
  /** A server that was restored from a backup gives known `seq`s to other messages, so replies wait for its word. */
  private holdsReplies = true;

  /** `sent` is called with each message that the server has acknowledged. */
  constructor(
    private readonly context: Context,
    private readonly conversations: ConversationList,
    private readonly link: Link,
    private readonly files: Files,
    private readonly sent: (id: string, message: Message, isDuplicate: boolean) => void,
  ) {}

  /** Takes up the stored messages that this client does not have: those of an earlier run, or of another tab. */
  async restore(transaction: Transaction): Promise<void> {
    const rows = [...(await transaction.list<OutboxRow>(MESSAGES)).values()].sort((a, b) => a.order - b.order);

    for (const row of rows) {
      if (this.entries.has(row.outgoing.cmid) || this.removing.has(row.outgoing.cmid)) continue;
      this.lastOrder = Math.max(this.lastOrder, row.order);
      const entry = { ...row, waiters: [] };
      this.entries.set(row.outgoing.cmid, entry);
      this.show(entry);
    }
  }

  /** Takes up what another tab has left in the outbox. */
  adopt(): void {
    if (this.context.storage.isShared) void this.context.storage.run((transaction) => this.restore(transaction));
  }

  /** Stores a message, and then shows and sends it. One with the same `cmid` is replaced. */
  async add(id: string, outgoing: Outgoing, blob?: Blob): Promise<void> {
    const { storage } = this.context;
    const entry: Entry = { conversation: id, order: this.nextOrder(), outgoing, blob, waiters: this.entries.get(outgoing.cmid)?.waiters ?? [] };
    if (this.conversations.get(id).outgoing.length >= OUTGOING_MAX) setFailure(outgoing, new RequestError(0, "TooMuch", "Too much waits to be sent."));
    if (storage.hasStore && !storage.isUsable) setFailure(outgoing, new RequestError(0, "Ended", "The client is closed."));
    this.entries.set(outgoing.cmid, entry);

    if (storage.isUsable) {
      // What another tab has queued before goes first.
      this.adopt();
      if (blob !== undefined) void storage.run((transaction) => transaction.set(FILES + keyOf(outgoing.cmid), blob));
      await this.save(entry);
    }
    if (this.entries.get(outgoing.cmid) === entry) this.show(entry);
  }

  /** Resolves when the message is sent or refused, or the client has ended. */
  settled(cmid: string): Promise<void> {
    const entry = this.entries.get(cmid);
    if (entry === undefined || entry.outgoing.failure !== undefined) return Promise.resolve();
    if (this.link.state.kind === "ended" && !this.inFlight.has(entry.conversation)) return Promise.resolve();
    return new Promise((done) => entry.waiters.push(done));
  }

  /** Queues a refused message again, behind the others. */
  resend(cmid: string): void {
    const entry = this.entries.get(cmid);
    if (entry?.outgoing.failure === undefined) return;

    setFailure(entry.outgoing, undefined);
    entry.order = this.nextOrder();
    void this.save(entry);
    this.show(entry);
  }

  /** Gives up a message that was refused, or whose file is not uploaded yet. */
  discard(cmid: string): void {
    const entry = this.entries.get(cmid);
    if (entry === undefined) return;
    const { failure, upload } = entry.outgoing;
    if (failure === undefined && upload === undefined) return;

    const flight = this.inFlight.get(entry.conversation);
    if (flight?.cmid === cmid) flight.stop.abort();
    // If this fails, the upload expires.
    if (upload?.id !== undefined) this.files.cancel(upload.id).catch(ignore);
    this.remove(entry);
    this.conversations.changed(entry.conversation);
  }

  /** A message came from the server. True if it was waiting here. */
  settle({ sender, cmid, seq, at }: Message): boolean {
    const entry = sender === this.context.user ? this.entries.get(cmid) : undefined;
    if (entry === undefined) return false;

    this.remove(entry);
    // The response to its send may never come.
    this.link.settleSend(cmid, { seq, at });
    return true;
  }

  /** Follows the connection's state. Uploads run only while it is online. */
  follow(): void {
    const { kind } = this.link.state;
    if (kind === "ended" || kind === "suspended") {
      for (const { stop } of this.inFlight.values()) stop.abort();
    }
    if (kind !== "online") this.holdReplies();

    for (const entry of this.entries.values()) {
      // The link would repeat a send however long it has been away.
      if (kind === "online" && this.isTooOld(entry)) this.link.settleSend(entry.outgoing.cmid, tooOld());

      if (kind === "ended" && this.context.storage.hasStore) wake(entry);
      else this.sendNext(this.conversations.get(entry.conversation));
    }
  }

  /** The `seq`s that waiting replies name are known to be the server's. */
  releaseReplies(): void {
    if (!this.holdsReplies || this.link.state.kind !== "online") return;
    this.holdsReplies = false;
    for (const { conversation } of this.entries.values()) this.sendNext(this.conversations.get(conversation));
  }

  /** The `seq`s that waiting replies name may be those of other messages now, so the user decides. */
  failReplies(): void {
    const error = new RequestError(0, "HistoryReset", "The history was fetched anew, so this may now reply to another message.");

    for (const entry of this.entries.values()) {
      if (!isReply(entry.outgoing) || entry.outgoing.failure !== undefined) continue;
      this.interrupt(entry);
      this.fail(entry, error);
      this.conversations.changed(entry.conversation);
    }
  }

  /** Takes replies back from the link, which would repeat them on its next socket. */
  private holdReplies(): void {
    this.holdsReplies = true;
    for (const entry of this.entries.values()) {
      if (isReply(entry.outgoing) && entry.outgoing.upload === undefined) this.interrupt(entry);
    }
  }

  /** Ends the attempt to send a message, which stays in the outbox. */
  private interrupt({ conversation, outgoing: { cmid } }: Entry): void {
    const flight = this.inFlight.get(conversation);
    if (flight?.cmid !== cmid) return;
    flight.stop.abort();
    this.link.settleSend(cmid, new Error("It was interrupted."));
  }

  private fail(entry: Entry, error: unknown): void {
    setFailure(entry.outgoing, error);
    void this.save(entry);
    wake(entry);
  }

  private isTooOld({ order }: Entry): boolean {
    return this.context.host.now() - order > PENDING_MAX_MS;
  }

  private nextOrder(): number {
    this.lastOrder = Math.max(this.lastOrder + 1, this.context.host.now());
    return this.lastOrder;
  }

  private show({ conversation: id, outgoing }: Entry): void {
    const conversation = this.conversations.get(id);
    const orderOf = ({ cmid }: Outgoing): number => this.entries.get(cmid)?.order ?? 0;
    conversation.outgoing = [...conversation.outgoing.filter(({ cmid }) => cmid !== outgoing.cmid), outgoing].sort((a, b) => orderOf(a) - orderOf(b));

    this.conversations.changed(id);
    this.sendNext(conversation);
  }

  private sendNext(conversation: Conversation): void {
    const entry = this.entries.get(conversation.outgoing.find(({ failure }) => failure === undefined)?.cmid ?? "");
    if (entry === undefined || this.inFlight.has(conversation.id)) return;

    const { kind } = this.link.state;
    const mustWait = entry.outgoing.upload === undefined ? this.holdsReplies && isReply(entry.outgoing) : kind !== "online";
    // Without a store, a message fails with the connection, because no later run would send it.
    if (kind === "ended" ? this.context.storage.hasStore : mustWait) return;

    const flight = { cmid: entry.outgoing.cmid, stop: new AbortController() };
    this.inFlight.set(conversation.id, flight);
    void this.attempt(entry, flight.stop.signal).then(() => {
      this.inFlight.delete(conversation.id);
      this.sendNext(conversation);
    });
  }

  /** Uploads the message's file, or else sends the message. */
  private async attempt(entry: Entry, signal: AbortSignal): Promise<void> {
    const { conversation: id, outgoing } = entry;
    try {
      if (this.link.state.kind === "ended") throw new RequestError(0, "Ended", "The connection ended.");
      if (this.isTooOld(entry)) throw tooOld();
      await (outgoing.upload === undefined ? this.send(entry) : this.upload(entry, outgoing.upload, signal));
    } catch (error) {
      const isPassing = error instanceof ApiError && PASSING.includes(error.status);
      const isInterrupted = isEnded(error) ? this.context.storage.hasStore : signal.aborted || isPassing;
      if (isInterrupted || !this.entries.has(outgoing.cmid)) return;

      this.fail(entry, error);
    }
    this.conversations.changed(id);
  }

  private async send(entry: Entry): Promise<void> {
    const { user } = this.context;
    const { cmid, content, options } = entry.outgoing;
    const sent = await this.link.ask<Responses["send"]>({ send: { ...addressOf(entry.conversation, user), cmid, content, options } }, true);

    // Its push may have come first.
    const waiting = this.entries.get(cmid);
    if (waiting === undefined) return;
    this.remove(waiting);
    this.sent(entry.conversation, readMessage({ seq: sent.seq ?? 0, at: sent.at, sender: user, cmid, content, options }), sent.duplicate ?? false);
  }

  private async upload(entry: Entry, upload: NonNullable<Outgoing["upload"]>, signal: AbortSignal): Promise<void> {
    const { events, storage } = this.context;
    const blob = entry.blob ?? (await storage.run((transaction) => transaction.value(FILES + keyOf(entry.outgoing.cmid))));
    signal.throwIfAborted();
    if (!(blob instanceof Blob)) throw new Error("The file is no longer in the store.");
    // A file that was moved or changed would look like a broken connection, and be tried for ever.
    await blob.slice(0, 1).arrayBuffer();

    const created = (id: string): void => {
      upload.id = id;
      void this.save(entry);
    };
    const progress = (bytes: number): void => {
      upload.sentBytes = bytes;
      events.emit("messages", entry.conversation);
    };
    const { content = {} } = await this.files.upload(blob, { name: upload.name, resume: upload.id, signal, created, progress });

    entry.outgoing.content = content;
    entry.outgoing.upload = undefined;
    entry.blob = undefined;
    void this.save(entry);
  }

  private async save(entry: Entry): Promise<void> {
    const { conversation, order, outgoing } = entry;
    if (this.entries.get(outgoing.cmid) !== entry) return;
    await this.context.storage.run((transaction) => transaction.set(MESSAGES + keyOf(outgoing.cmid), { conversation, order, outgoing }));
  }

  private remove(entry: Entry): void {
    const { cmid } = entry.outgoing;
    const conversation = this.conversations.get(entry.conversation);
    conversation.outgoing = conversation.outgoing.filter((other) => other.cmid !== cmid);
    this.entries.delete(cmid);
    wake(entry);

    this.removing.add(cmid);
    const removal = this.context.storage.run((transaction) => {
      transaction.set(MESSAGES + keyOf(cmid), undefined);
      if (entry.outgoing.content.text === undefined) transaction.set(FILES + keyOf(cmid), undefined);
    });
    void removal.then(() => this.removing.delete(cmid));
  }
}

/** A `cmid` is base64, whose slash would begin another level of keys. */
function keyOf(cmid: string): string {
  return cmid.replaceAll("/", "_");
}

/** Whether a message names another one by its `seq`. */
function isReply({ options }: Outgoing): boolean {
  return options.thread !== undefined || options.replyTo !== undefined;
}

function tooOld(): RequestError {
  return new RequestError(0, "TooOld", "It has waited for too long.");
}

function wake(entry: Entry): void {
  for (const done of entry.waiters.splice(0)) done();
}

/** `undefined` makes the message pending again. */
function setFailure(outgoing: Outgoing, error: unknown): void {
  outgoing.failure = error === undefined ? undefined : error instanceof Error ? error.message : "It was not sent.";
  outgoing.failureCode = error instanceof RequestError || error instanceof ApiError ? error.code : undefined;
  outgoing.failureName = error instanceof RequestError ? error.errorName : undefined;
}
