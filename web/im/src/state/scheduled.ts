// Messages that the server sends at a set time.

import { addressOf, newCmid } from "../ids.js";
import type { Content, Options, ScheduledMessage } from "../wire.js";
import type { Context } from "./context.js";

/** The user's scheduled messages. The event `scheduled` says that `messages` has changed. */
export class Scheduled {
  /** The earliest first. One with a `failure` was refused when its time came. */
  messages: ScheduledMessage[] = [];

  constructor(private readonly context: Context) {}

  /** Has the server send a message at a time in Unix milliseconds. Returns its `cmid`, which can replace it. */
  async add(id: string, at: number, content: Content, options: Options = {}, cmid = newCmid(this.context.host.now())): Promise<string> {
    await this.context.request("schedule", { at: String(at), send: { ...addressOf(id, this.context.user), cmid, content, options } });
    await this.fetch();
    return cmid;
  }

  async cancel(cmid: string): Promise<void> {
    await this.context.request("scheduledCancel", { cmid });
    await this.fetch();
  }

  async fetch(): Promise<void> {
    this.messages = (await this.context.request("scheduledList", {})).messages ?? [];
    this.context.events.emit("scheduled");
  }
}
