// Socket sharing between tabs. The server allows one socket per device, and a browser is one device: the leader tab
// holds the socket and relays for the others. When it closes, the next one leads. Pure.

import { type Host, type SocketLike, withSockets } from "../host.js";
import { long, type Long } from "../wire.js";

/** Messages between tabs. `from` and `to` are sockets of follower tabs. */
export type Word =
  /** A socket wants to open. */
  | { kind: "hello"; from: string }
  /** It may speak. */
  | { kind: "open"; to: string }
  /** The tab that leads has no connection yet, and will say when it has. */
  | { kind: "wait"; to: string }
  | { kind: "ready" }
  /** A frame for the server. */
  | { kind: "say"; from: string; data: string }
  /** A frame of the server; without `to` for all. */
  | { kind: "hear"; to?: string; data: string }
  | { kind: "closed"; code: number }
  /** The user wants the connection now instead of after a pause. */
  | { kind: "hurry" }
  | { kind: "loggedOut" };

/** How tabs reach each other. */
export interface Neighbours {
  post: (word: Word) => void;
  /** Hears the other tabs; what is returned ends it. */
  listen: (hear: (word: Word) => void) => () => void;
  /**
   * Calls `taken` when this tab leads: when no other does any more or, by `force`, now. `lost` is called when another
   * one takes the lead by force. What is returned gives it up.
   */
  lead: (force: boolean, taken: () => void, lost: () => void) => () => void;
  /** A name that no other socket has. */
  name: () => string;
}

/** A tab that leads answers within this, unless the browser has put it to sleep: then another one takes the lead. */
const ANSWER_MS = 3_000;
/** Its own requests are counted from 1, those of others from here. */
const OTHERS_FROM = 2 ** 30;
/** Requests of others that are remembered for their answers. Some have none, so the oldest are forgotten. */
const ASKED_MAX = 2_048;
/** The session of a tab that follows: it cannot be resumed. */
const NO_SESSION = "tab";
/** Close codes of the server: another socket of this device took over; reconnect at once. */
const REPLACED = 4409;
const AGAIN = 4503;
/** After being replaced, a tab that lost the lead hears so within this. */
const LOST_WITHIN_MS = 1_000;

type Frame = {
  rid?: number;
  push?: unknown;
  connect?: { resume?: { session?: string } };
  connected?: { serverTime?: Long };
  batch?: { frames?: Frame[] };
} & Record<string, unknown>;

/** This tab among those of the same user. */
export class Tabs {
  private leading = false;
  private socket: TabSocket | undefined;
  private giveUp: () => void;
  private readonly deafen: () => void;

  /** `hurried` is called when another tab wants the connection that this one makes. */
  constructor(
    private readonly host: Host,
    private readonly neighbours: Neighbours,
    private readonly hurried: () => void,
    private readonly loggedOut = (): void => {},
  ) {
    this.deafen = neighbours.listen((word) => this.hear(word));
    this.giveUp = this.lead(false);
  }

  /** The host for the client of this tab. */
  shared(): Host {
    const { host } = this;
    return withSockets(host, (url, protocol) => this.open(() => host.socket(url, protocol)));
  }

  /** Asks the leader tab to connect now. */
  hurry(): void {
    if (!this.leading) this.neighbours.post({ kind: "hurry" });
  }

  /** Makes sure that the tab that leads is awake, as when this one comes into sight. */
  check(): void {
    if (!this.leading) this.socket?.ask();
  }

  /** Leaves the others. */
  close(): void {
    this.socket?.close();
    this.deafen();
    this.giveUp();
  }

  private open(dial: () => SocketLike): SocketLike {
    const socket = new TabSocket(this.host, this.neighbours, dial, () => this.force());
    this.socket = socket;
    if (this.leading) socket.lead();
    else socket.ask();
    return socket;
  }

  private lead(force: boolean): () => void {
    const taken = () => {
      this.leading = true;
      this.socket?.lead();
    };
    const lost = () => {
      this.leading = false;
      this.socket?.stepDown();
      this.giveUp = this.lead(false);
    };
    return this.neighbours.lead(force, taken, lost);
  }

  private force(): void {
    if (this.leading) return;
    this.giveUp();
    this.giveUp = this.lead(true);
  }

  private hear(word: Word): void {
    if (word.kind === "loggedOut") this.loggedOut();
    else if (!this.leading) this.socket?.tell(word);
    else if (word.kind === "hurry") this.hurried();
    else if (word.kind === "hello" && this.socket?.isOpen !== true)
      this.neighbours.post({ kind: "wait", to: word.from });
    else this.socket?.serve(word);
  }
}

/** What the client takes for its socket: the server's, or the way to the tab that has it. */
class TabSocket implements SocketLike {
  onopen: (() => void) | null = null;
  onmessage: ((event: { data: unknown }) => void) | null = null;
  onclose: ((event: { code: number }) => void) | null = null;
  private readonly name: string;
  /** Present while this tab leads. */
  private line: SocketLike | undefined;
  private connected: object | undefined;
  /** How far the server's clock is ahead of this device's. */
  private clockOffsetMs = 0;
  private readonly asked = new Map<number, { from: string; rid: number }>();
  private nextRid = OTHERS_FROM;
  private state: "waiting" | "following" | "leading" | "closed" = "waiting";
  private stopWaiting = () => {};

  constructor(
    private readonly host: Host,
    private readonly neighbours: Neighbours,
    private readonly dial: () => SocketLike,
    private readonly force: () => void,
  ) {
    this.name = neighbours.name();
  }

  /** Whether the server has let this tab in. */
  get isOpen(): boolean {
    return this.state === "leading" && this.connected !== undefined;
  }

  /** Asks whether the tab that leads is there. */
  ask(): void {
    if (this.state === "closed") return;
    this.stopWaiting();
    this.stopWaiting = this.host.after(ANSWER_MS, this.force);
    this.neighbours.post({ kind: "hello", from: this.name });
  }

  /** This tab is the leader now. Follower sockets start again. */
  lead(): void {
    this.stopWaiting();
    if (this.state === "following") this.end(AGAIN);
    if (this.state !== "waiting") return;
    this.state = "leading";
    const line = this.dial();
    this.line = line;
    line.onopen = () => this.onopen?.();
    line.onmessage = ({ data }) => {
      if (typeof data === "string") this.forward(data);
      this.onmessage?.({ data });
    };
    line.onclose = ({ code }) => {
      if (code !== REPLACED) return this.end(code);
      this.stopWaiting = this.host.after(LOST_WITHIN_MS, () => this.end(code));
    };
  }

  /** Another tab took the lead by force. */
  stepDown(): void {
    if (this.state === "leading") this.end(AGAIN, false);
  }

  /** Hears the tab that leads. */
  tell(word: Word): void {
    if (this.state === "closed") return;
    const isFollowing = this.state === "following";
    if ("to" in word && word.to !== undefined && word.to !== this.name) return;
    if (word.kind === "open" || word.kind === "wait") this.stopWaiting();

    if (isFollowing) {
      // A line that becomes ready while another is followed is that of a new leader.
      if (word.kind === "ready") this.end(AGAIN);
      if (word.kind === "closed") this.end(word.code);
      if (word.kind === "hear") this.onmessage?.({ data: word.data });
    } else if (word.kind === "ready") {
      this.ask();
    } else if (word.kind === "open") {
      this.state = "following";
      this.onopen?.();
    } else if (word.kind === "hear" && parse(word.data).closing !== undefined) {
      this.onmessage?.({ data: word.data });
    }
  }

  send(data: string): void {
    if (this.state === "following") this.neighbours.post({ kind: "say", from: this.name, data });
    else this.line?.send(this.connected === undefined ? withoutTabSession(data) : data);
  }

  close(code?: number): void {
    this.stopWaiting();
    const { line } = this;
    this.line = undefined;
    if (this.state === "leading") this.neighbours.post({ kind: "closed", code: AGAIN });
    this.state = "closed";
    line?.close(code);
  }

  private end(code: number, tellOthers = true): void {
    if (this.state === "closed") return;
    if (this.state === "leading" && tellOthers) this.neighbours.post({ kind: "closed", code });
    this.state = "closed";
    this.stopWaiting();
    const { line } = this;
    this.line = undefined;
    line?.close();
    this.onclose?.({ code });
  }

  /** Answers another tab. */
  serve(word: Word): void {
    if (word.kind === "hello") this.neighbours.post({ kind: "open", to: word.from });
    if (word.kind !== "say" || !this.isOpen) return;
    const frame = parse(word.data);
    const rid = frame.rid ?? 0;
    if (frame.connect !== undefined) {
      const connected = {
        ...this.connected,
        session: NO_SESSION,
        resumed: false,
        serverTime: this.host.now() + this.clockOffsetMs,
      };
      this.neighbours.post({ kind: "hear", to: word.from, data: JSON.stringify({ rid, connected }) });
      return;
    }
    const own = this.nextRid;
    this.nextRid = own >= 2 ** 31 - 1 ? OTHERS_FROM : own + 1;
    this.asked.set(own, { from: word.from, rid });
    const [oldest] = this.asked.keys();
    if (this.asked.size > ASKED_MAX && oldest !== undefined) this.asked.delete(oldest);
    this.line?.send(JSON.stringify({ ...frame, rid: own }));
  }

  /** Hands a frame of the server on to the tabs it is for. */
  private forward(data: string): void {
    const frame = parse(data);
    for (const one of frame.batch?.frames ?? [frame]) {
      if (one.connected !== undefined) {
        this.connected = one.connected;
        if (one.connected.serverTime !== undefined)
          this.clockOffsetMs = long(one.connected.serverTime) - this.host.now();
        this.neighbours.post({ kind: "ready" });
      } else if (!one.rid) {
        // Numbers of pushes are for resuming, which is this tab's business.
        const { push: _, ...rest } = one;
        this.neighbours.post({ kind: "hear", data: JSON.stringify(rest) });
      } else {
        const asked = this.asked.get(one.rid);
        this.asked.delete(one.rid);
        if (asked !== undefined)
          this.neighbours.post({ kind: "hear", to: asked.from, data: JSON.stringify({ ...one, rid: asked.rid }) });
      }
    }
  }
}

/** A client that followed until now has no session that the server knows. */
function withoutTabSession(data: string): string {
  const { connect, ...rest } = parse(data);
  if (connect?.resume?.session !== NO_SESSION) return data;
  const { resume: _, ...fresh } = connect;
  return JSON.stringify({ ...rest, connect: fresh });
}

function parse(data: string): Frame {
  try {
    const value: unknown = JSON.parse(data);
    return typeof value === "object" && value !== null ? (value as Frame) : {};
  } catch {
    return {};
  }
}
