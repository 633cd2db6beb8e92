// Messages that the server sends at a set time.

import { newKey } from "../ids.js";
import { type Content, long, type Options, type ScheduledMessage } from "../wire.js";
import { scheduledAfter } from "./change.js";
import type { Changes } from "./changes.js";
import type { Context } from "./context.js";

/** The user's scheduled messages. The event `scheduled` says that `messages` has changed. */
export class Scheduled {
  /** As the server has them. */
  confirmed: ScheduledMessage[] = [];
  private fetches = 0;
  /** The fetch that `confirmed` is from. Responses may overtake each other. */
  private confirmedBy = 0;

  constructor(
    private readonly context: Context,
    private readonly changes: Changes,
  ) {}

  /** The earliest first, with the user's waiting changes. One with a `failure` was refused when its time came. */
  get messages(): ScheduledMessage[] {
    return this.changes
      .list()
      .filter(({ failure }) => failure === undefined)
      .reduce(scheduledAfter, this.confirmed);
  }

  /** Has the server send a message at a time in Unix milliseconds. Returns its `cmid`, which can replace it. */
  async add(
    id: string,
    at: number,
    content: Content,
    options: Options = {},
    cmid = newKey(this.context.host),
  ): Promise<string> {
    const seq = Math.max(long(options.thread), long(options.replyTo)) || undefined;
    this.discardWaiting(cmid);
    await this.changes.make(id, { kind: "schedule", cmid, at, content, options, seq });
    return cmid;
  }

  /** Rejects with `AlreadySent` if it is too late. */
  async cancel(cmid: string): Promise<void> {
    const conversation = this.messages.find((message) => message.cmid === cmid)?.conversation ?? "";
    this.discardWaiting(cmid);
    await this.changes.make(conversation, { kind: "cancelScheduled", cmid });
  }

  async fetch(): Promise<void> {
    this.fetches += 1;
    const number = this.fetches;
    const { messages = [] } = await this.context.request("scheduledList", {});
    if (number < this.confirmedBy) return;

    this.confirmedBy = number;
    this.confirmed = messages;
    this.context.events.emit("scheduled");
  }

  /** The server would send a message whose time has passed before it got to what follows. */
  private discardWaiting(cmid: string): void {
    for (const change of this.changes.list()) {
      if (change.kind === "schedule" && change.cmid === cmid) this.changes.discard(change.id);
    }
  }
}
