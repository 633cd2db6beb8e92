// Gifts and red envelopes of live chats, as specified in docs/chat/live-chat.md. Only a back end can cause them.

import type { Gift, GiftRank, GiftRanking, LiveGifts as News, RedEnvelope, RedEnvelopeShare } from "../schema/gifts.js";
import type { Context } from "./context.js";

const GIFTS_MAX = 50;
/** Twice as many as can be open, so that those which have just ended still show. */
const ENVELOPES_MAX = 40;
const OPEN = "RED_ENVELOPE_STATE_OPEN";

/** What a live chat shows of gifts. */
export interface GiftBoard {
  /** The latest since joining, the oldest first. A run of taps is one entry, whose `count` rises. */
  gifts: Gift[];
  /** The sums, and the first ten senders. */
  ranking: GiftRanking;
  /** What this user had given at the last `load`. */
  own: GiftRank | undefined;
  /** By id: the open ones, and those that have ended lately. */
  envelopes: Map<string, RedEnvelope>;
}

/** The gifts of the live chats that the user has joined. The event `live` names the room that has changed. */
export class LiveGifts {
  private readonly boards = new Map<string, GiftBoard>();
  private readonly loaded = new Set<string>();

  constructor(private readonly context: Pick<Context, "request" | "events">) {}

  /** What is known of a live chat. Without `load`, that is what has happened since joining. */
  of(room: string): GiftBoard {
    return this.boards.get(room) ?? { gifts: [], ranking: {}, own: undefined, envelopes: new Map() };
  }

  /** Fetches the ranking and the open envelopes of a joined chat, now and after each reconnect. */
  async load(room: string): Promise<GiftBoard> {
    const board = this.keep(room);
    const before = new Set<unknown>([board.ranking, ...board.envelopes.values()]);
    this.loaded.add(room);
    const { ranking = {}, own, envelopes = [] } = await this.context.request("liveGiftsGet", { room });

    // What was pushed meanwhile may be newer than the response.
    if (before.has(board.ranking)) board.ranking = ranking;
    const pushed = [...board.envelopes.values()].filter((envelope) => !before.has(envelope));
    board.envelopes = new Map([...envelopes, ...pushed].map((envelope) => [envelope.id ?? "", envelope]));
    board.own = own;
    this.context.events.emit("live", room);
    return board;
  }

  /** Claims a share, or throws `EnvelopeEmpty` or `EnvelopeExpired`. A repetition gets the same share. */
  claim(room: string, envelope: string): Promise<RedEnvelopeShare> {
    return this.context.request("liveEnvelopeClaim", { room, envelope });
  }

  /** The chat was joined, perhaps after pushes were missed. */
  async joined(room: string): Promise<void> {
    if (this.loaded.has(room)) await this.load(room);
  }

  saw(room: string, { gifts = [], ranking, envelopes = [] }: News): void {
    const board = this.keep(room);
    const earlier = board.gifts.filter(({ id }) => !gifts.some((gift) => gift.id === id));
    board.gifts = [...earlier, ...gifts].slice(-GIFTS_MAX);
    board.ranking = ranking ?? board.ranking;

    for (const envelope of envelopes) board.envelopes.set(envelope.id ?? "", envelope);
    for (const [id, { state }] of board.envelopes) {
      if (board.envelopes.size > ENVELOPES_MAX && state !== OPEN) board.envelopes.delete(id);
    }
  }

  forget(room: string): void {
    this.boards.delete(room);
    this.loaded.delete(room);
  }

  private keep(room: string): GiftBoard {
    const board = this.of(room);
    this.boards.set(room, board);
    return board;
  }
}
