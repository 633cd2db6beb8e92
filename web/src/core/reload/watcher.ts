// Decides when a page reloads because its server was upgraded. Pure.
//
// A page asks for the server's version only while it could reload, so those who watch or call cause no request.
// During a rolling upgrade, old and new nodes answer in turns, and a page from one would not find its files at the
// other. So a page waits until it gets only the newer version. It never reloads for an older one, nor twice for one.

/** The mean pause between two requests. Each pause is from half to one and a half times its mean. */
export const ASK_EVERY_MS = 600_000;
/** The same, after an answer with a newer version. */
export const CONFIRM_EVERY_MS = 30_000;
/** This many answers in a row must have the same newer version. */
export const ANSWERS_NEEDED = 10;

/** What the watcher needs of its page. */
export interface ReloadablePage {
  /** The release that the page belongs to, such as `0.6.0`. */
  version: string;
  /** The release of the node that answers now. Undefined if there is no such answer. */
  serverVersion(): Promise<string | undefined>;
  /** Whether a reload would interrupt or lose nothing. */
  isSafe(): boolean;
  /** Notes that this tab reloads for a version. False if it has done so before, or cannot keep the note. */
  claim(version: string): boolean;
  reload(): void;
}

export class UpgradeWatcher {
  /** The newer version of the last answers, and their number. */
  private newer: string | undefined;
  private answers = 0;

  constructor(private readonly page: ReloadablePage) {}

  /** Looks once, and may reload. Resolves with the mean pause before the next look. */
  async look(): Promise<number> {
    const { page } = this;
    const version = page.isSafe() ? await page.serverVersion() : undefined;
    // The user may have come back while the request was in flight.
    if (version === undefined || !isNewer(version, page.version) || !page.isSafe()) {
      this.newer = undefined;
      return ASK_EVERY_MS;
    }

    this.answers = version === this.newer ? this.answers + 1 : 1;
    this.newer = version;
    if (this.answers < ANSWERS_NEEDED) return CONFIRM_EVERY_MS;

    if (page.claim(version)) page.reload();
    return ASK_EVERY_MS;
  }
}

/** Compares two versions such as `0.10.0` and `1.0.0-rc.2`. False if either is none. */
export function isNewer(version: string, than: string): boolean {
  const keys = [version, than].map((text) => /^(\d+\.\d+\.\d+)(?:-(.+))?$/.exec(text));
  const [one, other] = keys;
  if (!one || !other) return false;

  const compare = (a = "", b = ""): number => a.localeCompare(b, "en", { numeric: true });
  if (one[1] !== other[1]) return compare(one[1], other[1]) > 0;
  // A release comes after its candidates.
  return other[2] !== undefined && (one[2] === undefined || compare(one[2], other[2]) > 0);
}
