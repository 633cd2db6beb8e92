// Call flow: token, call, end page. Loaded lazily while the user types a name, since it imports the SDK.

import { DisconnectReason, LogLevel, Room, setLogLevel } from "livekit-client";
import { joinCall, roomOptions, showCall, type Call, type Ending } from "./call/call";
import type { Options } from "./core/options";
import type { Problem } from "./core/problem";
import { claimIdentity } from "./core/remember";
import { retryDelay } from "./core/retry";
import { pastedTicket, type Ticket } from "./core/ticket";
import { requestTicket, tokenRoom } from "./core/token";
import { endedView } from "./ended";
import { newCaptures } from "./join/capture";
import { endProblem, endsForGood, joinProblem } from "./join/problem";
import type { JoinRequest } from "./join/view";

setLogLevel(LogLevel.warn);
const identity = claimIdentity();

/** Why there is no call. */
export type JoinFailure = { kind: "problem"; problem: Problem } | { kind: "token" };

/** What calls need of the page around them. */
export interface Page {
  options: Options;
  mount: (element: HTMLElement, name: "call" | "ended") => void;
  /** Shows the page before a call. */
  join: () => void;
  /** Shows what the address says. */
  route: () => void;
}

/** The calls of this page, one after the other. */
export class Calls {
  constructor(private readonly page: Page) {}

  /** Gets a token and joins. */
  async join(request: JoinRequest): Promise<Call | JoinFailure> {
    const ticket = await ticketFor(request);
    if ("kind" in ticket) return ticket;
    const room = new Room(roomOptions(request, this.page.options.single));
    window.stoa.room = room;
    try {
      const call = await joinCall(room, ticket, request);
      // An invitation does not know its guest's name. Without the grant, the token's name stays.
      const me = room.localParticipant;
      if (me.name !== request.name && me.permissions?.canUpdateMetadata) me.setName(request.name).catch(() => {});
      return call;
    } catch (error) {
      return { kind: "problem", problem: joinProblem(error) };
    }
  }

  /** Shows a call that was joined, and what comes after it. */
  begin(call: Call, request: JoinRequest): void {
    const { options, mount } = this.page;
    const room = (request.token && tokenRoom(request.token)) || request.room;
    rememberInAddress(room);
    options.room = room;
    options.name = request.name;
    showCall(call, mount);
    void call.ended.then((ending) => {
      const { wanted, kept } = ending;
      this.showEnded(ending, { ...request, room, captures: newCaptures(), wanted, kept });
    });
  }

  private showEnded(ending: Ending, request: JoinRequest): void {
    const { join, route, mount } = this.page;
    const problem = ending.reason !== DisconnectReason.CLIENT_INITIATED ? endProblem(ending.reason) : undefined;
    const leave = (then: () => void) => () => {
      window.removeEventListener(moved, routed);
      again.stop();
      then();
    };
    const view = endedView(request.room, problem, { rejoin: () => void again.now(), home: leave(join) });
    const again = new Rejoin(() => this.join(request), view.setCountdown, (result) => {
      window.removeEventListener(moved, routed);
      if ("room" in result) this.begin(result, request);
      else join();
    });
    // After a call that was left, the browser takes the call's entry out of the history by itself.
    const moved = endsForGood(ending.reason) ? "hashchange" : "popstate";
    const routed = leave(route);
    window.addEventListener(moved, routed);
    mount(view.element, "ended");
    view.focus();
    if (!endsForGood(ending.reason)) again.later();
  }
}

/** Joins again after a call that broke off, with longer and longer pauses. */
class Rejoin {
  private timer: ReturnType<typeof setTimeout> | undefined;
  private attempt = 0;
  private isTrying = false;
  private isOver = false;

  /** `count` shows the seconds until the next attempt; `done` gets a call, or that a token is needed. */
  constructor(
    private readonly join: () => Promise<Call | JoinFailure>,
    private readonly count: (seconds: number | undefined) => void,
    private readonly done: (result: Call | JoinFailure) => void,
  ) {}

  /** Joins after a pause. */
  later(seconds = retryDelay(this.attempt)): void {
    if (seconds === 0) return void this.now();
    this.count(seconds);
    this.timer = setTimeout(() => this.later(seconds - 1), 1_000);
  }

  async now(): Promise<void> {
    clearTimeout(this.timer);
    if (this.isTrying) return;
    this.isTrying = true;
    this.count(undefined);
    const result = await this.join();
    this.isTrying = false;
    if (this.isOver) {
      if ("room" in result) void result.room.disconnect();
    } else if ("room" in result || result.kind === "token") {
      this.stop();
      this.done(result);
    } else {
      this.attempt += 1;
      this.later();
    }
  }

  stop(): void {
    this.isOver = true;
    clearTimeout(this.timer);
  }
}

async function ticketFor(request: JoinRequest): Promise<Ticket | JoinFailure> {
  if (request.token !== undefined) return pastedTicket(request.token);
  const answer = await requestTicket(request.room, await identity, request.name);
  switch (answer.kind) {
    case "ticket":
      return answer.ticket;
    case "none":
      return { kind: "token" };
    case "problem":
      return answer;
  }
}

/** Puts the room into the address, so that a reload finds it and the address can be handed on. */
function rememberInAddress(room: string): void {
  const query = new URLSearchParams(location.search);
  query.set("room", room);
  query.delete("join");
  history.replaceState(history.state, "", `?${query}`);
}
