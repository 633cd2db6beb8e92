// This page's copy of a board. The server orders all changes; one's own show at once, on top of that order, and are
// sent one after the other until a node has taken them.
//
// The server has no request that only replaces an element: it draws one that is missing. So a move is dropped here if
// its element was erased meanwhile, and one that was on its way already is followed by an erase.

import { Refusal } from "../core/api";
import { erase } from "./edits";
import {
  type Announcement,
  applyChange,
  type BoardState,
  type Change,
  type Content,
  contentOf,
  keyOf,
  type Place,
} from "./model";

/** The pause before a request is repeated, and the time that an acknowledged change has to come back. */
const RETRY_MS = 1_000;
/** After this many refusals of a read the user is told, and the pause is longer. */
const QUIET_REFUSALS = 2;
const REFUSED_RETRY_MS = 30_000;
/** Most changes that wait to be sent, and most announcements that wait for the board to be read. */
const WAITING_MAX = 2_000;
/** The room, or we in it, may be missing for a moment while a node is replaced. */
const PASSING_CODES = ["2001", "2003"];

/** A request that changes the board. */
export interface Edit {
  method: "PUT" | "PATCH" | "DELETE";
  /** Below the board's path. */
  path: string;
  body?: object;
  /** What is shown until the server's own change arrives. */
  preview: Change;
  /** The element that it moves, which must not come back if somebody erases it first. */
  moves?: Place;
}

/** What a replica needs of the world. */
export interface Link {
  read(): Promise<BoardState>;
  /** Resolves to the version that includes the edit. */
  send(edit: Edit): Promise<number>;
  changed(): void;
  refused(error: unknown): void;
}

interface PendingEdit extends Edit {
  /** Set once it is acknowledged. */
  version?: number;
  /** The highest version that was known when it was sent. A request without effect is answered with an old one. */
  sentAtVersion?: number;
}

export class Replica {
  private version = 0;
  private confirmed: Content = contentOf({ board: { page: "1", pages: [{ id: "1" }] } });
  private shown: Content | undefined;
  private pending: PendingEdit[] = [];
  /** While the board is being read: the announcements that came meanwhile. */
  private early: Announcement[] | undefined;
  private reading: Promise<void> | undefined;
  /** A request has failed since the board was last read, so announcements may be lost too. */
  private mayBeStale = false;
  private isSending = false;
  private isClosed = false;

  constructor(private readonly link: Link) {}

  /** The board with one's own pending edits. */
  get content(): Content {
    if (this.shown === undefined) {
      this.shown = { board: this.confirmed.board, elements: new Map(this.confirmed.elements) };
      for (const edit of this.pending) if (!isOrphan(edit, this.shown)) applyChange(this.shown, edit.preview);
    }
    return this.shown;
  }

  /** Whether an edit is not acknowledged yet. */
  get isSaving(): boolean {
    return this.pending.some((edit) => edit.version === undefined);
  }

  /** Reads the whole board, until that succeeds. */
  reload(): Promise<void> {
    this.reading ??= this.readAndReplace();
    return this.reading;
  }

  /** Takes a change that the server announced. */
  receive(announcement: Announcement): void {
    if (this.early !== undefined) {
      this.early = [...this.early.slice(-WAITING_MAX), announcement];
    } else if (announcement.version === this.version + 1) {
      this.version = announcement.version;
      applyChange(this.confirmed, announcement);
      this.settle();
    } else {
      this.catchUp(announcement.version);
    }
  }

  /** The server has reached `version`; its announcements may still be on their way. */
  expect(version: number): void {
    if (version > this.version) setTimeout(() => this.catchUp(version), RETRY_MS);
  }

  /** Shows an edit, and sends it after the earlier ones. */
  edit(edit: Edit): void {
    if (this.pending.length >= WAITING_MAX) {
      this.link.refused(new Error("too many changes wait to be sent"));
      return;
    }

    this.pending.push({ ...edit });
    this.settle();
    void this.sendAll();
  }

  close(): void {
    this.isClosed = true;
  }

  private async readAndReplace(): Promise<void> {
    this.early = [];
    const state = await this.read();
    if (state === undefined) return;

    const early = this.early;
    this.early = undefined;
    this.reading = undefined;
    this.mayBeStale = false;
    this.version = state.version ?? 0;
    this.confirmed = contentOf(state);
    for (const announcement of early) this.receive(announcement);
    this.settle();
  }

  /** Undefined if the replica was closed first. A refusal may end too, with a new token. */
  private async read(): Promise<BoardState | undefined> {
    let refusals = 0;
    while (!this.isClosed) {
      try {
        return await this.link.read();
      } catch (error) {
        if (!mayPass(error)) refusals += 1;
        if (!mayPass(error) && refusals === QUIET_REFUSALS + 1) this.link.refused(error);
        await pause(refusals > QUIET_REFUSALS ? REFUSED_RETRY_MS : RETRY_MS);
      }
    }
    return undefined;
  }

  private catchUp(version: number): void {
    if (version > this.version) void this.reload();
  }

  private async sendAll(): Promise<void> {
    if (this.isSending) return;
    this.isSending = true;

    while (!this.isClosed) {
      const edit = this.pending.find(({ version }) => version === undefined);
      if (edit === undefined) break;

      if (edit.moves !== undefined && this.mayBeStale) await this.reload();
      else if (isOrphan(edit, this.content)) this.drop(edit);
      else await this.send(edit);
      this.settle();
    }
    this.isSending = false;
  }

  private async send(edit: PendingEdit): Promise<void> {
    edit.sentAtVersion = Math.max(this.version, ...this.pending.map(({ version = 0 }) => version));
    try {
      edit.version = await this.link.send(edit);
      this.expect(edit.version);
    } catch (error) {
      if (mayPass(error)) {
        // A rate limit is no outage, and a read would only add to the load.
        this.mayBeStale ||= (error as Refusal).status !== 429;
        return pause();
      }
      this.drop(edit);
      this.link.refused(error);
    }
  }

  private drop(edit: PendingEdit): void {
    this.pending = this.pending.filter((other) => other !== edit);
  }

  /** Drops the previews that the server's changes have overtaken. */
  private settle(): void {
    const revived = this.pending.flatMap((edit) => this.revivedBy(edit) ?? []);
    this.pending = this.pending.filter(({ version }) => version === undefined || version > this.version);
    this.pending.push(...revived.map(erase));
    this.shown = undefined;
    if (!this.isClosed) this.link.changed();
    if (revived.length > 0) void this.sendAll();
  }

  /** The element that a move has brought back. An element's order is the version that added it. */
  private revivedBy({ moves, version = 0, sentAtVersion = 0 }: PendingEdit): Place | undefined {
    if (moves === undefined || version <= sentAtVersion) return undefined;
    return this.confirmed.elements.get(keyOf(moves))?.order === version ? moves : undefined;
  }
}

/** Whether an edit moves an element that is gone. */
function isOrphan({ moves }: Edit, content: Content): boolean {
  return moves !== undefined && !content.elements.has(keyOf(moves));
}

/** Whether the same request may succeed later. */
export function mayPass(error: unknown): boolean {
  if (!(error instanceof Refusal)) return false;
  return error.status === 0 || error.status === 429 || error.status >= 500 || PASSING_CODES.includes(error.code ?? "");
}

/** Waits before a request is repeated. */
export function pause(ms = RETRY_MS): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
