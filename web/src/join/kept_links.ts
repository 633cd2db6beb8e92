// The guests' links by which this browser came into calls, so that a call's address leads back in from a new tab.
// Hosts' links and room tokens are never kept here: the next user of a shared computer would get their rights.

import { recall, remember } from "../core/remember";
import { tokenClaims, tokenRoom } from "../core/token";

const LINKS_MAX = 20;

/** The token of the link that is kept for `room`. */
export function keptLink(room: string): string | undefined {
  return readLinks().find((link) => tokenRoom(link) === room);
}

/** Keeps the token of a guests' link, in place of its room's earlier one. */
export function keepLink(link: string): void {
  if (isValidGuestLink(link)) writeLinks([...linksExcept(tokenRoom(link)), link]);
}

/** Forgets the link of `room`. */
export function forgetLink(room: string | undefined): void {
  writeLinks(linksExcept(room));
}

function linksExcept(room: string | undefined): string[] {
  return readLinks().filter((link) => tokenRoom(link) !== room);
}

function readLinks(): string[] {
  return (recall("call.links") ?? "").split(" ").filter(isValidGuestLink);
}

function writeLinks(links: string[]): void {
  remember("call.links", links.slice(-LINKS_MAX).join(" "));
}

function isValidGuestLink(token: string): boolean {
  const { inviteLink, exp } = tokenClaims(token);
  return inviteLink === "guest" && Number(exp) * 1_000 > Date.now();
}
