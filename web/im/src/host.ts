// Platform interface of the client, which tests replace.

import type { Transport } from "./files/transport.js";

/** A node gives a request up after 30 s, so one that has not answered by now never will. */
const ANSWER_MS = 35_000;

/** The part of a WebSocket that is used. */
export interface SocketLike {
  onopen: (() => void) | null;
  onmessage: ((event: { data: unknown }) => void) | null;
  onclose: ((event: { code: number }) => void) | null;
  send(data: string): void;
  close(code?: number): void;
}

/** Network, clock and chance. */
export interface Host {
  fetch(url: string, init: { method: string; headers: Record<string, string>; body?: string }): Promise<{ ok: boolean; status: number; text(): Promise<string> }>;
  socket(url: string, protocol: string): SocketLike;
  /** Milliseconds since 1970. */
  now(): number;
  /** In [0, 1). */
  random(): number;
  /** Calls `work` once after `ms`; what is returned prevents it. */
  after(ms: number, work: () => void): () => void;
  /** The bytes of ids and idempotency keys, which must not repeat. Absent: those of `crypto`. */
  randomBytes?(count: number): Uint8Array;
  /** The HTTP of uploads. Absent: the platform's. */
  transport?: Transport;
}

/** The same host with other sockets. */
export function withSockets(host: Host, socket: Host["socket"]): Host {
  return {
    fetch: (url, init) => host.fetch(url, init),
    now: () => host.now(),
    random: () => host.random(),
    after: (ms, work) => host.after(ms, work),
    randomBytes: host.randomBytes?.bind(host),
    transport: host.transport?.bind(host),
    socket,
  };
}

/** `setTimeout` fires at once if it is given more. */
const TIMER_MAX_MS = 2 ** 31 - 1;

/** As `host.after`, for a delay that comes from a token or from the server, and so may have any size. */
export function afterAnyDelay(host: Host, ms: number, work: () => void): () => void {
  let cancel: () => void;
  const wait = (left: number): void => {
    cancel = left > TIMER_MAX_MS ? host.after(TIMER_MAX_MS, () => wait(left - TIMER_MAX_MS)) : host.after(left > 0 ? left : 0, work);
  };
  wait(ms);
  return () => cancel();
}

type SocketClass = new (url: string, protocol: string) => unknown;

/** The browser, or Node.js. Elsewhere, give it a WebSocket such as that of the package `ws`. */
export function platform(Socket: SocketClass | undefined = globalThis.WebSocket): Host {
  if (Socket === undefined) throw new Error("There is no WebSocket here: give platform() one, such as that of the package ws.");
  return {
    // Not every runtime has `AbortSignal.timeout`.
    fetch: (url, init) => fetch(url, { ...init, signal: AbortSignal.timeout?.(ANSWER_MS) }),
    // The package `ws` throws an error that has no listener. A close follows each.
    socket: (url, protocol) => Object.assign(new Socket(url, protocol) as SocketLike, { onerror: () => {} }),
    now: () => Date.now(),
    random: () => Math.random(),
    after: (ms, work) => {
      const timer = setTimeout(work, ms);
      return () => clearTimeout(timer);
    },
  };
}

const DELAY_FIRST_MS = 500;
const DELAY_MAX_MS = 30_000;

/** Full jitter: a random time below a bound that doubles with each try. */
export function jitter(tries: number, random: number): number {
  return random * Math.min(DELAY_MAX_MS, DELAY_FIRST_MS * 2 ** Math.min(tries, 16));
}
