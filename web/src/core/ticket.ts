// Room credentials. Separate from `token.ts`, whose error messages need the SDK, so that the watch page loads without
// it.

import { ownBase } from "./base";

/** What opens a room. */
export interface Ticket {
  /** Where signalling connects to. */
  url: string;
  /** The access token. */
  token: string;
  /** The link that gave it, if that would let others in as guests. */
  guestLink?: string;
}

/** The ticket for a token that was pasted, or came with an invitation. */
export function pastedTicket(token: string): Ticket {
  return { url: ownUrl(), token: token.trim() };
}

/** This page's own server, as a WebSocket address. */
export function ownUrl(): string {
  return ownBase().replace(/^http/, "ws");
}
