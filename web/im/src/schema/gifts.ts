// @generated from gifts.proto by `npm run generate`. Do not edit.

import type { Long } from "../wire.js";

/** A gift that the back end has charged for, or a run of equal ones. */
export interface Gift {
  /** Chosen by the back end, 1 to 64 bytes. The same id counts once, with its highest `count`. */
  id?: string;
  /** An account, or with `guest` an identity in a call or of a viewer. */
  sender?: string;
  guest?: boolean;
  /** A guest's name, at most 128 bytes. Accounts have profiles. */
  name?: string;
  /** What the application calls it, 1 to 64 bytes. */
  kind?: string;
  /** The value of one, at most 1,000,000,000. */
  price?: Long;
  /** How many have been given under this id so far, 1 to 1,000,000. Absent: 1. */
  count?: number;
  /** The sender's words, at most 256 bytes. */
  text?: string;
}
/** What one sender has given in a live chat. */
export interface GiftRank {
  sender?: string;
  guest?: boolean;
  name?: string;
  value?: Long;
  count?: Long;
}
/** The gifts of a live chat, added up. */
export interface GiftRanking {
  /** The sums over all senders. */
  value?: Long;
  count?: Long;
  /** The highest value first. */
  ranks?: GiftRank[];
  /** For back ends: pass it as `after` for the following page. Empty: this was all. */
  next?: string;
}
export type RedEnvelopeState = "RED_ENVELOPE_STATE_UNSPECIFIED" | "RED_ENVELOPE_STATE_OPEN" | "RED_ENVELOPE_STATE_EMPTY" | "RED_ENVELOPE_STATE_EXPIRED";
/** A red envelope as it stands. */
export interface RedEnvelope {
  id?: string;
  sender?: string;
  guest?: boolean;
  name?: string;
  text?: string;
  amount?: Long;
  shares?: number;
  equal?: boolean;
  forGuests?: boolean;
  createdAt?: Long;
  expiresAt?: Long;
  state?: RedEnvelopeState;
  /** How many shares are claimed. */
  claimed?: number;
  /** The amount less those shares. */
  rest?: Long;
}
/** What one person got. */
export interface RedEnvelopeShare {
  /** Counts the envelope's shares from 1. */
  number?: number;
  who?: string;
  guest?: boolean;
  amount?: Long;
  at?: Long;
}
/** Asks for the ranking and the open envelopes of a live chat that the client has joined. */
export interface LiveGiftsGet {
  room?: string;
}
/** Claims a share. A repetition gets the same one. */
export interface LiveEnvelopeClaim {
  room?: string;
  envelope?: string;
}
/** Gifts and envelopes as the audience sees them. Only back ends can cause what is in it. */
export interface LiveGifts {
  /** In a push: the 10 most valuable gifts since the last one. */
  gifts?: Gift[];
  /** The first 10 senders. In a push only if there is news of gifts. */
  ranking?: GiftRanking;
  /** In a push: those that have opened or ended. In a response: all that are open. */
  envelopes?: RedEnvelope[];
  /** In a response: what this user has given. */
  own?: GiftRank;
}
