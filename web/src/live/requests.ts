// Viewers' requests to join the call. Pure.

import { ASKED_MS, type Signal } from "../chat/live_events";

/** Most that are kept. Who asks later is not shown until others are answered. */
const KEPT_MAX = 100;

/** A viewer who requests to join. */
export interface Asking {
  identity: string;
  name: string;
  at: number;
}

/** Who waits for an answer. */
export class Requests {
  private readonly asking = new Map<string, Asking>();

  /** Applies a signal, which may be a repeat. */
  take(signal: Signal): void {
    const { identity, at } = signal;
    if (signal.kind !== "asked") this.asking.delete(identity);
    else if (this.asking.has(identity) || this.asking.size < KEPT_MAX) this.asking.set(identity, { identity, name: signal.name, at });
  }

  /** Who waits at a time, the first first. */
  waiting(now: number): Asking[] {
    for (const { identity, at } of this.asking.values()) if (at + ASKED_MS <= now) this.asking.delete(identity);
    return [...this.asking.values()].sort((a, b) => a.at - b.at);
  }
}
