// The network, clock, chance and store that sdk/simulation gives a client.

import type { Host, SocketLike } from "../../src/host";
import { MemoryStore, type StoredValue } from "../../src/store/store";

/** `setTimeout` fires at once if it is given more. */
const TIMER_MAX_MS = 2 ** 31 - 1;
/** A client with more outputs in a row is in a loop. */
const OUTPUTS_MAX = 10_000;

/** What the simulation carries out, or notes in its ledger. */
export type Output = { kind: string } & Record<string, unknown>;

/** A rule of the simulation is broken. */
export class Violation extends Error {
  constructor(
    readonly rule: "NothingDoubled" | "Settles" | "ViewsEqual" | "TextErased" | "NoError",
    evidence: string,
  ) {
    super(evidence);
  }
}

/** The host of one run of the application. */
export class SimulatedHost implements Host {
  readonly outputs: Output[] = [];
  /** Timers go by this, which the device's `clock` does not affect. */
  uptime = 0;
  clock = 0;
  /** The latest socket. */
  current: SocketLike | undefined;
  isEnded = false;
  private readonly timers = new Set<{ at: number; work: () => void }>();
  private keys = 0;
  private chance: number;

  /** No other host of a script has the same `seed`. */
  constructor(private readonly seed: number) {
    this.chance = seed;
  }

  fetch(): never {
    throw new Error("nothing is fetched here");
  }

  socket(): SocketLike {
    const socket: SocketLike = {
      onopen: null,
      onmessage: null,
      onclose: null,
      send: (text) =>
        socket === this.current && this.put({ kind: "frame", text, request: Object.keys(JSON.parse(text))[1] }),
      close: () => socket === this.current && this.put({ kind: "disconnect" }),
    };
    this.current = socket;
    this.put({ kind: "connect" });
    return socket;
  }

  now(): number {
    return this.clock;
  }

  /** Lehmer's generator, with the constants of Park and Miller. */
  random(): number {
    this.chance = (this.chance * 48_271) % 2_147_483_647;
    return this.chance / 2_147_483_647;
  }

  randomBytes(count: number): Uint8Array {
    const bytes = new DataView(new ArrayBuffer(count));
    this.keys += 1;
    bytes.setUint32(count - 7, this.seed);
    bytes.setUint16(count - 2, this.keys);
    return new Uint8Array(bytes.buffer);
  }

  after(ms: number, work: () => void): () => void {
    const timer = { at: this.uptime + (ms >= 1 && ms <= TIMER_MAX_MS ? Math.ceil(ms) : 1), work };
    this.timers.add(timer);
    return () => this.timers.delete(timer);
  }

  /** When the next timer is due. */
  wakeAt(): number | undefined {
    return this.timers.size === 0 ? undefined : Math.min(...[...this.timers].map(({ at }) => at));
  }

  /** Runs the first timer that is due. False if none is. */
  fire(): boolean {
    const timer = [...this.timers].find(({ at }) => at <= this.uptime);
    if (timer === undefined) return false;
    this.timers.delete(timer);
    timer.work();
    return true;
  }

  put(output: Output): void {
    if (this.outputs.length > OUTPUTS_MAX) throw new Violation("Settles", "it has outputs without end");
    if (!this.isEnded) this.outputs.push(output);
  }

  /** The application ends here. Nothing that it does from now on has an effect. */
  end(): void {
    this.put({ kind: "ended" });
    this.isEnded = true;
  }
}

/** A store in one of whose commits the application can be killed. */
export class MortalStore extends MemoryStore {
  host: SimulatedHost | undefined;
  failsCommit = false;

  override commit(changes: ReadonlyMap<string, StoredValue | undefined>): Promise<void> {
    if (this.failsCommit) this.host?.end();
    this.failsCommit = false;
    return this.host?.isEnded === true ? new Promise(() => {}) : super.commit(changes);
  }
}

/** The bytes of a `cmid` or a key. */
export function bytesOf(key: string): number[] {
  return [...Buffer.from(key, "base64")];
}
