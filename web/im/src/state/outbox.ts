// The user's messages until the server has them: stored before they are shown, and sent in order.

import { ApiError } from "../account.js";
import type { Files } from "../files/files.js";
import { PASSING } from "../files/uploads.js";
import { addressOf, canonicalId } from "../ids.js";
import type { Link } from "../link.js";
import { ended, isEnded, RequestError, tooMuch } from "../request_error.js";
import { keyOf, OutboxRows } from "../store/outbox_rows.js";
import type { Transaction } from "../store/storage.js";
import { FILES } from "../store/store.js";
import { long, type Responses } from "../wire.js";
import { type Context, ignore } from "./context.js";
import type { Conversation, Outgoing } from "./conversation.js";
import type { ConversationList } from "./conversation_list.js";
import { adoptFields, historyReset, PENDING_MAX_MS, setFailure, tooOld } from "./failure.js";
import { type Message, readMessage, threadOf } from "./log.js";
import { addFilesToReleased, advance, type OutgoingFile, uploadedBytes } from "./outgoing_files.js";

const MESSAGES = "outbox/messages/";
/** Of a text with files, a tab of 0.4.0 would send only the first file. */
const TEXTS_WITH_FILES = {
  prefix: "outbox/attached/",
  has: ({ outgoing }: OutboxRow): boolean => outgoing.files !== undefined && outgoing.content.text !== undefined,
};
/** Unsent messages of one conversation. */
const OUTGOING_MAX = 1_000;
/** Other tabs learn this often how far an upload has come, and so that its tab is awake. */
const PROGRESS_EVERY_MS = 2_000;

/** The stored form of an unsent message. */
export interface OutboxRow {
  conversation: string;
  /** Its place in the outbox: when it was queued, but later than all before it. */
  order: number;
  outgoing: Outgoing;
}

interface Entry extends OutboxRow {
  /** Its files, unless they are in the store only. */
  blobs?: Blob[];
  /** Whether the server has shown, since this socket opened, that it has the uploaded files. */
  isFileChecked?: boolean;
  /** Callers who wait until it is sent or refused. */
  waiters: (() => void)[];
}

/** The attempt to send a message, and what ends it. */
interface Flight {
  cmid: string;
  stop: AbortController;
  /** Whether it is this tab's turn. */
  isWorking: boolean;
}

export class Outbox {
  private readonly entries = new Map<string, Entry>();
  /** By conversation. */
  private readonly inFlight = new Map<string, Flight>();
  private readonly rows: OutboxRows<OutboxRow>;
  /** A server that was restored from a backup gives known `seq`s to other messages, so replies wait for its word. */
  private holdsReplies = true;

  /** `sent` gets each message that the server has acknowledged. `isHeldUp`: an earlier change must go first. */
  constructor(
    private readonly context: Context,
    private readonly conversations: ConversationList,
    private readonly link: Link,
    private readonly files: Files,
    private readonly sent: (id: string, message: Message, isDuplicate: boolean) => void,
    private readonly isHeldUp: (row: OutboxRow) => boolean,
  ) {
    const { host, storage, order } = context;
    this.rows = new OutboxRows(host, storage, order, MESSAGES, ({ outgoing }) => outgoing.cmid, TEXTS_WITH_FILES);
    context.events.on("changes", (id) => this.sendNext(conversations.peek(id)));
  }

  /** The messages of a conversation that are under way. */
  pending(id: string): OutboxRow[] {
    return [...this.entries.values()].filter(
      ({ conversation, outgoing }) => conversation === id && outgoing.failure === undefined,
    );
  }

  /** Takes up what an earlier run or another tab has stored, and drops what another tab has sent or discarded. */
  async restore(transaction: Transaction): Promise<void> {
    const { rows, gone } = await this.rows.read(transaction);

    for (const entry of gone.flatMap((cmid) => this.entries.get(cmid) ?? [])) {
      this.remove(entry);
      this.conversations.changed(entry.conversation);
    }
    for (const row of rows) {
      // 0.3.0 stored the id as the application gave it.
      row.conversation = canonicalId(row.conversation);
      const { cmid, seen, upload } = row.outgoing;
      // 0.3.0 stored neither what was seen nor its attempts.
      if (seen === undefined && upload === undefined) row.outgoing.isTried ??= true;
      addFilesToReleased(row.outgoing);

      const known = this.entries.get(cmid);
      const flight = this.inFlight.get(row.conversation);
      if (
        known !== undefined &&
        ((flight?.cmid === cmid && flight.isWorking) || !adoptFields(known.outgoing, row.outgoing))
      )
        continue;

      const entry = known ?? { ...row, waiters: [] };
      entry.order = row.order;
      this.entries.set(cmid, entry);
      if (entry.outgoing.failure !== undefined) wake(entry);
      this.show(entry);
    }
  }

  /** Stores a message, and then shows and sends it. One with the same `cmid` is replaced. */
  async add(id: string, outgoing: Outgoing, blobs: Blob[] = []): Promise<void> {
    const { storage } = this.context;
    const conversation = this.conversations.get(id);
    const replaced = this.entries.get(outgoing.cmid);
    const entry: Entry = {
      conversation: id,
      order: this.context.order.next(),
      outgoing,
      blobs,
      waiters: replaced?.waiters ?? [],
    };

    this.noteSeen(entry);
    // One that goes at once is stored as tried, which spares a commit.
    const goesAtOnce = conversation.outgoing.length === 0 && blobs.length === 0 && !this.mustWait(entry);
    if (goesAtOnce || replaced?.outgoing.isTried === true) outgoing.isTried = true;
    if (conversation.outgoing.length >= OUTGOING_MAX) setFailure(outgoing, tooMuch());
    if (storage.hasStore && !storage.isUsable)
      setFailure(outgoing, new RequestError(0, "Ended", "The client is closed."));
    this.entries.set(outgoing.cmid, entry);

    if (storage.isUsable) {
      // What another tab has queued before goes first.
      if (storage.isShared) void storage.run((transaction) => this.restore(transaction));
      for (const [index, blob] of blobs.entries())
        void storage.run((transaction) => transaction.changes.set(fileKey(outgoing, index), blob));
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
    entry.order = this.context.order.next();
    entry.isFileChecked = false;
    this.noteSeen(entry);
    void this.save(entry);
    this.show(entry);
  }

  /** Gives a message up. False if the server may have it already. */
  discard(cmid: string): boolean {
    const entry = this.entries.get(cmid);
    if (entry === undefined) return false;

    const { upload, files = [], isTried } = entry.outgoing;
    this.remove(entry);
    // If this fails, the uploads expire.
    for (const { id } of upload === undefined ? [] : files) {
      if (id !== undefined) this.files.cancel(id).catch(ignore);
    }
    this.conversations.changed(entry.conversation);
    return isTried !== true;
  }

  /** A message came from the server. True if it was waiting here. */
  settle(message: Message): boolean {
    const entry = message.sender === this.context.user ? this.entries.get(message.cmid) : undefined;
    if (entry === undefined) return false;

    this.remove(entry);
    entry.outgoing.sent = message;
    return true;
  }

  /** Follows the connection's state. No attempt outlasts its socket, since the next one may reach another history. */
  follow(): void {
    const { kind } = this.link.state;
    if (kind !== "online") {
      this.holdsReplies = true;
      for (const { stop } of this.inFlight.values()) stop.abort();
      for (const entry of this.entries.values()) entry.isFileChecked = false;
    }

    for (const entry of this.entries.values()) {
      if (kind === "ended" && this.context.storage.hasStore) wake(entry);
      else this.sendNext(this.conversations.get(entry.conversation));
    }
  }

  /** The server has said whether it still has the history whose `seq`s the waiting replies name. */
  release(isReset: boolean): void {
    for (const entry of isReset ? this.entries.values() : []) {
      const { outgoing } = entry;
      const isGuarded = outgoing.asOf !== undefined;
      if (isGuarded || !isReply(outgoing) || outgoing.failure !== undefined) continue;

      this.interrupt(entry);
      this.fail(entry, historyReset());
      this.conversations.changed(entry.conversation);
    }

    if (!this.holdsReplies || this.link.state.kind !== "online") return;
    this.holdsReplies = false;
    for (const { conversation } of this.entries.values()) this.sendNext(this.conversations.get(conversation));
  }

  /** Notes which messages the user has before them now. */
  private noteSeen({ conversation: id, outgoing }: Entry): void {
    const conversation = this.conversations.get(id);
    const { thread, replyTo } = outgoing.options;
    outgoing.seen = conversation.seen(threadOf(outgoing.options));

    const newest = Math.max(outgoing.seen, long(thread), long(replyTo));
    outgoing.asOf = newest === 0 ? undefined : conversation.timeOf(newest);
  }

  /** Ends the attempt to send a message. */
  private interrupt({ conversation, outgoing: { cmid } }: Entry): void {
    const flight = this.inFlight.get(conversation);
    if (flight?.cmid === cmid) flight.stop.abort();
  }

  private fail(entry: Entry, error: unknown): void {
    setFailure(entry.outgoing, error);
    void this.save(entry);
    wake(entry);
  }

  private mustWait(entry: Entry): boolean {
    if (this.link.state.kind !== "online") return true;
    return (
      entry.outgoing.upload === undefined && ((this.holdsReplies && isReply(entry.outgoing)) || this.isHeldUp(entry))
    );
  }

  private show({ conversation: id, outgoing }: Entry): void {
    const conversation = this.conversations.get(id);
    const orderOf = ({ cmid }: Outgoing): number => this.entries.get(cmid)?.order ?? 0;
    conversation.outgoing = [...conversation.outgoing.filter(({ cmid }) => cmid !== outgoing.cmid), outgoing].sort(
      (a, b) => orderOf(a) - orderOf(b),
    );

    this.conversations.changed(id);
    this.sendNext(conversation);
  }

  private next({ outgoing }: Conversation): Entry | undefined {
    return this.entries.get(outgoing.find(({ failure }) => failure === undefined)?.cmid ?? "");
  }

  private sendNext(conversation: Conversation): void {
    const entry = this.next(conversation);
    if (entry === undefined || this.inFlight.has(conversation.id)) return;
    // Without a store, a message fails with the connection, because no later run would send it.
    if (this.link.state.kind === "ended" ? this.context.storage.hasStore : this.mustWait(entry)) return;

    const flight = { cmid: entry.outgoing.cmid, stop: new AbortController(), isWorking: false };
    const { signal } = flight.stop;
    this.inFlight.set(conversation.id, flight);

    const work = async (): Promise<void> => {
      // Another tab may have got further meanwhile.
      flight.isWorking =
        entry === this.next(conversation) && (this.link.state.kind === "ended" || !this.mustWait(entry));
      if (flight.isWorking) await this.attempt(entry, signal);
    };
    const turn = this.rows.inTurn(conversation.id, signal, {
      reread: (transaction) => this.restore(transaction),
      progress: () => entry.outgoing.upload?.sentBytes,
      work,
    });
    // It rejects only if it is interrupted.
    void turn.catch(ignore).then(() => {
      this.inFlight.delete(conversation.id);
      this.sendNext(this.conversations.peek(conversation.id));
    });
  }

  /** Uploads the message's next file, or else sends the message. */
  private async attempt(entry: Entry, signal: AbortSignal): Promise<void> {
    const { conversation: id, outgoing } = entry;
    try {
      if (this.link.state.kind === "ended") throw ended();
      if (this.context.host.now() - entry.order > PENDING_MAX_MS) throw tooOld();
      if (outgoing.files !== undefined && entry.isFileChecked !== true)
        await this.checkFiles(entry, outgoing.files, signal);
      await (outgoing.upload === undefined ? this.send(entry, signal) : this.upload(entry, outgoing.upload, signal));
    } catch (error) {
      const isPassing = error instanceof ApiError && PASSING.includes(error.status);
      const isInterrupted = isEnded(error) ? this.context.storage.hasStore : signal.aborted || isPassing;
      if (isInterrupted || !this.entries.has(outgoing.cmid)) return;

      this.fail(entry, error);
    }
    this.conversations.changed(id);
  }

  private async send(entry: Entry, signal: AbortSignal): Promise<void> {
    const { user } = this.context;
    const { cmid, content, options, seen = 0, asOf, isTried } = entry.outgoing;
    entry.outgoing.isTried = true;
    if (isTried !== true) void this.save(entry);

    const send = { ...addressOf(entry.conversation, user), cmid, content, options, seen: String(seen) };
    const sent = await this.link.ask<Responses["send"]>({ send, asOf: asOf?.toString() }, true, signal);

    const message = readMessage({ seq: sent.seq ?? 0, at: sent.at, sender: user, cmid, content, options });
    // Its push may have come first.
    if (this.settle(message)) this.sent(entry.conversation, message, sent.duplicate ?? false);
  }

  /** The server takes a message whose file it lacks, as after a restore or when it was unsent for a day. */
  private async checkFiles(entry: Entry, files: OutgoingFile[], signal: AbortSignal): Promise<void> {
    for (const file of files) {
      const isLost = file.content !== undefined && !(await this.files.exists(file.id ?? "", signal));
      signal.throwIfAborted();
      if (!isLost) continue;

      file.id = undefined;
      file.content = undefined;
      advance(entry.outgoing);
      void this.save(entry);
    }
    entry.isFileChecked = true;
  }

  private async upload(entry: Entry, upload: NonNullable<Outgoing["upload"]>, signal: AbortSignal): Promise<void> {
    const { events, host, storage } = this.context;
    const { files = [] } = entry.outgoing;
    const index = files.findIndex(({ content }) => content === undefined);
    const file = files[index];
    const blob =
      entry.blobs?.[index] ?? (await storage.run((transaction) => transaction.value(fileKey(entry.outgoing, index))));
    signal.throwIfAborted();
    if (file === undefined || typeof blob !== "object") throw new Error("The file is no longer in the store.");
    // A file that was moved or changed would look like a broken connection, and be tried for ever.
    await blob.slice(0, 1).arrayBuffer();

    const created = (id: string): void => {
      file.id = id;
      upload.id = id;
      void this.save(entry);
    };
    const interrupted = (): void => {
      upload.isInterrupted = true;
      events.emit("messages", entry.conversation);
    };
    let savedAt = host.now();
    const progress = (bytes: number): void => {
      upload.sentBytes = uploadedBytes(files) + bytes;
      upload.isInterrupted = undefined;
      events.emit("messages", entry.conversation);

      if (!storage.isShared || Math.abs(host.now() - savedAt) < PROGRESS_EVERY_MS) return;
      savedAt = host.now();
      void this.save(entry);
    };
    const options = { name: file.name, resume: file.id, signal, created, progress, interrupted };
    const { content = {} } = await this.files.upload(blob, options);

    file.content = content;
    advance(entry.outgoing);
    entry.isFileChecked = !signal.aborted;
    void this.save(entry);
  }

  private async save(entry: Entry): Promise<void> {
    const { conversation, order, outgoing } = entry;
    if (this.entries.get(outgoing.cmid) !== entry) return;
    await this.rows.save({ conversation, order, outgoing });
  }

  private remove(entry: Entry): void {
    const { cmid } = entry.outgoing;
    const conversation = this.conversations.get(entry.conversation);
    conversation.outgoing = conversation.outgoing.filter((other) => other.cmid !== cmid);
    this.entries.delete(cmid);
    // The response to its send may never come.
    this.interrupt(entry);
    wake(entry);

    this.rows.remove(cmid);
    // 0.3.0 kept no note of a file once it was uploaded.
    const files = entry.outgoing.files?.length ?? Number(entry.outgoing.content.text === undefined);
    for (let index = 0; index < files; index += 1)
      void this.context.storage.run((transaction) => transaction.set(fileKey(entry.outgoing, index), undefined));
  }
}

/** The first file lies where earlier versions kept a message's only one. */
function fileKey({ cmid }: Outgoing, index: number): string {
  return FILES + keyOf(cmid) + (index === 0 ? "" : `.${index}`);
}

/** Whether a message names another one by its `seq`. */
function isReply({ options }: Outgoing): boolean {
  return options.thread !== undefined || options.replyTo !== undefined;
}

function wake(entry: Entry): void {
  for (const done of entry.waiters.splice(0)) done();
}
