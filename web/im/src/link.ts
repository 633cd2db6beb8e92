// Chat socket connection: connect, resume, reconnect, requests and responses.

import { afterAnyDelay, jitter, type Host, type SocketLike } from "./host.js";
import { newKey } from "./ids.js";
import { RateLimits } from "./rates.js";
import { repetitionOf, withKey } from "./repetition.js";
import { ended, outcomeUnknown, refusal, RequestError, tooMuch } from "./request_error.js";
import { type Access, claimsOf, type TokenSource } from "./tokens.js";
import { long, type Body, type Closing, type Connected, type Push, type ServerFrame, type WireError } from "./wire.js";

export { RequestError, type TokenSource };

const PROTOCOL = "stoa.im.v1.json";
const ACK_EVERY_PUSHES = 50;
const ACK_EVERY_MS = 2_000;
/** How long a dead line may go unnoticed after a ping. */
const PONG_WITHIN_MS = 10_000;
const PING_EVERY_MS = 25_000;
/** A session that lasted this long resets the backoff. */
const STEADY_MS = 5_000;
/** Requests that wait at most, in flight or for a connection. */
const REQUESTS_MAX = 512;
/** Requests under way at most, unless the server says less. */
const IN_FLIGHT_MAX = 32;
/** The longest `rid`. A tab that relays a frame gives it another one. */
const RID_MAX = 2 ** 31 - 1;
/** The feature level of Stoa 0.5.0. A cluster below it would ignore parts of requests, such as a text's files. */
const LEVEL_MIN = 6;
const FEATURE_NOT_YET = 5011;
const REQUEST_TOO_LARGE = 1011;
const RETRY_MIN_MS = 200;
/** How often a refused request is repeated when the server invites to; messages are repeated for ever. */
const REPEATS_MAX = 5;
/** Tokens are renewed this long before they end, and short ones after half of the time that is left. */
const RENEW_EARLY_MS = 60_000;
const RENEW_MIN_MS = 2_000;
/** A token function that takes longer is named as the reason for waiting. */
const TOKEN_SLOW_MS = 10_000;

/** Close codes that are not followed by coming back, and what they mean. */
const FINAL: Record<number, EndReason> = { 4400: "broken", 4403: "disabled", 4409: "replaced" };
const TOKEN_BAD = 4401;
const TOO_MUCH = 4429;
const UNREAD = 4430;
const STOPS = 4503;

/** Why the link ended for good. */
export type EndReason = "closed" | "broken" | "disabled" | "replaced" | "loggedOut" | "wrongUser";

/** Why there is no connection. */
export interface LinkFailure {
  /** The code of docs/reference/errors.md; 0 if the server has given none. */
  code: number;
  /** The name of that code, or `Unreachable`, `TokenUnavailable` or `WrongUser`. */
  name: string;
  message: string;
  /** What to do about it, if the server says. */
  remedy?: string;
}

/** Where the link stands. `failure` says what has ended it, or its latest attempt. */
export type LinkState =
  | { kind: "idle" }
  | { kind: "connecting"; tries: number; failure?: LinkFailure }
  | { kind: "online" }
  | { kind: "suspended" }
  | { kind: "ended"; reason: EndReason; failure?: LinkFailure };

/** Events of the connection. */
export interface LinkEvents {
  state(state: LinkState): void;
  connected(connected: Connected): void;
  push(push: Push): void;
  /** Puts a request into the form in which it is sent. */
  encode?(body: Body): Body;
}

interface Request {
  body: Body;
  rid: number;
  /** Repeated until it is answered for good. */
  stubborn: boolean;
  /** Gives way to other requests. */
  isBackground: boolean;
  /** Where a message goes; undefined for other requests. */
  recipient: string | undefined;
  repeats: number;
  /** It was written to the socket, and has no response yet. */
  isUnanswered: boolean;
  /** An attempt without a key may have taken effect, so a refusal proves nothing. */
  isInDoubt: boolean;
  deferred?: () => void;
  done: (answer: unknown) => void;
  fail: (error: Error) => void;
}

/** One session with the server, over as many sockets as it takes. */
export class Link {
  state: LinkState = { kind: "idle" };
  /** How far the server's clock is ahead of this device's. */
  clockOffsetMs = 0;
  private failure: LinkFailure | undefined;
  private socket: SocketLike | undefined;
  private session: string | undefined;
  private rid = 0;
  private handled = 0;
  private acked = 0;
  private tries = 0;
  private heardAt = 0;
  private inFlightMax = IN_FLIGHT_MAX;
  private frameBytesMax = Number.POSITIVE_INFINITY;
  private rates = new RateLimits();
  private closing: Closing | undefined;
  private tokenRefused = false;
  private readonly waiting: Request[] = [];
  private readonly flying = new Map<number, Request>();
  private readonly timers = new Map<string, () => void>();

  /** With a `user`, it ends when the server lets it in as somebody else. */
  constructor(
    private readonly host: Host,
    private readonly url: string,
    private readonly tokens: TokenSource,
    private readonly events: LinkEvents,
    private readonly user?: string,
  ) {}

  /** The server's time, as far as it is known. */
  serverNow(): number {
    return this.host.now() + this.clockOffsetMs;
  }

  /** Connects, and stays connected until `end`. After an end it begins a new session. */
  start(): void {
    if (this.state.kind === "connecting" || this.state.kind === "online") return;
    if (this.state.kind !== "suspended") this.session = undefined;
    this.failure = undefined;
    this.tries = 0;
    this.comeBack(0);
  }

  /** Ends it. What was not answered fails. */
  end(reason: EndReason = "closed", failure?: LinkFailure): void {
    for (const cancel of this.timers.values()) cancel();
    this.timers.clear();
    const { socket } = this;
    this.socket = undefined;
    socket?.close(1000);

    const requests = [...this.flying.values(), ...this.waiting.splice(0)];
    this.flying.clear();
    this.become({ kind: "ended", reason, ...(failure && { failure }) });
    for (const request of requests) request.fail(ended(request.rid !== 0));
  }

  /** Ends it, because the token is that of somebody else. */
  endAsWrongUser(other: string): void {
    if (this.state.kind !== "ended") this.end("wrongUser", { code: 0, name: "WrongUser", message: `The token is for ${other}, not for ${this.user}.` });
  }

  /**
   * Asks. `stubborn`: again and again until an answer that is final, for what may be repeated, such as messages. After
   * an abort by `signal`, it is not sent any more. `deferred` is called where only being stubborn keeps it going.
   */
  ask<T>(body: Body, stubborn = false, signal?: AbortSignal, deferred?: () => void): Promise<T> {
    return this.enqueue(body, stubborn, false, signal, deferred);
  }

  /** Asks for what the user does not wait for: after other requests, and within a part of the rate limit. */
  askInBackground<T>(body: Body): Promise<T> {
    return this.enqueue(body, false, true);
  }

  /** Says what is not answered; nothing happens while there is no connection. */
  tell(body: Body): void {
    if (this.state.kind === "online" && frameBytes(body) <= this.frameBytesMax) this.put(this.nextRid(), body);
  }

  /** Tries now instead of after the pause, as when the network is back. */
  hurry(): void {
    if (this.state.kind === "connecting" && this.socket === undefined) this.comeBack(0);
  }

  /** Closes the socket until the next `start`. Requests wait. */
  suspend(): void {
    if (this.state.kind === "ended") return;
    this.hangUp();
    this.cancel("reconnect");
    this.become({ kind: "suspended" });
  }

  /** Replaces the socket, which may have gone silent with the network that it was opened on. */
  reconnect(): void {
    if (this.state.kind !== "connecting" && this.state.kind !== "online") return;
    this.hangUp();
    this.tries = 0;
    this.comeBack(0);
  }

  private withdraw(request: Request, reason: Error): void {
    if (this.waiting.includes(request)) this.waiting.splice(this.waiting.indexOf(request), 1);
    if (this.flying.get(request.rid) === request) this.flying.delete(request.rid);
    request.fail(reason);
    // Not at once: the caller may have more to withdraw.
    queueMicrotask(() => this.flow());
  }

  private hangUp(): void {
    const { socket } = this;
    this.forgetSocket();
    socket?.close();
  }

  private enqueue<T>(body: Body, stubborn: boolean, isBackground: boolean, signal?: AbortSignal, deferred?: () => void): Promise<T> {
    return new Promise((resolve, fail) => {
      signal?.throwIfAborted();
      if (this.state.kind === "ended") return fail(ended());
      if (this.waiting.length + this.flying.size >= REQUESTS_MAX) return fail(tooMuch());

      const done = (answer: unknown): void => resolve(answer as T);
      const request = { body, rid: 0, stubborn, isBackground, recipient: recipientOf(body), repeats: 0, isUnanswered: false, isInDoubt: false, deferred, done, fail };
      signal?.addEventListener("abort", () => this.withdraw(request, signal.reason));
      this.waiting.push(request);
      this.flow();
    });
  }

  private comeBack(ms: number): void {
    // The timer comes first, so that a listener of the state can end or suspend the link.
    this.later("reconnect", ms, () => void this.open());
    this.explain(this.failure);
  }

  private explain(failure: LinkFailure | undefined): void {
    this.failure = failure;
    this.become({ kind: "connecting", tries: this.tries, ...(failure && { failure }) });
  }

  private async open(): Promise<void> {
    const isWanted = (): boolean => this.state.kind === "connecting" && this.socket === undefined;
    this.tries += 1;
    this.later("watch", TOKEN_SLOW_MS, () => isWanted() && this.explain({ code: 0, name: "TokenUnavailable", message: "The token function does not return." }));

    let name = "TokenUnavailable";
    try {
      const access = await this.tokens(this.tokenRefused);
      if (!isWanted()) return;
      if (access === undefined) return this.end("loggedOut");

      this.tokenRefused = false;
      // An address that is none, or `ws:` on a page with TLS, throws.
      name = "Unreachable";
      this.dial(access);
    } catch (error) {
      if (!isWanted()) return;
      this.cancel("watch");
      // A refused refresh of the login has a code.
      const code = error instanceof Error && "title" in error && "code" in error ? Number(error.code ?? 0) : 0;
      this.failure = { code, name, message: error instanceof Error ? error.message : String(error) };
      this.comeBack(jitter(this.tries, this.host.random()));
    }
  }

  private dial({ token, device }: Access): void {
    const socket = this.host.socket(`${this.url}/im/v1/ws`, PROTOCOL);
    this.cancel("reconnect");
    this.socket = socket;
    this.closing = undefined;
    socket.onopen = () => {
      if (socket !== this.socket) return;
      const resume = this.session === undefined ? {} : { resume: { session: this.session, push: String(this.handled) } };
      this.put(this.nextRid(), { connect: { token, device, platform: "PLATFORM_WEB", showsAttachments: true, ...resume } });
    };
    socket.onmessage = ({ data }) => {
      if (socket === this.socket && typeof data === "string") this.hear(data);
    };
    socket.onclose = ({ code }) => {
      if (socket === this.socket) this.lost(code);
    };
    this.later("watch", PING_EVERY_MS, () => this.drop());
  }

  /** Gives a line up that does not answer. */
  private drop(): void {
    const { socket } = this;
    this.lost(0);
    socket?.close();
  }

  private forgetSocket(): void {
    this.socket = undefined;
    for (const name of ["watch", "ack", "renew", "steady"]) this.cancel(name);
    const unanswered = [...this.flying.values()].sort((a, b) => a.rid - b.rid);
    this.flying.clear();
    this.waiting.unshift(...unanswered.filter((request) => !request.isUnanswered || this.mayRepeat(request)));
  }

  /** An attempt may have taken effect. The request fails if a repetition could take effect again. */
  private mayRepeat(request: Request): boolean {
    const repetition = repetitionOf(request.body);
    request.isInDoubt ||= repetition !== "safe";
    if (repetition === "harmful") request.fail(outcomeUnknown());
    return repetition !== "harmful";
  }

  private lost(code: number): void {
    this.forgetSocket();
    const reason = failureOf(this.closing);
    const final = FINAL[code];
    if (final !== undefined) return this.end(final, reason);

    this.failure = reason ?? { code: 0, name: "Unreachable", message: "The server cannot be reached." };
    if (code === TOKEN_BAD) this.tokenRefused = true;
    if (code === UNREAD) this.session = undefined;
    if (code === TOO_MUCH) this.tries = Math.max(this.tries, 4);
    const within = this.closing?.reconnectWithinMs;
    if (within !== undefined && this.tries <= 1) return this.comeBack(this.host.random() * within);
    this.comeBack(code === STOPS && this.tries <= 1 ? 0 : jitter(this.tries, this.host.random()));
  }

  private hear(data: string): void {
    this.heardAt = this.host.now();
    let frame: ServerFrame;
    try {
      frame = JSON.parse(data) as ServerFrame;
    } catch {
      return this.end("broken");
    }
    const frames = frame.batch === undefined ? [frame] : (frame.batch.frames ?? []);
    // Batches do not nest.
    if (frames.some((one) => one.batch !== undefined)) return this.end("broken");
    for (const one of frames) this.take(one);
  }

  private take(frame: ServerFrame): void {
    if (frame.rid) return this.answered(frame.rid, frame);
    if (frame.closing !== undefined) this.closing = frame.closing;
    // A tab that waits for another one's socket hears why that was closed, but is not closed itself.
    if (frame.closing !== undefined && this.state.kind === "connecting") this.explain(failureOf(frame.closing));
    this.events.push(frame);
    const number = long(frame.push);
    if (number > this.handled) this.handled = number;
    if (this.handled - this.acked >= ACK_EVERY_PUSHES) this.ack();
  }

  private answered(rid: number, frame: ServerFrame): void {
    if (frame.connected !== undefined) return this.entered(frame.connected);
    const request = this.flying.get(rid);
    if (request === undefined) return;
    this.flying.delete(rid);
    if (frame.error !== undefined) this.refused(request, frame.error);
    else request.done(answerOf(frame));
    this.flow();
  }

  private refused(request: Request, error: WireError): void {
    const again = error.retryAfterMs !== undefined || (error.unknown === true && request.stubborn);
    if (!again || (!request.stubborn && request.repeats >= REPEATS_MAX)) return request.fail(request.isInDoubt ? outcomeUnknown() : refusal(error));
    if (error.unknown === true && !this.mayRepeat(request)) return;

    request.isUnanswered = false;
    request.repeats += 1;
    // It waits as one in flight does, so that it is repeated after a reconnect too, and counted.
    const rid = this.nextRid();
    request.rid = rid;
    this.flying.set(rid, request);
    const pause = Math.max(error.retryAfterMs ?? 0, RETRY_MIN_MS) + this.host.random() * RETRY_MIN_MS;
    afterAnyDelay(this.host, pause, () => {
      if (this.flying.get(rid) !== request || this.state.kind !== "online") return;
      request.isUnanswered = true;
      this.put(rid, request.body);
    });
    if (request.repeats > REPEATS_MAX) request.deferred?.();
  }

  private entered(connected: Connected): void {
    if (connected.user !== (this.user ?? connected.user)) return this.endAsWrongUser(connected.user);
    if ((connected.featureLevel ?? 0) < LEVEL_MIN) return this.leaveOldServer();
    if (connected.resumed !== true) {
      this.handled = 0;
      this.acked = 0;
    }
    this.session = connected.session;
    this.inFlightMax = Math.min(IN_FLIGHT_MAX, connected.limits?.requestsInFlight ?? IN_FLIGHT_MAX);
    this.frameBytesMax = connected.limits?.frameBytes ?? Number.POSITIVE_INFINITY;
    this.rates = new RateLimits(connected.limits);
    if (connected.serverTime !== undefined) this.clockOffsetMs = long(connected.serverTime) - this.host.now();
    this.failure = undefined;

    this.later("steady", STEADY_MS, () => (this.tries = 0));
    this.watch(connected.pingEveryMs ?? PING_EVERY_MS);
    this.ackSoon();
    const ends = long(connected.tokenExpiresAt) * 1_000;
    if (ends > 0) this.renewBefore(ends);

    this.become({ kind: "online" });
    this.events.connected(connected);
    this.flow();
  }

  /** The link keeps trying, since the server may be upgraded, and what waits is kept for that. */
  private leaveOldServer(): void {
    const message = "The server is too old: this client needs Stoa 0.5.0 at feature level 6.";
    this.closing = { reason: { code: FEATURE_NOT_YET, name: "FeatureNotYet", message } };
    this.drop();
  }

  private watch(every: number): void {
    // The device's clock may have been set back.
    const silence = (): number => Math.abs(this.host.now() - this.heardAt);
    this.later("watch", every - silence(), () => {
      if (silence() < every) return this.watch(every);
      const { heardAt } = this;
      this.tell({ ping: {} });
      this.later("watch", PONG_WITHIN_MS, () => (this.heardAt === heardAt ? this.drop() : this.watch(every)));
    });
  }

  private renewBefore(ends: number): void {
    const left = ends - this.serverNow();
    // After the end, the server closes with 4401, and the link comes back with another token.
    if (left > 0) this.later("renew", Math.max(RENEW_MIN_MS, left / 2, left - RENEW_EARLY_MS), () => void this.renew(ends));
  }

  private async renew(ends: number): Promise<void> {
    const { socket } = this;
    let next = ends;
    try {
      const access = await this.tokens(true);
      if (socket !== this.socket) return;
      if (access === undefined) return this.end("loggedOut");

      await this.ask({ renew: { token: access.token } });
      next = claimsOf(access.token).expiresAt ?? this.serverNow() + 5 * RENEW_EARLY_MS;
    } catch {
      // It is tried again while the old token lasts.
    }
    if (socket === this.socket) this.renewBefore(next);
  }

  private ackSoon(): void {
    this.later("ack", ACK_EVERY_MS, () => {
      this.ack();
      this.ackSoon();
    });
  }

  private ack(): void {
    if (this.handled === this.acked) return;
    this.acked = this.handled;
    this.tell({ ack: { push: String(this.handled) } });
  }

  private flow(): void {
    while (this.state.kind === "online" && this.waiting.length > 0 && this.flying.size < this.inFlightMax) {
      const request = this.takeNext();
      if (request === undefined) return;

      request.body = withKey(this.events.encode?.(request.body) ?? request.body, () => newKey(this.host));
      // The server would close the socket, and the next one too.
      const bytes = frameBytes(request.body);
      if (bytes > this.frameBytesMax) {
        request.fail(new RequestError(REQUEST_TOO_LARGE, "RequestTooLarge", `The request has ${bytes} bytes, and a frame at most ${this.frameBytesMax}.`));
        continue;
      }

      request.rid = this.nextRid();
      request.isUnanswered = true;
      this.flying.set(request.rid, request);
      this.put(request.rid, request.body);
    }
  }

  /** Takes the request whose turn it is. If the rate limits hold all back, `flow` runs again when one may go. */
  private takeNext(): Request | undefined {
    // A message waits for the answer to the one before it, which may be refused and repeated.
    const busy = new Set([...this.flying.values()].map(({ recipient }) => recipient));
    const free = this.waiting.filter(({ recipient }) => recipient === undefined || !busy.has(recipient));

    const now = this.host.now();
    const wait = ({ body, isBackground }: Request): number => this.rates.wait(body, isBackground, now);
    const ready = free.filter((request) => wait(request) === 0);
    const next = ready.find(({ isBackground }) => !isBackground) ?? ready[0];

    if (next !== undefined) this.waiting.splice(this.waiting.indexOf(next), 1);
    else if (free.length > 0) this.later("flow", Math.min(...free.map(wait)), () => this.flow());
    return next;
  }

  private put(rid: number, body: Body): void {
    this.rates.take(body, this.host.now());
    this.socket?.send(JSON.stringify({ rid, ...body }));
  }

  private nextRid(): number {
    this.rid = this.rid >= RID_MAX ? 1 : this.rid + 1;
    return this.rid;
  }

  private become(state: LinkState): void {
    this.state = state;
    this.events.state(state);
  }

  private later(name: string, ms: number, work: () => void): void {
    this.cancel(name);
    this.timers.set(name, afterAnyDelay(this.host, ms, work));
  }

  private cancel(name: string): void {
    this.timers.get(name)?.();
    this.timers.delete(name);
  }
}

function frameBytes(body: Body): number {
  return new TextEncoder().encode(JSON.stringify({ rid: RID_MAX, ...body })).length;
}

function recipientOf(body: Body): string | undefined {
  const send = body["send"] as { conversation?: string; user?: string } | undefined;
  return send === undefined ? undefined : (send.conversation ?? send.user);
}

function answerOf(frame: ServerFrame): unknown {
  for (const value of Object.values(frame)) {
    // A later server may put more fields beside `rid` and `push`.
    if (typeof value === "object") return value;
  }
  return {};
}

function failureOf(closing: Closing | undefined): LinkFailure | undefined {
  const reason = closing?.reason;
  return reason && { code: reason.code ?? 0, name: reason.name ?? "", message: reason.message ?? "", ...(reason.remedy && { remedy: reason.remedy }) };
}
