// Incremental sync from the last response's position.

import { isEnded } from "./request_error.js";
import { long, type Requester, type Synced } from "./wire.js";

const PAGE = 100;

/** Up to where the model has the account's changes. */
export interface SyncPosition {
  userSeq: number;
  heads: string;
}

/** Receiver of synced changes. */
export interface SyncTo {
  /** Fetches the first screen, while the position is being asked for. */
  firstPage(): Promise<void>;
  /** The server has responded. If `isReset`, the `seq`s that the client knows may now be those of other messages. */
  checked(isReset: boolean): void;
  /** Applies a page. It must not wait for anything, so that the page and its position are stored together. */
  page(synced: Synced): void;
  /** The position has changed. */
  moved(): void;
  /** There is no position, or too much was missed: fetches all lists. */
  reset(): Promise<void>;
  done(): void;
}

/** Asks for changes: at once after a connect, else at most once a second. */
export class Sync {
  /** Whether it has caught up at least once. */
  finished = false;
  /** Whether it has caught up since `restart`. */
  isCurrent = false;
  /** Whether the server has responded since `restart`. */
  isChecked = false;
  hasBegun = false;
  /** Undefined until all lists are fetched. */
  position: SyncPosition | undefined;
  private running = false;
  private again = false;
  /** Rises with each `rewind`, so that a response to an earlier request does not undo it. */
  private rewinds = 0;

  constructor(
    private readonly request: Requester,
    private readonly to: SyncTo,
    private readonly pace: (work: () => void) => void,
  ) {}

  /** Something changed; `userSeq` is the position of the user's log, 0 if unknown. */
  heard(userSeq: number): void {
    if (userSeq === 0 || userSeq > (this.position?.userSeq ?? 0)) this.soon();
  }

  soon(): void {
    this.pace(() => this.now());
  }

  /** A new session has begun, so pushes may have been missed. */
  restart(): void {
    this.isCurrent = false;
    this.isChecked = false;
    this.now();
  }

  /** Goes back to an earlier position, or to none. */
  rewind(position: SyncPosition | undefined): void {
    this.position = position;
    this.rewinds += 1;
    if (this.hasBegun) this.now();
  }

  private now(): void {
    this.hasBegun = true;
    this.again = true;
    if (!this.running) void this.run();
  }

  private async run(): Promise<void> {
    this.running = true;
    try {
      while (this.again) {
        this.again = false;
        await this.catchUp();
      }
      this.finished = true;
      this.isCurrent = true;
      this.running = false;
      this.to.done();
    } catch (error) {
      this.running = false;
      // After the end of the link the next connect asks again.
      if (!isEnded(error)) this.retry();
    }
  }

  /** Asks again after a pause. */
  private retry(): void {
    this.pace(() => {});
    this.soon();
  }

  private async catchUp(): Promise<void> {
    const { rewinds } = this;

    for (let more = true; more;) {
      const { position } = this;
      const firstPage = position === undefined ? this.to.firstPage().catch(() => {}) : undefined;
      const from =
        position === undefined ? { fromNow: true } : { userSeq: String(position.userSeq), heads: position.heads };
      const synced = await this.request("sync", { ...from, limit: PAGE, peers: true });
      this.isChecked = true;
      // Without a position, every response is a reset.
      this.to.checked(synced.reset === true && position !== undefined);

      // The lists are fetched after the position, so that whatever they miss comes with the next sync.
      if (synced.reset === true) {
        this.isCurrent = false;
        this.move(undefined);
        await firstPage;
        await this.to.reset();
      }
      if (rewinds !== this.rewinds) return;

      this.to.page(synced);
      this.move({ userSeq: long(synced.userSeq), heads: synced.heads ?? "" });
      more = synced.more ?? false;
    }
  }

  private move(position: SyncPosition | undefined): void {
    this.position = position;
    this.to.moved();
  }
}
