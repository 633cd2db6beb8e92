// The user's changes until the server has them: shown at once, stored, and sent in order.

import { Backlog } from "../backlog.js";
import { canonicalId, newKey } from "../ids.js";
import type { Link } from "../link.js";
import type { Pacer } from "../pacer.js";
import { ended, isEnded, isError, tooMuch } from "../request_error.js";
import { OutboxRows } from "../store/outbox_rows.js";
import type { Transaction } from "../store/storage.js";
import { type Long, long, type Responses, type WireConversation } from "../wire.js";
import { conflictsWith, type Intent, requestOf, type WaitingChange } from "./change.js";
import { type Context, ignore } from "./context.js";
import type { ConversationList } from "./conversation_list.js";
import { adoptFields, errorOf, historyReset, PENDING_MAX_MS, setFailure, tooOld } from "./failure.js";
import type { Outbox, OutboxRow } from "./outbox.js";

const CHANGES = "outbox/changes/";
/** Changes that wait in one conversation. */
const LANE_MAX = 1_000;
/** Of these kinds only the latest counts, and it goes out at most this often. */
const PACE_MS: Partial<Record<Intent["kind"], number>> = { read: 1_000, draft: 1_500 };
/** A change that the server keeps deferring, as while the back end that must approve it is down, lets others pass. */
const ASIDE_MS = 10_000;
const PAGE = 100;

interface Entry {
  change: WaitingChange;
  /** `gone`: another tab has sent or discarded it. It is shown until the server has said which. */
  stage: "storing" | "waiting" | "gone";
  isAside?: boolean;
  waiters: { done: () => void; fail: (error: unknown) => void }[];
}

/** `overtaken`: the server has taken the change, but other news of its conversation came before the response. */
export type Outcome = "taken" | "overtaken" | "unknown";

/** Brings the model up to date before it stops showing a change. */
type Confirm = (change: WaitingChange, outcome: Outcome) => Promise<void>;

/** Edits, recalls, reactions, pins, read marks, settings and schedules. The event `changes` names the conversation. */
export class Changes {
  /** The changes of one lane go out one after the other. */
  private readonly lanes = new Map<string, Entry[]>();
  private readonly inFlight = new Map<string, { id?: string; stop: AbortController }>();
  private readonly ready = new Backlog((lane) => this.run(lane));
  private readonly rows: OutboxRows<WaitingChange>;
  /** A server that was restored from a backup gives known `seq`s to other messages, so changes wait for its word. */
  private isHeld = true;

  constructor(
    private readonly context: Context,
    private readonly conversations: ConversationList,
    private readonly outbox: Outbox,
    private readonly link: Link,
    private readonly pacer: Pacer,
    private readonly confirm: Confirm,
  ) {
    this.rows = new OutboxRows(context.host, context.storage, context.order, CHANGES, ({ id }) => id);
    context.events.on("messages", (id) => this.flow(id));
  }

  /** The changes that wait, of one conversation or of all, and those that were refused while nobody awaited them. */
  list(id?: string): WaitingChange[] {
    const changes = this.entries().map(({ change }) => change);
    return changes
      .filter((change) => (id === undefined || change.conversation === canonicalId(id)) && !this.isLocal(change))
      .sort((a, b) => a.order - b.order);
  }

  /** Takes a change back, or dismisses its refusal. False if the server may have it already. */
  discard(changeId: string): boolean {
    const entry = this.entries().find(({ change }) => change.id === changeId);
    if (entry === undefined) return false;

    this.interrupt(entry);
    this.remove(entry);
    return entry.change.isTried !== true && entry.stage !== "gone";
  }

  /** Shows a change, and resolves when the server has it or it is discarded. Rejects if it is refused. */
  make(id: string, intent: Intent): Promise<void> {
    return new Promise((done, fail) => {
      this.add(id, intent).waiters.push({ done, fail });
      if (this.link.state.kind === "ended") this.follow();
    });
  }

  /** As `make`, for a change that nobody awaits. */
  note(id: string, intent: Intent): void {
    this.add(id, intent);
  }

  /** Whether a message must wait for an earlier change. It does not wait for a lane that the server keeps deferring. */
  holdsUp({ conversation: id, order, outgoing }: OutboxRow): boolean {
    const waiting = this.lanes.get(id)?.filter(({ change }) => change.failure === undefined) ?? [];
    // The changes of a conversation that has not begun wait for its first message.
    if (!this.conversations.peek(id).exists || waiting.some(({ isAside }) => isAside)) return false;
    return waiting.some(({ change }) => change.order < order && conflictsWith(change, outgoing.options));
  }

  /** Takes up what an earlier run or another tab has stored, and drops what another tab has removed. */
  async restore(transaction: Transaction): Promise<void> {
    const { rows, gone } = await this.rows.read(transaction);
    const known = new Map(this.entries().map((entry) => [entry.change.id, entry]));

    for (const change of rows) {
      const entry = known.get(change.id);
      if (change.failure !== undefined && this.isOld(change)) this.rows.remove(change.id);
      else if (entry === undefined) this.insert({ change, stage: "waiting", waiters: [] });
      else if (adoptFields(entry.change, change)) this.adopted(entry);
    }
    for (const entry of gone.flatMap((id) => known.get(id) ?? [])) {
      entry.stage = "gone";
      if (this.isHeld || entry.change.failure !== undefined) this.remove(entry);
      else this.flow(laneOf(entry.change));
    }
  }

  /** Follows the connection's state. */
  follow(): void {
    const { kind } = this.link.state;
    if (kind === "online") return;
    this.isHeld = true;
    for (const { stop } of this.inFlight.values()) stop.abort();
    for (const entry of this.entries()) entry.isAside = false;
    if (kind !== "ended") return;

    for (const entry of this.entries()) {
      // The next run will send a stored one.
      for (const { fail } of entry.waiters.splice(0))
        fail(ended(entry.change.isTried || this.context.storage.hasStore));
      // No later run would send it.
      if (!this.context.storage.hasStore) this.remove(entry);
    }
  }

  /** The server has said whether it still has the history that the changes were made for. */
  release(isReset: boolean): void {
    for (const entry of isReset ? this.entries() : []) {
      const { change } = entry;
      const isGuarded = change.asOf !== undefined;
      if (isGuarded || change.failure !== undefined || !("seq" in change) || change.seq === undefined) continue;
      this.interrupt(entry);
      this.fail(entry, historyReset());
    }

    if (!this.isHeld || this.link.state.kind !== "online") return;
    this.isHeld = false;
    for (const lane of this.lanes.keys()) this.flow(lane);
  }

  /** Sends the draft of a conversation that may just have begun. */
  shareDraft(id: string): void {
    this.flow(`${id} draft`);
  }

  /** Sends what waits only for its pace. */
  flush(): void {
    for (const lane of this.lanes.keys()) this.ready.add(lane);
  }

  private add(anyId: string, intent: Intent): Entry {
    const id = canonicalId(anyId);
    const { host, storage } = this.context;
    const seq = "seq" in intent ? intent.seq : undefined;
    const asOf = seq === undefined ? undefined : this.conversations.peek(id).timeOf(seq);
    const change: WaitingChange = {
      ...intent,
      id: newKey(host),
      conversation: id,
      order: this.context.order.next(),
      asOf,
    };
    if (change.kind === "unlist") change.unsent = this.outbox.pending(id).map(({ outgoing }) => outgoing.cmid);
    const entry: Entry = { change, stage: storage.isUsable ? "storing" : "waiting", waiters: [] };

    if ((this.lanes.get(laneOf(change))?.length ?? 0) >= LANE_MAX) throw tooMuch();
    if (storage.hasStore && !storage.isUsable) return this.closed(entry);
    if (storage.isUsable) void this.rows.save(change).then(() => this.stored(entry));
    this.insert(entry);
    return entry;
  }

  /** A client that is closed neither stores nor shows a change. */
  private closed(entry: Entry): Entry {
    queueMicrotask(() => entry.waiters[0]?.fail(ended()));
    return entry;
  }

  private stored(entry: Entry): void {
    if (entry.stage === "storing") entry.stage = "waiting";
    this.flow(laneOf(entry.change));
  }

  private insert(entry: Entry): void {
    const lane = laneOf(entry.change);
    const entries = [...(this.lanes.get(lane) ?? []), entry].sort((a, b) => a.change.order - b.change.order);
    this.lanes.set(lane, entries);

    const replaced = entry.change.kind in PACE_MS ? entries.slice(0, -1) : [];
    for (const other of replaced) entries.at(-1)?.waiters.push(...other.waiters.splice(0));
    this.show(entry, entry.change.failure === undefined);
    for (const other of replaced) this.remove(other);
    this.flow(lane);
  }

  /** Another tab has tried a change. */
  private adopted(entry: Entry): void {
    const error = errorOf(entry.change);
    if (error !== undefined) this.fail(entry, error);
  }

  private show({ change }: Entry, isWaiting: boolean): void {
    const { conversation: id } = change;
    if ("cmid" in change) {
      this.context.events.emit("scheduled");
    } else {
      (isWaiting ? this.conversations.get(id) : this.conversations.peek(id)).setWaiting(change, isWaiting);
      // Applications mark a conversation as read whenever its messages change.
      if (change.kind === "read" && change.thread === undefined) this.context.events.emit("conversations");
      else this.conversations.changed(id);
    }
    this.context.events.emit("changes", id);
  }

  private remove(entry: Entry): void {
    if (!this.has(entry)) return;
    const lane = laneOf(entry.change);
    const others = this.lanes.get(lane)?.filter((other) => other !== entry) ?? [];
    if (others.length > 0) this.lanes.set(lane, others);
    else this.lanes.delete(lane);

    this.rows.remove(entry.change.id);
    this.show(entry, false);
    for (const { done } of entry.waiters.splice(0)) done();
  }

  /** Rolls a change back. Its refusal goes to those who await it, or else stays in the list. */
  private fail(entry: Entry, error: unknown): void {
    if (!this.has(entry)) return;
    const { change } = entry;
    const waiters = entry.waiters.splice(0);
    for (const { fail } of waiters) fail(error);

    const isOfNoUse = change.kind === "read" || (change.kind === "draft" && isError(error, "ConversationNotFound"));
    if (waiters.length > 0 || isOfNoUse) {
      this.remove(entry);
      return;
    }
    setFailure(change, error);
    void this.rows.save(change);
    this.show(entry, false);
  }

  private interrupt({ change }: Entry): void {
    const flight = this.inFlight.get(laneOf(change));
    if (flight?.id === change.id) flight.stop.abort();
  }

  private putAside(entry: Entry): void {
    const { change } = entry;
    entry.isAside = true;
    this.interrupt(entry);
    // The messages behind it go on.
    this.context.events.emit("changes", change.conversation);

    // The first call begins a pause, at whose end the second one runs.
    this.pacer.run(change.id, ASIDE_MS, ignore);
    this.pacer.run(change.id, ASIDE_MS, () => {
      entry.isAside = false;
      this.flow(laneOf(change));
    });
  }

  /** The change of a lane whose turn it is, if it can go. Only a recall passes another change of its message. */
  private next(lane: string): Entry | undefined {
    const waiting = this.clearOfMessages(
      this.lanes.get(lane)?.filter(({ change }) => change.failure === undefined) ?? [],
    );
    const held = waiting.filter(({ isAside }) => isAside).map(({ change }) => subjectOf(change));
    const entry = waiting.find(
      ({ change, isAside }) => isAside !== true && (change.kind === "recall" || !held.includes(subjectOf(change))),
    );
    if (this.isHeld || entry === undefined || entry.stage === "storing") return undefined;
    if (entry.stage === "waiting" && this.isLocal(entry.change)) return undefined;

    // A private conversation has no settings before its first message.
    const conversation = this.conversations.all.get(lane);
    const isBeginning =
      conversation?.exists === false && conversation.outgoing.some(({ failure }) => failure === undefined);
    return isBeginning ? undefined : entry;
  }

  /** Leaves out the changes that earlier messages would undo. The others pass them, since a message may be stuck. */
  private clearOfMessages(entries: Entry[]): Entry[] {
    let isHidingBehind = false;
    return entries.filter(({ change }) => {
      // Hiding would undo a later pin.
      if (change.kind === "settings") return !isHidingBehind || change.pinned === undefined;
      if (change.kind !== "unlist" && change.kind !== "follow") return true;

      const isBehind = this.outbox
        .pending(change.conversation)
        .some(({ order, outgoing }) => order < change.order && conflictsWith(change, outgoing.options));
      isHidingBehind ||= isBehind && change.kind === "unlist";
      return !isBehind;
    });
  }

  private flow(lane: string): void {
    const entry = this.next(lane);
    if (entry === undefined || this.inFlight.has(lane)) return;

    const pace = PACE_MS[entry.change.kind];
    if (pace === undefined) this.ready.add(lane);
    else this.pacer.run(lane, pace, () => this.ready.add(lane));
  }

  private async run(lane: string): Promise<void> {
    if (this.next(lane) === undefined || this.inFlight.has(lane)) return;
    const flight: { id?: string; stop: AbortController } = { stop: new AbortController() };
    const { signal } = flight.stop;
    this.inFlight.set(lane, flight);

    const work = async (): Promise<void> => {
      const entry = this.next(lane);
      flight.id = entry?.change.id;
      if (entry !== undefined) await this.attempt(entry, signal);
    };
    // It rejects only if it is interrupted.
    await this.rows
      .inTurn(lane, signal, {
        reread: (transaction) => this.restore(transaction),
        progress: () => this.next(lane),
        work,
      })
      .catch(ignore);
    this.inFlight.delete(lane);
    this.flow(lane);
  }

  private async attempt(entry: Entry, signal: AbortSignal): Promise<void> {
    const { change, stage } = entry;
    const conversation = this.conversations.peek(change.conversation);
    const { descriptions } = conversation;

    let isSkipped = stage === "gone";
    try {
      // The server can only have got its draft since the conversation began, so that one is the newer.
      if (change.kind === "draft" && change.isEarly) isSkipped ||= await this.hasServerDraft(conversation.id, signal);
      if (!isSkipped) await this.send(change, signal, () => this.putAside(entry));
    } catch (error) {
      if (signal.aborted || isEnded(error)) return;
      // A mark or a hiding is put in other words if its first attempt has worked.
      if (!isError(error, "KeyUsed")) return this.fail(entry, error);
    }

    // The server would refuse the edits that a recall has passed.
    for (const other of change.kind === "recall" && stage !== "gone" ? this.entries() : []) {
      const { kind, conversation: id, order } = other.change;
      if (
        kind === "edit" &&
        id === change.conversation &&
        subjectOf(other.change) === subjectOf(change) &&
        order < change.order
      )
        this.remove(other);
    }

    const taken = descriptions === conversation.descriptions ? "taken" : "overtaken";
    // If this fails, the next sync brings it.
    await this.confirm(change, isSkipped ? "unknown" : taken).catch(ignore);
    this.remove(entry);
  }

  private async send(change: WaitingChange, signal: AbortSignal, deferred: () => void): Promise<void> {
    const { link } = this;
    const { id: key, conversation } = change;
    if (change.kind === "schedule" && this.isOld(change) && change.at < link.serverNow()) throw tooOld();

    // These two depend on what other devices and users have done while they waited.
    const isRelative = change.kind === "mark" || change.kind === "unlist";
    const present = isRelative
      ? await link.ask<WireConversation>({ conversationGet: { conversation } }, true, signal)
      : undefined;
    const hasNews = change.kind === "unlist" && present !== undefined && (await this.hasNews(change, present, signal));
    // A hiding must also spare what comes between that response and this request.
    const asOf = change.kind === "unlist" ? (present?.activeAt ?? present?.at) : change.asOf;

    signal.throwIfAborted();
    if (change.isTried !== true) {
      change.isTried = true;
      if (!(change.kind in PACE_MS)) void this.rows.save(change);
    }
    await link.ask(
      { ...requestOf(change, this.context.user, hasNews, present?.marks ?? 0), key, asOf: asOf?.toString() },
      true,
      signal,
      deferred,
    );
  }

  private async hasServerDraft(conversation: string, signal: AbortSignal): Promise<boolean> {
    const { draft = "" } = await this.link.ask<WireConversation>({ conversationGet: { conversation } }, true, signal);
    return draft !== "";
  }

  /** Whether a conversation has more than the user hid. After a restore, only the time can tell. */
  private async hasNews(
    { head, at = Number.POSITIVE_INFINITY, unsent = [] }: Intent & { kind: "unlist" },
    present: WireConversation,
    signal: AbortSignal,
  ): Promise<boolean> {
    const isLater = (seq: Long | undefined, time: Long | undefined): boolean => long(seq) > head || long(time) > at;
    if (!isLater(present.head, present.activeAt ?? present.at)) return false;
    if (unsent.length === 0) return true;

    for (let from = present.head; from !== undefined;) {
      const pull = { conversation: present.id, from: String(from), down: true, limit: PAGE };
      const { messages = [], next } = await this.link.ask<Responses["pull"]>({ pull }, true, signal);
      const later = messages.filter((message) => isLater(message.seq, message.at));
      if (later.some(({ sender, cmid = "" }) => sender !== this.context.user || !unsent.includes(cmid))) return true;
      from = later.length < messages.length ? undefined : next;
    }
    return false;
  }

  /** The server takes no draft for a private conversation that has not begun. */
  private isLocal({ kind, conversation: id }: WaitingChange): boolean {
    const { peer, exists } = this.conversations.peek(id);
    return kind === "draft" && peer !== undefined && !exists;
  }

  private isOld({ order }: WaitingChange): boolean {
    return this.context.host.now() - order > PENDING_MAX_MS;
  }

  private has(entry: Entry): boolean {
    return this.lanes.get(laneOf(entry.change))?.includes(entry) === true;
  }

  private entries(): Entry[] {
    return [...this.lanes.values()].flat();
  }
}

/** The message that a change is about; undefined for the conversation itself. */
function subjectOf(change: WaitingChange): string | number | undefined {
  if ("cmid" in change) return change.cmid;
  return "seq" in change ? change.seq : undefined;
}

function laneOf(change: WaitingChange): string {
  if ("cmid" in change) return "scheduled";
  if (change.kind === "read") return `${change.conversation} read ${change.thread ?? ""}`;
  return change.kind === "draft" ? `${change.conversation} draft` : change.conversation;
}
