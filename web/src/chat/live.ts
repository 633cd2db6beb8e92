// Live chat of a call, which gives late joiners the newest messages. Messages are also sent as text streams, which
// every SDK client understands, and are deduplicated.

import type { LiveBatch, LiveMessage } from "@stoa/im";
import { platform } from "@stoa/im/host";
import { Link } from "@stoa/im/link";
import type { Message } from "./message";
import { namesOneMessage, readDeletion, readSignal, readText, type Signal } from "./live_events";
import type { Twins } from "./deduplicate";

/** Events of the live chat. */
export interface LiveEvents {
  /** What was said before one came, the oldest first. */
  earlier(messages: Message[]): void;
  /** What is said now, and did not come as a stream. */
  message(message: Message): void;
  /** A moderator has deleted the messages that pass this test. */
  deleted(isDeleted: (message: Message) => boolean): void;
  /** Viewers' requests to join, and the hosts' responses. */
  signal(signal: Signal): void;
}

/** The live chat of one call. Without it the call's chat goes on by streams alone. */
export class LiveChat {
  private readonly link: Link;
  private joined = false;

  /** `call.token` gives the call's newest token. `twins` knows what the page shows already. */
  constructor(
    call: { url: string; token: () => string; room: string; identity: string },
    private readonly twins: Twins,
    private readonly events: LiveEvents,
  ) {
    const { url, token, room, identity } = call;
    // The call refreshes its token for as long as it lasts, and the link backs off while that is refused.
    const tokens = async () => ({ token: token(), device: "call" });
    this.link = new Link(platform(), url, tokens, {
      state: () => {},
      connected: () => {
        this.link.ask<{ state?: LiveBatch }>({ liveJoin: { room } }).then(
          ({ state }) => this.entered(identity, state?.messages ?? []),
          () => this.close(),
        );
      },
      push: ({ live }) => {
        if (live === undefined) return;
        for (const message of this.fresh(identity, live.messages ?? [])) this.events.message(message);
      },
    });
    this.link.start();
  }

  /** A message was received or sent as a text stream; false if the live chat already delivered it. */
  streamed(message: Message): boolean {
    return this.twins.isNew("stream", message);
  }

  /** Posts the user's message for late joiners. A failure does not affect current participants. */
  say(room: string, text: string): void {
    if (this.joined && this.link.state.kind === "online") this.link.ask({ liveSend: { room, content: { text: { text } } } }).catch(() => {});
  }

  close(): void {
    this.link.end();
  }

  private entered(identity: string, told: LiveMessage[]): void {
    const messages = this.fresh(identity, told);
    if (this.joined) for (const message of messages) this.events.message(message);
    else this.events.earlier(messages);
    this.joined = true;
  }

  private fresh(identity: string, told: LiveMessage[]): Message[] {
    let messages: Message[] = [];
    for (const one of told) {
      const signal = readSignal(one);
      if (signal !== undefined) this.events.signal(signal);

      const isDeleted = readDeletion(one);
      if (isDeleted !== undefined) {
        messages = messages.filter((message) => !isDeleted(message));
        // One that is replayed after a reconnect must spare what its sender has written since.
        const isEarlier = ({ sentAt, liveAt = sentAt }: Message) => liveAt <= Number(one.at ?? 0);
        this.events.deleted((message) => isDeleted(message) && (namesOneMessage(one) || isEarlier(message)));
      }

      const message = readText(one, identity);
      if (message !== undefined && this.twins.isNew("live", message)) messages.push(message);
    }
    return messages;
  }
}
