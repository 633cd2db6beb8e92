// A room's admission and its breakout rooms as the server last described them, and the requests that change them.

import { type RemoteParticipant, RoomEvent } from "livekit-client";
import type { CallContext } from "../call/features";
import { roleOf } from "../call/host_role";
import { MEETING_TOPIC } from "../call/meeting/roles";
import { arrive } from "../call/way_back";
import { problemText } from "../core/api";
import { homeRoom } from "../core/token";
import { keepForTab, keptForTab } from "../join/invitation";
import type { Schemas } from "../schemas";
import { t } from "../words/admission";
import { deal } from "./dealing";
import { askRoom, decide } from "./hosts";
import { withRetries } from "./retry";

/** The server sends this to all participants when anything about admission has changed. */
const CHANGED_TOPIC = "stoa.door_changed";
const OWN_MESSAGE = "breakout-message";
/** Hosts also ask this often: no message tells that somebody gave up waiting, or that one was lost. */
const ASK_EVERY_MS = 5_000;

/** The server leaves out fields that are empty or false. */
export type Visitor = Schemas["DoorVisitor"];
export type RoomAdmission = Schemas["RoomDoor"];
export type BreakoutRoom = Schemas["BreakoutRoom"];
export type Breakouts = Schemas["Breakouts"];

export function nameOf({ name, identity }: Visitor): string {
  return name ?? identity;
}

export function titleOf({ title }: BreakoutRoom): string {
  return title ?? t("mainRoom");
}

export class AdmissionState {
  /** Only hosts learn it. */
  admission: RoomAdmission = {};
  breakouts: Breakouts | undefined;
  /** When the breakout rooms close, by `performance.now()`. */
  closesAt: number | undefined;
  private readonly listeners = new Set<() => void>();
  private readonly timer: ReturnType<typeof setInterval>;
  private reading: Promise<void> | undefined;
  private isOutdated = false;
  private hasLookedForOwnRoom = false;
  /** While this page deals the guests out, those whose turn has not come are not left over. */
  private isDistributing = false;
  /** Those whom this host has chosen to leave in the main room. */
  private readonly leftInMain = new Set<string>();

  constructor(readonly call: CallContext) {
    call.room
      .on(RoomEvent.DataReceived, this.onData)
      .on(RoomEvent.Reconnected, this.refreshSoon)
      .on(RoomEvent.ParticipantDisconnected, this.onDeparture)
      .on(RoomEvent.Moved, this.onMoved);
    this.timer = setInterval(() => {
      const hasRooms = this.breakouts?.rooms !== undefined;
      if (call.isHost() || this.isInBreakout() || hasRooms || this.breakouts === undefined) this.refreshSoon();
    }, ASK_EVERY_MS);

    let wasHost = call.isHost();
    call.onMeetingChange(() => {
      if (call.isHost() !== wasHost) this.refreshSoon();
      wasHost = call.isHost();
    });
    this.refreshSoon();
  }

  close(): void {
    clearInterval(this.timer);
    this.call.room
      .off(RoomEvent.DataReceived, this.onData)
      .off(RoomEvent.Reconnected, this.refreshSoon)
      .off(RoomEvent.ParticipantDisconnected, this.onDeparture)
      .off(RoomEvent.Moved, this.onMoved);
  }

  /** Calls `listener` after each change, until the returned function is called. */
  subscribe(listener: () => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  isInBreakout(): boolean {
    return homeRoom(this.call.room.name) !== this.call.room.name;
  }

  async set(change: Pick<RoomAdmission, "locked" | "waitingRoom">): Promise<void> {
    await askRoom(this.call, "PATCH", "admission", change);
    await this.refresh();
  }

  async admit(visitors: Visitor[], admitted: boolean): Promise<void> {
    for (const { identity } of visitors) await withRetries(() => decide(this.call, identity, { admitted }));
    await this.refresh();
  }

  /** Opens breakout rooms. With `distribute`, the guests are dealt out among them. `closesIn` is in seconds. */
  async openBreakouts(count: number, distribute: boolean, closesIn?: number): Promise<void> {
    const titles = Array.from({ length: count }, (_, index) => t("roomTitle", { number: index + 1 }));
    await this.whileDistributing(async () => {
      const { main, rooms = [] } = await askRoom<Breakouts>(this.call, "PUT", "breakouts", { titles, closesIn });
      if (distribute) await this.dealOut(this.guestsIn(main), rooms);
    });
  }

  /** Deals out those who wait in the main room: latecomers, or the rest of a deal that has failed. */
  distributeWaiting(): Promise<void> {
    const waiting = this.waitingInMain();
    return this.whileDistributing(() => this.dealOut(waiting, this.breakouts?.rooms ?? []));
  }

  async closeBreakouts(): Promise<void> {
    await askRoom(this.call, "DELETE", "breakouts");
    await this.refresh();
  }

  /** Has the rooms close in so many seconds; 0 ends the timer. */
  async setTimer(closesIn: number): Promise<void> {
    await askRoom(this.call, "PATCH", "breakouts", { closesIn });
    await this.refresh();
  }

  async broadcast(text: string): Promise<void> {
    keepForTab(OWN_MESSAGE, text.trim());
    await askRoom(this.call, "POST", "breakouts/messages", { text });
  }

  /** Whether the message to all rooms was sent from this tab. */
  isOwnMessage(): boolean {
    return this.breakouts?.message?.trim() === keptForTab(OWN_MESSAGE);
  }

  async callForHelp(room: string, isCalling: boolean): Promise<void> {
    await askRoom(this.call, "POST", "breakouts/help", { room, cancel: !isCalling });
    await this.refresh();
  }

  /** The rooms that call this user, who is a host, for help. */
  roomsCalling(): BreakoutRoom[] {
    return this.call.isHost() ? (this.breakouts?.rooms ?? []).filter(({ needsHelp }) => needsHelp) : [];
  }

  /** The guests who are in the main room while groups are at work. Only hosts learn of them. */
  waitingInMain(): Visitor[] {
    if (this.breakouts?.rooms === undefined || this.isDistributing || !this.call.isHost()) return [];
    return this.guestsIn(this.breakouts.main).filter(({ identity }) => !this.leftInMain.has(identity));
  }

  /** Stops telling of these guests, until the next breakout rooms. */
  leaveInMain(guests: Visitor[]): void {
    for (const { identity } of guests) this.leftInMain.add(identity);
    this.call.redraw();
  }

  /** Whether the user is in the main room of a meeting that has breakout rooms. */
  isInMainBesideGroups(): boolean {
    return this.breakouts?.rooms !== undefined && !this.isInBreakout();
  }

  /** The room in which the user is, while there are breakout rooms. */
  ownRoom(): BreakoutRoom | undefined {
    const rooms = this.breakouts?.rooms === undefined ? [] : [this.breakouts.main, ...this.breakouts.rooms];
    return rooms.find(({ room }) => room === this.call.room.name);
  }

  async move(identity: string, room: string): Promise<void> {
    await this.assign(identity, room);
    await this.refresh();
  }

  moveSelf(room: string): Promise<void> {
    return this.move(this.call.room.localParticipant.identity, room);
  }

  /** The participants of a room without oneself. */
  others({ participants = [] }: BreakoutRoom): Visitor[] {
    return participants.filter(({ identity }) => identity !== this.call.room.localParticipant.identity);
  }

  /** Says in the call why an action failed. */
  report(action: Promise<void>): void {
    action.catch((error: unknown) => this.call.say(problemText(error)));
  }

  private guestsIn(room: BreakoutRoom): Visitor[] {
    return this.others(room).filter(({ identity }) => roleOf(this.call.meeting(), identity) === undefined);
  }

  private async whileDistributing(work: () => Promise<void>): Promise<void> {
    this.isDistributing = true;
    this.call.redraw();
    try {
      await work();
      await this.refresh();
    } finally {
      this.isDistributing = false;
      this.call.redraw();
    }
  }

  private async dealOut(guests: Visitor[], rooms: BreakoutRoom[]): Promise<void> {
    for (const [identity, room] of deal(guests, rooms)) await this.assign(identity, room);
  }

  private async assign(identity: string, room: string): Promise<void> {
    await withRetries(() =>
      askRoom(this.call, "PUT", `breakouts/participants/${encodeURIComponent(identity)}`, { room }),
    );
  }

  private readonly onData = (
    _payload: Uint8Array,
    sender?: RemoteParticipant,
    _kind?: unknown,
    topic?: string,
  ): void => {
    const isMeant = topic === MEETING_TOPIC || (topic === CHANGED_TOPIC && this.call.isHost());
    if (isMeant && sender === undefined) this.refreshSoon();
  };

  private readonly onMoved = (): void => {
    if (!this.isInBreakout()) this.call.say(t("backInMain"));
    this.refreshSoon();
  };

  /** No message tells a guest that rooms have opened. One who is left alone may have been passed over. */
  private readonly onDeparture = (): void => {
    if (this.call.room.remoteParticipants.size === 0 && this.call.room.state === "connected") this.refreshSoon();
  };

  private readonly refreshSoon = (): void => void this.refresh();

  /** Reads the state, one request at a time. It never fails: what was not read is read the next time. */
  private refresh(): Promise<void> {
    this.isOutdated = true;
    this.reading ??= this.readWhileOutdated().finally(() => {
      this.reading = undefined;
    });
    return this.reading;
  }

  private async readWhileOutdated(): Promise<void> {
    while (this.isOutdated) {
      this.isOutdated = false;
      await this.read().catch(() => {});
    }
  }

  private async read(): Promise<void> {
    const admission = this.call.isHost() ? askRoom<RoomAdmission>(this.call, "GET", "admission") : {};
    [this.admission, this.breakouts] = await Promise.all([
      admission,
      askRoom<Breakouts>(this.call, "GET", "breakouts"),
    ]);
    if (this.breakouts.rooms === undefined) this.leftInMain.clear();
    const { closesInMs } = this.breakouts;
    this.closesAt = closesInMs === undefined ? undefined : performance.now() + closesInMs;
    for (const listener of this.listeners) listener();
    this.call.redraw();

    // After a reload one arrives in the main room.
    const { assigned } = this.breakouts;
    const isAstray = !this.hasLookedForOwnRoom && assigned !== undefined && assigned !== this.call.room.name;
    if (assigned === undefined || assigned === this.call.room.name) arrive(this.call.room);
    this.hasLookedForOwnRoom = true;
    if (isAstray) this.report(this.assign(this.call.room.localParticipant.identity, assigned));
  }
}
