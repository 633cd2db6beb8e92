// When messages expire. Their text goes at that time, also while the server cannot say so.

import type { Host } from "../host.js";

/** Timers overflow after 24 days. */
const WAIT_MAX_MS = 86_400_000;

export class Expiry {
  /** How far the server's clock is ahead of this device's. */
  clockOffsetMs = 0;
  /** The next expiry in each conversation. */
  private readonly timers = new Map<string, { at: number; cancel: () => void }>();

  /** `due` must note the conversation's next expiry, if it has one. */
  constructor(
    private readonly host: Host,
    private readonly due: (id: string, now: number) => void,
  ) {}

  /** The server's time. */
  now(): number {
    return this.host.now() + this.clockOffsetMs;
  }

  /** A message of a conversation expires at this time, which may be infinite. */
  note(id: string, at: number): void {
    const timer = this.timers.get(id);
    if (at >= (timer?.at ?? Number.POSITIVE_INFINITY)) return;
    timer?.cancel();

    const cancel = this.host.after(Math.min(WAIT_MAX_MS, Math.max(0, at - this.now())), () => {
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
