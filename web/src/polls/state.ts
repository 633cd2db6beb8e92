// The polls of a meeting as the server last described them, and the requests that change them.

import { type RemoteParticipant, RoomEvent } from "livekit-client";
import { askRoom } from "../admission/hosts";
import type { CallContext } from "../call/features";
import { keepForTab, keptForTab } from "../join/invitation";
import type { Schemas } from "../schemas";
import type { Poll, PollResult } from "./model";

/** The server sends this to all participants when a poll is asked, closed, shown or deleted. */
const CHANGED_TOPIC = "stoa.polls_changed";
/** No message tells of a vote, so hosts ask this often while a poll is open. */
const COUNT_EVERY_MS = 1_000;
/** What is announced before the data channel opens is lost, and a request may fail. */
const ASK_AGAIN_MS = 3_000;
/** Announcements are also lost when the node of another participant fails. */
const ASK_EVERY_MS = 30_000;
const ANONYMOUS_VOTE = "poll-vote";

export class PollsState {
  /** The oldest first. */
  polls: Poll[] = [];
  /** What hosts see of the newest poll. */
  result: PollResult | undefined;
  private readonly listeners = new Set<() => void>();
  private timer: ReturnType<typeof setTimeout> | undefined;
  /** Counts the readings, so that a late answer does not replace a newer one. */
  private turn = 0;
  /** Votes leave one after the other, so that the last press counts. */
  private voting: Promise<unknown> = Promise.resolve();
  private isOver = false;

  constructor(readonly call: CallContext) {
    const onData = (_payload: Uint8Array, sender?: RemoteParticipant, _kind?: unknown, topic?: string): void => {
      if (topic === CHANGED_TOPIC && sender === undefined) void this.read();
    };
    call.room
      .on(RoomEvent.DataReceived, onData)
      .on(RoomEvent.Reconnected, () => void this.read(ASK_AGAIN_MS))
      .on(RoomEvent.Moved, () => void this.read(ASK_AGAIN_MS));

    let wasHost = call.isHost();
    call.onMeetingChange(() => {
      if (call.isHost() !== wasHost) void this.read();
      wasHost = call.isHost();
    });
    void this.read(ASK_AGAIN_MS);
  }

  close(): void {
    this.isOver = true;
    this.turn += 1;
    clearTimeout(this.timer);
  }

  /** Calls `listener` after each reading, until the returned function is called. */
  subscribe(listener: () => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  async ask(spec: Schemas["PollSpec"]): Promise<void> {
    await askRoom(this.call, "POST", "polls", spec);
    await this.read();
  }

  async end({ id }: Poll, state: "closed" | "shown"): Promise<void> {
    await askRoom(this.call, "PATCH", `polls/${id}`, { state });
    await this.read();
  }

  async delete({ id }: Poll): Promise<void> {
    await askRoom(this.call, "DELETE", `polls/${id}`);
    await this.read();
  }

  resultOf({ id }: Poll): Promise<PollResult> {
    return askRoom(this.call, "GET", `polls/${id}`);
  }

  async vote({ id, anonymous }: Poll, answer: number): Promise<void> {
    const sent = this.voting.then(() => askRoom(this.call, "PUT", `polls/${id}/vote`, { answer }));
    this.voting = sent.catch(() => {});
    try {
      await sent;
      if (anonymous) keepForTab(ANONYMOUS_VOTE, `${id} ${answer}`);
    } finally {
      await this.read();
    }
  }

  /** The user's answer. The server tells nobody that of an anonymous poll, so the tab keeps it. */
  ownAnswer({ id, anonymous, voted, ownAnswer }: Poll): number | undefined {
    if (!anonymous || !voted) return ownAnswer;
    const [pollId, answer] = keptForTab(ANONYMOUS_VOTE)?.split(" ") ?? [];
    return pollId === id ? Number(answer) : undefined;
  }

  /** Reads now, and again within `againInMs`. It never fails. */
  private async read(againInMs = ASK_EVERY_MS): Promise<void> {
    if (this.isOver) return;

    const turn = ++this.turn;
    let pauseMs = againInMs;
    try {
      const { polls = [] } = await askRoom<Schemas["Polls"]>(this.call, "GET", "polls");
      const newest = polls.at(-1);
      const result = newest !== undefined && this.call.isHost() ? await this.resultOf(newest) : undefined;
      if (turn !== this.turn) return;

      this.polls = polls;
      this.result = result;
      if (result?.poll.state === "open") pauseMs = COUNT_EVERY_MS;
      for (const listener of this.listeners) listener();
      this.call.redraw();
    } catch {
      pauseMs = ASK_AGAIN_MS;
    }

    if (turn !== this.turn) return;
    clearTimeout(this.timer);
    this.timer = setTimeout(() => void this.read(), pauseMs);
  }
}
