// Strokes in progress. They go from page to page as lossy data, and are never stored.

import { type BoardElement, isStroke, KINDS, PAGE_WIDTH, POINTS_MAX } from "./model";

export const DRAFT_TOPIC = "stoa.board.draft";

/** The least time between two messages. */
const SEND_MS = 60;
/** Most numbers in a message, which must fit one packet. */
const NUMBERS_MAX = 200;
/** A draft that is not continued disappears after this time. */
const SHOWN_MS = 3_000;
const SIZE_MAX = 200;

/** Sends one's own draft: of a stroke, only the points that are new. */
export class DraftSender {
  private sent = { id: "", numbers: 0, at: 0 };

  constructor(private readonly publish: (payload: Uint8Array<ArrayBuffer>) => void) {}

  send({ page, id, shape }: BoardElement): void {
    const now = performance.now();
    if (now - this.sent.at < SEND_MS) return;

    const from = isStroke(shape.kind) && id === this.sent.id ? this.sent.numbers : 0;
    const points = shape.points.slice(from).slice(-NUMBERS_MAX);
    this.sent = { id, numbers: shape.points.length, at: now };
    this.publish(new TextEncoder().encode(JSON.stringify({ page, id, shape: { ...shape, points } })));
  }
}

/** The drafts of others, one for each participant. */
export class Drafts {
  private readonly byAuthor = new Map<string, { draft: BoardElement; timer: ReturnType<typeof setTimeout> }>();

  constructor(private readonly changed: () => void) {}

  of(page: string): BoardElement[] {
    return [...this.byAuthor.values()].map(({ draft }) => draft).filter((draft) => draft.page === page);
  }

  receive(author: string, payload: Uint8Array): void {
    const draft = readDraft(payload);
    if (draft === undefined) return;

    const earlier = this.byAuthor.get(author);
    clearTimeout(earlier?.timer);
    if (earlier?.draft.id === draft.id && isStroke(draft.shape.kind)) {
      draft.shape.points = [...earlier.draft.shape.points, ...draft.shape.points].slice(-2 * POINTS_MAX);
    }
    this.byAuthor.set(author, { draft, timer: setTimeout(() => this.end(author, draft.id), SHOWN_MS) });
    this.changed();
  }

  /** Removes an author's draft, if it still has this id. */
  end(author: string, id: string): void {
    if (this.byAuthor.get(author)?.draft.id !== id) return;
    this.byAuthor.delete(author);
    this.changed();
  }
}

/** No server has checked a draft. Texts have none. */
export function readDraft(payload: Uint8Array): BoardElement | undefined {
  try {
    const { page, id, shape } = JSON.parse(new TextDecoder().decode(payload)) as BoardElement;
    const { kind, color, size, points } = shape;
    const isNamed = typeof page === "string" && typeof id === "string";
    const isStyled =
      KINDS.includes(kind) &&
      kind !== "text" &&
      /^#[0-9a-f]{6}$/i.test(color) &&
      Number.isInteger(size) &&
      size > 0 &&
      size <= SIZE_MAX;
    const hasPairs = isStroke(kind) ? points.length % 2 === 0 && points.length <= NUMBERS_MAX : points.length === 4;
    const isOnPage = points.every((value) => Number.isInteger(value) && Math.abs(value) <= PAGE_WIDTH);
    return isNamed && isStyled && hasPairs && isOnPage
      ? { page, id, shape: { kind, color: String(color), size, points } }
      : undefined;
  } catch {
    return undefined;
  }
}
