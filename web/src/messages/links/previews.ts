// Asks the server what links lead to: one at a time, and only a few in a minute.
//
// Anybody can send a hundred invented links, and the server previews only 60 wrong codes a minute from one address,
// which a class may share.

import type { Lookup } from "./own_link";

const MINUTE_MS = 60_000;
const LOOKUPS_PER_MINUTE_MAX = 30;
const MISSES_PER_MINUTE_MAX = 2;
const PREVIEWS_MAX = 200;
/** After this, a link is looked up again, unless its code or token was refused. */
const FRESH_MS = 5 * MINUTE_MS;

/** What is known of a link; empty if the server does not tell. */
export interface Preview {
  title?: string | undefined;
  isDead?: boolean;
}

/** The previews of one page. */
export class Previews {
  private readonly cache = new Map<string, { preview: Preview; freshUntil: number }>();
  private recent: { at: number; isMiss: boolean }[] = [];
  private queue: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly send: (lookup: Lookup) => Promise<Response>,
    private readonly now: () => number,
  ) {}

  /** The last answer, however old. */
  known(lookup: Lookup): Preview {
    return this.cache.get(JSON.stringify(lookup))?.preview ?? {};
  }

  /** A fresh answer if the limits allow one, and else the last. It never rejects. */
  load(lookup: Lookup): Promise<Preview> {
    this.queue = this.queue.then(() => this.refresh(lookup)).catch(() => {});
    return this.queue.then(() => this.known(lookup));
  }

  private async refresh(lookup: Lookup): Promise<void> {
    const key = JSON.stringify(lookup);
    const at = this.now();
    if (at < (this.cache.get(key)?.freshUntil ?? 0) || !this.isWithinLimits(at)) return;

    // A request whose answer is lost may have been counted.
    const attempt = { at, isMiss: true };
    this.recent.push(attempt);
    const response = await this.send(lookup);
    const { status } = response;
    if (status === 429 || status >= 500) return;

    const { code, token } = lookup;
    attempt.isMiss = (status === 404 && code !== undefined) || (status === 401 && token !== undefined);
    // With a code, 403 means that a recording is withheld, or for other accounts.
    const isDead = attempt.isMiss || ((code ?? token) === undefined && (status === 401 || status === 403));
    const { title }: Preview = response.ok ? await response.json() : {};
    // A stream's refusal may pass, as when a ban is lifted or its back end opens the doors.
    const freshUntil = attempt.isMiss ? Number.POSITIVE_INFINITY : at + FRESH_MS;
    this.cache.set(key, { preview: { title, isDead }, freshUntil });

    const [oldest = ""] = this.cache.keys();
    if (this.cache.size > PREVIEWS_MAX) this.cache.delete(oldest);
  }

  private isWithinLimits(now: number): boolean {
    this.recent = this.recent.filter(({ at }) => now - at < MINUTE_MS);
    const misses = this.recent.filter(({ isMiss }) => isMiss);
    return this.recent.length < LOOKUPS_PER_MINUTE_MAX && misses.length < MISSES_PER_MINUTE_MAX;
  }
}
