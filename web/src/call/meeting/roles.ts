// The hosts and rules of a meeting. The server keeps them, so no client can pose as a host.

import { type RemoteParticipant, type Room, RoomEvent } from "livekit-client";
import type { MeetingState } from "../host_role";

/** The server sends this to all participants when a co-host, a rule or what breakout rooms show has changed. */
export const MEETING_TOPIC = "stoa.meeting_changed";
/** Any newcomer may be a host. Each page then asks, the later the larger the room is. */
const PAUSE_MS_PER_PERSON = 50;
/** What is announced before the data channel opens is lost, and a request may fail. */
const ASK_AGAIN_MS = 3_000;

/** Follows the server while a call lasts. */
export class MeetingRoles {
  state: MeetingState = {};
  private readonly listeners = new Set<() => void>();
  private readonly second: ReturnType<typeof setTimeout>;
  private next: ReturnType<typeof setTimeout> | undefined;
  /** Counts the requests, so that a late answer does not replace a newer one. */
  private turn = 0;
  private isOver = false;

  constructor(
    private readonly room: Room,
    private readonly ask: () => Promise<MeetingState>,
  ) {
    const onData = (_payload: Uint8Array, sender?: RemoteParticipant, _kind?: unknown, topic?: string): void => {
      if (topic === MEETING_TOPIC && sender === undefined) void this.read();
    };
    const onRoster = (): void => this.readIn(room.remoteParticipants.size * PAUSE_MS_PER_PERSON);
    room
      .on(RoomEvent.DataReceived, onData)
      .on(RoomEvent.ParticipantConnected, onRoster)
      .on(RoomEvent.ParticipantDisconnected, onRoster)
      .on(RoomEvent.Moved, onRoster)
      .on(RoomEvent.Reconnected, onRoster);

    this.second = setTimeout(() => void this.read(), ASK_AGAIN_MS);
    void this.read();
  }

  /** Calls `listener` after each change, until the returned function is called. */
  subscribe(listener: () => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  /** Asks now. It never fails. */
  async read(): Promise<void> {
    if (this.isOver) return;

    const turn = ++this.turn;
    try {
      const state = await this.ask();
      if (turn !== this.turn || JSON.stringify(state) === JSON.stringify(this.state)) return;
      this.state = state;
      for (const listener of this.listeners) listener();
    } catch {
      this.readIn(ASK_AGAIN_MS);
    }
  }

  close(): void {
    this.isOver = true;
    this.listeners.clear();
    clearTimeout(this.second);
    clearTimeout(this.next);
  }

  private readIn(pauseMs: number): void {
    if (this.room.state === "disconnected") return;

    this.next ??= setTimeout(() => {
      this.next = undefined;
      void this.read();
    }, pauseMs);
  }
}
