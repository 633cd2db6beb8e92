// When messages expire. Their text goes at that time, also while the server cannot say so.

import type { Context } from "./context.js";

/** Timers overflow after 24 days. */
const WAIT_MAX_MS = 86_400_000;
/** The server's time is known only to within the delay of the network. */
const CLOCK_TOLERANCE_MS = 5_000;

export class Expiry {
  /** The latest time that was taken for the server's, and by which a message may have been erased. */
  expiredUntil = 0;
  /** The next expiry in each conversation. */
  private readonly timers = new Map<string, { at: number; cancel: () => void }>();

  /** `due` must note the conversation's next expiry, if it has one. */
  constructor(
    private readonly context: Context,
    private readonly due: (id: string, now: number) => void,
  ) {}

  /** The server's time, for erasing what has expired by then. */
  now(): number {
    const now = this.context.serverNow();
    this.expiredUntil = Math.max(this.expiredUntil, now);
    return now;
  }

  /** The server has told its time. True if messages may have been erased too early. */
  correct(): boolean {
    const timers = [...this.timers];
    this.end();
    for (const [id, { at }] of timers) this.note(id, at);

    const wasAhead = this.expiredUntil > this.context.serverNow() + CLOCK_TOLERANCE_MS;
    this.expiredUntil = 0;
    return wasAhead;
  }

  /** A message or the mute of a conversation ends at this time, which may be infinite. */
  note(id: string, at: number): void {
    const timer = this.timers.get(id);
    if (at >= (timer?.at ?? Number.POSITIVE_INFINITY)) return;
    timer?.cancel();

    const cancel = this.context.host.after(Math.min(WAIT_MAX_MS, Math.max(0, at - this.context.serverNow())), () => {
      this.timers.delete(id);
      this.due(id, this.now());
    });
    this.timers.set(id, { at, cancel });
  }

  end(): void {
    for (const { cancel } of this.timers.values()) cancel();
    this.timers.clear();
  }
}
