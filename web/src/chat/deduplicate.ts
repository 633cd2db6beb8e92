// Deduplication of messages that arrive by both text stream and live chat. Pure.

/** Both copies of a message arrive within this, including clock skew. */
const WITHIN_MS = 60_000;
const KEPT_MAX = 500;

interface Known {
  way: Way;
  identity: string;
  text: string;
  sentAt: number;
  /** Both copies have arrived. */
  paired: boolean;
}

/** How a message came. */
export type Way = "stream" | "live";

/** Detects messages that were already shown. */
export class Twins {
  private known: Known[] = [];

  /** Whether to show it. Live chats replay messages after a reconnect; text streams arrive once. */
  isNew(way: Way, { identity, text, sentAt }: { identity: string; text: string; sentAt: number }): boolean {
    const same = this.known.filter((one) => one.identity === identity && one.text === text);
    if (way === "live" && same.some((one) => one.way === "live" && one.sentAt === sentAt)) return false;
    const twin = same.find((one) => one.way !== way && !one.paired && Math.abs(one.sentAt - sentAt) <= WITHIN_MS);
    if (twin !== undefined) twin.paired = true;
    this.known.push({ way, identity, text, sentAt, paired: twin !== undefined });
    this.known = this.known.slice(-KEPT_MAX);
    return twin === undefined;
  }
}
