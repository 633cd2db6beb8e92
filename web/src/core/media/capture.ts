// Capture state of one device: requested, pending, open or refused. Pure.

import type { Problem } from "../problem";

/** Where a device stands. */
export type CaptureState<T> =
  | { kind: "off" }
  | { kind: "starting" }
  | { kind: "on"; track: T }
  | { kind: "failed"; problem: Problem };

/** Owns at most one local track, and the request for it. A track that arrives after it was given up is stopped. */
export class Capture<T extends { stop: () => void }> {
  /** Where it stands. */
  state: CaptureState<T> = { kind: "off" };
  /** Called after each change of `state`. */
  changed: () => void = () => {};
  /** Counts starts and stops, so that a late answer to an outdated start is noticed. */
  private turn = 0;
  private waiting: (() => void)[] = [];

  constructor(
    private readonly open: (deviceId: string | undefined) => Promise<T>,
    private readonly explain: (error: unknown) => Problem,
  ) {}

  /** Whether it is open or will be. */
  get wanted(): boolean {
    return this.state.kind === "on" || this.state.kind === "starting";
  }

  /** Opens the device, in place of what was open. */
  async start(deviceId: string | undefined): Promise<void> {
    await this.adopt(() => this.open(deviceId));
  }

  /** Waits for a track that is opened elsewhere, in place of what was open. */
  async adopt(opening: () => Promise<T>): Promise<void> {
    this.stop();
    const turn = this.turn;
    this.set({ kind: "starting" });
    try {
      const track = await opening();
      if (turn === this.turn) this.set({ kind: "on", track });
      else track.stop();
    } catch (error) {
      if (turn === this.turn) this.set({ kind: "failed", problem: this.explain(error) });
    }
  }

  /** Resolves when the device has answered or is not wanted any more. */
  async settled(): Promise<void> {
    while (this.state.kind === "starting") await new Promise<void>((done) => this.waiting.push(done));
  }

  /** Closes the device; an answer that is still to come is closed when it does. */
  stop(): void {
    this.turn += 1;
    if (this.state.kind === "on") this.state.track.stop();
    this.set({ kind: "off" });
  }

  /** Says why there will be no track. */
  refuse(problem: Problem): void {
    this.turn += 1;
    this.set({ kind: "failed", problem });
  }

  /** Hands the track over: from now on its new owner stops it. */
  take(): T | undefined {
    const taken = this.state.kind === "on" ? this.state.track : undefined;
    if (taken !== undefined) this.set({ kind: "off" });
    return taken;
  }

  private set(state: CaptureState<T>): void {
    this.state = state;
    for (const done of this.waiting.splice(0)) done();
    this.changed();
  }
}
