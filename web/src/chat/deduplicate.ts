// Deduplication of messages that arrive by both text stream and live chat. Pure.

import type { Message } from "./message";

/** Both copies of a message arrive within this, including clock skew. */
const WITHIN_MS = 60_000;
const KEPT_MAX = 500;

type Copy = Pick<Message, "identity" | "text" | "sentAt" | "liveAt">;

interface Known {
  way: Way;
  identity: string;
  text: string;
  sentAt: number;
  copy: Copy;
  /** Both copies have arrived. */
  paired: boolean;
}

/** How a message came. */
export type Way = "stream" | "live";

/** Detects messages that were already shown. */
export class Twins {
  private known: Known[] = [];

  /**
   * Whether to show it. Live chats replay messages after a reconnect; text streams arrive once. A copy that is shown
   * already gets its `liveAt`.
   */
  isNew(way: Way, copy: Copy): boolean {
    const { identity, text, sentAt } = copy;
    const same = this.known.filter((one) => one.identity === identity && one.text === text);
    if (way === "live" && same.some((one) => one.way === "live" && one.sentAt === sentAt)) return false;
    const twin = same.find((one) => one.way !== way && !one.paired && Math.abs(one.sentAt - sentAt) <= WITHIN_MS);
    if (twin !== undefined) twin.paired = true;
    if (twin !== undefined && way === "live") twin.copy.liveAt = sentAt;
    this.known.push({ way, identity, text, sentAt, copy, paired: twin !== undefined });
    this.known = this.known.slice(-KEPT_MAX);
    return twin === undefined;
  }
}
