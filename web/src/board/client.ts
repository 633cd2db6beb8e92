// A call's connection to its board: the replica, the drafts, the slides, and who may do what.

import { type RemoteParticipant, RoomEvent } from "livekit-client";
import type { CallContext } from "../call/features";
import type { Rect } from "../call/layout";
import { problemOf, Refusal } from "../core/api";
import type { Schemas } from "../schemas";
import { t } from "../words/board";
import { DRAFT_TOPIC, DraftSender, Drafts } from "./drafts";
import { UndoHistory, update } from "./edits";
import { type Announcement, type Board, type BoardElement, type BoardState, elementsOf, keyOf } from "./model";
import { BOARD_TOPIC, boardPath } from "./names";
import { type Edit, mayPass, pause, Replica } from "./replica";
import type { Scene } from "./surface";

/** How often the version is compared, in case the last announcement was lost. */
const CHECK_MS = 15_000;
/** Most decoded slides that are kept. One of A4 takes 23 MB. */
const SLIDES_KEPT_MAX = 3;
/** How often the upload or download of a slide is tried. */
const ATTEMPTS_MAX = 10;

export class BoardClient {
  readonly replica: Replica;
  readonly history = new UndoHistory((edit) => this.edit(edit));
  /** What this user has in sight; undefined while the board is not. */
  sight: { page: string; area: Rect } | undefined;
  /** The page that this user has turned to or worked on, until somebody else turns away from it. */
  attendedPage: string | undefined;
  private readonly drafts = new Drafts(() => this.changed());
  private readonly draftSender: DraftSender;
  /** Who has drawn since the settings last changed. A page has no other proof that somebody is a host. */
  private readonly accepted = new Set<string>();
  private ownDraft: BoardElement | undefined;
  /** What this user is dragging, at its new place. */
  private lifted: BoardElement[] = [];
  /** By `Page.slide`; undefined while it loads. */
  private readonly slides = new Map<string, ImageBitmap | undefined>();
  private readonly listeners = new Set<() => void>();
  private readonly timer = setInterval(() => this.check(), CHECK_MS);
  private readonly path: string;
  private readonly unfollowMeeting: () => void;

  constructor(readonly call: CallContext) {
    const { room } = call;
    this.path = boardPath(room.name);
    this.replica = new Replica({
      // A full board may take longer than `Api.get` waits.
      read: async () => (await call.api().raw("GET", `${this.path}/elements`)).json() as Promise<BoardState>,
      send: async ({ method, path, body }) =>
        (await call.api().ask<Schemas["BoardVersion"]>(method, this.path + path, body)).version ?? 0,
      changed: () => this.changed(),
      refused: (error) => this.report(error),
    });
    // A draft that is lost does not matter.
    this.draftSender = new DraftSender(
      (payload) =>
        void room.localParticipant.publishData(payload, { topic: DRAFT_TOPIC, reliable: false }).catch(() => {}),
    );
    room.on(RoomEvent.DataReceived, this.receive).on(RoomEvent.Reconnected, this.reload);
    this.unfollowMeeting = call.onMeetingChange(() => {
      this.accepted.clear();
      this.changed();
    });
  }

  get board(): Board {
    return this.replica.content.board;
  }

  get identity(): string {
    return this.call.room.localParticipant.identity;
  }

  /** This only decides what is offered: the server checks for itself. */
  get mayDraw(): boolean {
    const maySend = this.call.room.localParticipant.permissions?.canPublishData !== false;
    return this.call.isHost() || (maySend && this.isAllowed(this.identity));
  }

  get mayClose(): boolean {
    return this.call.isHost() || (this.mayDraw && this.board.openedBy === this.identity);
  }

  /** Whether this user may erase and move an element. */
  mayChange(element: BoardElement): boolean {
    return this.call.isHost() || element.author === this.identity;
  }

  /** Calls `listener` after every change, until the returned function is called. */
  subscribe(listener: () => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  edit(edit: Edit): void {
    this.replica.edit(edit);
  }

  /** Turns the board to a page, for everybody. */
  turnTo(page: string): void {
    this.attendedPage = page;
    this.edit(update({ page }));
  }

  /** Shows elements at other places, here only. */
  setLifted(elements: BoardElement[]): void {
    this.lifted = elements;
    this.changed();
  }

  /** Shows one's own stroke in progress here and to the others. */
  setDraft(draft: BoardElement | undefined): void {
    this.ownDraft = draft;
    if (draft !== undefined) this.draftSender.send(draft);
    this.changed();
  }

  /** What a page or a shared screen shows now. */
  scene(page: string): Scene {
    const { content } = this.replica;
    const own = this.ownDraft?.page === page ? [this.ownDraft] : [];
    const drafts = [...this.drafts.of(page), ...own].filter((draft) => !content.elements.has(keyOf(draft)));
    const lifted = this.lifted.filter((element) => element.page === page && content.elements.has(keyOf(element)));
    const liftedIds = new Set(lifted.map(({ id }) => id));
    const elements = elementsOf(content, page).filter(({ id }) => !liftedIds.has(id));
    return { slide: this.slideOf(page), elements, drafts: [...drafts, ...lifted] };
  }

  async uploadSlide(page: string, image: Blob): Promise<void> {
    const headers = { "content-type": image.type };
    await withRetries(() => this.call.api().raw("PUT", `${this.path}/pages/${page}/slide`, headers, image));
  }

  /** Downloads and decodes a page's slide. The caller owns the bitmap. */
  async fetchSlide(page: string): Promise<ImageBitmap> {
    const response = await withRetries(() => this.call.api().raw("GET", `${this.path}/pages/${page}/slide`));
    return createImageBitmap(await response.blob());
  }

  /** Tells the user why something was refused. */
  report(error: unknown): void {
    const code = error instanceof Refusal ? error.code : undefined;
    if (code === "2005") this.call.say(t("notPermitted"));
    else if (code === "3031") this.call.say(t("full"));
    else this.call.say(problemOf(error).title);
  }

  close(): void {
    clearInterval(this.timer);
    this.call.room.off(RoomEvent.DataReceived, this.receive).off(RoomEvent.Reconnected, this.reload);
    this.unfollowMeeting();
    this.replica.close();
    this.listeners.clear();
  }

  private readonly reload = (): void => void this.replica.reload();

  private readonly receive = (
    payload: Uint8Array,
    sender?: RemoteParticipant,
    _kind?: unknown,
    topic?: string,
  ): void => {
    if (topic === BOARD_TOPIC && sender === undefined)
      this.follow(JSON.parse(new TextDecoder().decode(payload)) as Announcement);
    if (topic !== DRAFT_TOPIC || sender === undefined) return;
    if (this.isAllowed(sender.identity) || this.accepted.has(sender.identity))
      this.drafts.receive(sender.identity, payload);
  };

  private follow(announcement: Announcement): void {
    const { page } = this.board;
    this.replica.receive(announcement);
    if (page === this.attendedPage && page !== this.board.page) this.attendedPage = undefined;
    if (announcement.board !== undefined) this.accepted.clear();
    if (announcement.drawn === undefined) return;

    const { author = "", id, order } = announcement.drawn;
    this.drafts.end(author, id);
    // A host may also replace the element of somebody else, which keeps its author and its order.
    if (order === announcement.version) this.accepted.add(author);
  }

  /** Whether its own switch, or a rule of the meeting, leaves the board to hosts and those whom they name. */
  get isRestricted(): boolean {
    return this.board.restricted === true || this.call.meeting().onlyHostsDraw === true;
  }

  private isAllowed(identity: string): boolean {
    return !this.isRestricted || (this.board.drawers ?? []).includes(identity);
  }

  private changed(): void {
    for (const listener of this.listeners) listener();
  }

  private check(): void {
    const expect = ({ version = 0 }: BoardState): void => this.replica.expect(version);
    // The next check asks again.
    this.call
      .api()
      .get<BoardState>(this.path)
      .then(expect, () => {});
  }

  /** A page's slide if it is here; otherwise it is fetched. */
  private slideOf(page: string): ImageBitmap | undefined {
    const slide = this.board.pages.find(({ id }) => id === page)?.slide;
    if (!slide) return undefined;

    if (!this.slides.has(slide)) {
      this.slides.set(slide, undefined);
      for (const oldest of [...this.slides.keys()].slice(0, -SLIDES_KEPT_MAX)) this.slides.delete(oldest);
      void this.loadSlide(page, slide);
    }
    return this.slides.get(slide);
  }

  private async loadSlide(page: string, slide: string): Promise<void> {
    try {
      const image = await this.fetchSlide(page);
      // After quick turns, others have taken its place.
      if (this.slides.has(slide)) this.slides.set(slide, image);
      else image.close();
    } catch (error) {
      if (!mayPass(error)) return this.call.say(t("slideMissing"));
      await pause();
      this.slides.delete(slide);
    }
    this.changed();
  }
}

async function withRetries(request: () => Promise<Response>): Promise<Response> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await request();
    } catch (error) {
      if (!mayPass(error) || attempt === ATTEMPTS_MAX) throw error;
      await pause();
    }
  }
}
