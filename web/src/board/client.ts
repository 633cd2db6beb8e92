// A call's connection to its board: the replica, the drafts, the view, the slides, and who may do what.

import { type RemoteParticipant, RoomEvent } from "livekit-client";
import type { CallContext } from "../call/features";
import { roleOf } from "../call/host_role";
import { problemText, Refusal } from "../core/api";
import type { Schemas } from "../schemas";
import { t } from "../words/board";
import { DRAFT_TOPIC, DraftSender, Drafts } from "./drafts";
import { UndoHistory, update } from "./edits";
import {
  type Announcement,
  type Board,
  type BoardElement,
  type BoardState,
  elementsOf,
  isInherited,
  keyOf,
  type Page,
} from "./model";
import { BOARD_TOPIC, boardPath } from "./names";
import { type Edit, mayPass, pause, Replica } from "./replica";
import { positionOf, sectionsOf } from "./sections";
import { SharedView, VIEW_TOPIC } from "./shared_view";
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
  readonly sharedView: SharedView;
  /** The page that this guest looks at, while it is not the board's. */
  private ownPage: string | undefined;
  /** The page or document that this host has turned to, until it is in sight. */
  private ownTurn: string | undefined;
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
    this.draftSender = new DraftSender((payload) => this.sendLossy(DRAFT_TOPIC, payload));
    this.sharedView = new SharedView({
      send: (payload) => this.sendLossy(VIEW_TOPIC, payload),
      // Those in the room have the view already, and the next scroll stores it again.
      store: (view) => this.put("/view", view).catch(() => {}),
      changed: () => this.changed(),
    });
    room.on(RoomEvent.DataReceived, this.receive).on(RoomEvent.Reconnected, this.reload);

    let wasHost = call.isHost();
    this.unfollowMeeting = call.onMeetingChange(() => {
      // Hosts get more of the board than guests.
      if (call.isHost() !== wasHost) this.reload();
      wasHost = call.isHost();
      this.accepted.clear();
      this.changed();
    });
  }

  get board(): Board {
    return this.replica.content.board;
  }

  /** The page that this user has in sight. */
  get page(): string {
    return this.ownPage ?? this.board.page;
  }

  /** The pages that this user gets, in the order of their documents. */
  get readablePages(): Page[] {
    return sectionsOf(this.board).flatMap(({ pages }) => pages.filter(({ id }) => this.mayRead(id)));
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

  mayRead(page: string): boolean {
    return this.call.isHost() || !this.board.withheld?.includes(page);
  }

  /** Whether this user may erase and move an element. */
  mayChange(element: BoardElement): boolean {
    return !isInherited(element) && (this.call.isHost() || element.author === this.identity);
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
    this.ownTurn = page;
    this.edit(update({ page }));
  }

  /** Opens the board at a page. As after a turn, this host's view of it becomes everybody's. */
  openAt(page: string): void {
    this.ownTurn = page;
    this.edit(update({ open: true, page }));
  }

  /** Turns to a page, for this guest only. */
  lookAt(page: string): void {
    this.ownPage = page;
    this.changed();
  }

  /** Whether this host has brought about the turn to a page. It says so once. */
  takeOwnTurn(page: string): boolean {
    const document = positionOf(this.board, page)?.section.document;
    const isOwn = this.ownTurn !== undefined && [page, document?.id].includes(this.ownTurn);
    if (isOwn) this.ownTurn = undefined;
    return isOwn;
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

  /** Whether a page has a slide that is not here yet. */
  lacksSlide(page: string): boolean {
    const slide = this.board.pages.find(({ id }) => id === page)?.slide;
    return Boolean(slide) && this.slideOf(page) === undefined;
  }

  /** The board without its elements, as the server has it for this user. */
  readBoard(): Promise<BoardState> {
    return this.call.api().get<BoardState>(this.path);
  }

  /** Makes a document of the slides that were uploaded for it. */
  finishDocument(id: string, spec: Schemas["BoardDocumentSpec"]): Promise<void> {
    const isInSight = positionOf(this.board, this.page)?.section.document?.id === id;
    if (spec.show || isInSight) this.ownTurn = id;
    return withRetries(() => this.put(`/documents/${id}`, spec));
  }

  /** `path` is below the board's. */
  async uploadSlide(path: string, image: Blob): Promise<void> {
    const headers = { "content-type": image.type };
    await withRetries(() => this.call.api().raw("PUT", this.path + path, headers, image));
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
    else this.call.say(problemText(error));
  }

  close(): void {
    clearInterval(this.timer);
    this.call.room.off(RoomEvent.DataReceived, this.receive).off(RoomEvent.Reconnected, this.reload);
    this.unfollowMeeting();
    this.sharedView.close();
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
    if (sender === undefined) return;
    if (topic === VIEW_TOPIC && roleOf(this.call.meeting(), sender.identity)) this.sharedView.receive(payload);
    if (topic !== DRAFT_TOPIC) return;
    if (this.isAllowed(sender.identity) || this.accepted.has(sender.identity))
      this.drafts.receive(sender.identity, payload);
  };

  private follow(announcement: Announcement): void {
    this.replica.receive(announcement);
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

  /** What is lost does not matter. */
  private sendLossy(topic: string, payload: Uint8Array<ArrayBuffer>): void {
    this.call.room.localParticipant.publishData(payload, { topic, reliable: false }).catch(() => {});
  }

  private async put(path: string, body: object): Promise<void> {
    const { version = 0 } = await this.call.api().ask<Schemas["BoardVersion"]>("PUT", this.path + path, body);
    this.replica.expect(version);
  }

  private changed(): void {
    const { board, ownPage } = this;
    const mayStay = (page: string): boolean =>
      page !== board.page && board.open === true && this.readablePages.some(({ id }) => id === page);
    if (ownPage !== undefined && (this.call.isHost() || !mayStay(ownPage))) this.ownPage = undefined;

    this.sharedView.follow(board);
    for (const listener of this.listeners) listener();
  }

  private check(): void {
    const expect = ({ version = 0 }: BoardState): void => this.replica.expect(version);
    // The next check asks again.
    this.readBoard().then(expect, () => {});
  }

  /** A page's slide if it is here; otherwise it is fetched. */
  private slideOf(page: string): ImageBitmap | undefined {
    const slide = this.board.pages.find(({ id }) => id === page)?.slide;
    if (!slide || !this.mayRead(page)) return undefined;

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
      // A host may have taken the page back meanwhile, and may show it again.
      const isWithheld = error instanceof Refusal && error.code === "2005";
      if (!mayPass(error) && !isWithheld) return this.call.say(t("slideMissing"));
      await pause();
      this.slides.delete(slide);
    }
    this.changed();
  }
}

async function withRetries<T>(request: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await request();
    } catch (error) {
      if (!mayPass(error) || attempt === ATTEMPTS_MAX) throw error;
      await pause();
    }
  }
}
