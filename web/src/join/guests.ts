// Who uses this browser as the bearer of a link. The server derives an identity from a secret, and people share
// browsers, so a secret belongs to one person in one room. Only links and frames load this module.

import { randomCode } from "../core/random";
import { recall, remember } from "../core/remember";
import { forgetLink } from "./kept_links";

/** Of 5 bits each. */
const SECRET_CHARACTERS = 26;
/** Of each list. */
const ROOMS_MAX = 50;

/** One person in one room. */
export interface Guest {
  room: string;
  /** The `device` of their knocks. */
  secret: string;
  /** The name that they typed, and the one that they have got in the call since. */
  names: string[];
}

/** Those who may come back, and those whom a host has removed or turned away. */
type List = "call.guests" | "call.kept-out";

/** The guest whom this browser knows by `name`, if any. */
export function knownGuest(room: string, name: string): Guest | undefined {
  const guest = find("call.kept-out", room) ?? find("call.guests", room) ?? guestOfOlderPage(room);
  return guest?.names.some((known) => known.toLowerCase() === name.toLowerCase()) ? guest : undefined;
}

/** The guest whom a host may be keeping out. Nobody gets another secret until the server says that this is over. */
export function keptOutGuest(room: string): Guest | undefined {
  return find("call.kept-out", room) ?? (find("call.guests", room) ? undefined : guestOfOlderPage(room));
}

/** Somebody whom the room has never seen. They take the place of the earlier guest. */
export function newGuest(room: string, name: string): Guest {
  const earlier = keptOutGuest(room) ?? find("call.guests", room);
  if (earlier !== undefined) forgetSecret(earlier);
  write("call.kept-out", room);
  forgetTokens();
  return { room, secret: randomCode(SECRET_CHARACTERS), names: [name] };
}

/** Makes `guest` the same person after a reload and in another tab. */
export function keepGuest(guest: Guest): void {
  write("call.guests", guest.room, guest);
}

/** Notes whether a host keeps `guest` out. */
export function setKeptOut(guest: Guest, isKeptOut: boolean): void {
  if (isKeptOut) write("call.kept-out", guest.room, guest);
  else if (find("call.kept-out", guest.room)?.secret === guest.secret) write("call.kept-out", guest.room);
}

/** A name that was changed in the call is no other person's. */
export function renameGuest(guest: Guest, name: string): void {
  guest.names = [...guest.names.slice(0, 1), name];
  if (find("call.guests", guest.room)?.secret === guest.secret) keepGuest(guest);
}

/** Leaves nothing of `guest` to the browser's next user, except that they are kept out. */
export function forgetGuest(guest: Guest): void {
  forgetSecret(guest);
  forgetTokens();
  forgetLink(guest.room);
  remember("name", "");
}

/** Forgets the guests of all rooms, as a logout must. */
export function forgetGuests(): void {
  for (const guest of read("call.guests")) forgetGuest(guest);
}

function forgetSecret({ room, secret }: Guest): void {
  if (find("call.guests", room)?.secret === secret) write("call.guests", room);
  if (recall("call.device") !== secret) return;
  remember("call.device", "");
  remember("call.device-name", "");
}

/** Pages up to 0.3.0 kept one secret for all rooms, and no note of a removal. */
function guestOfOlderPage(room: string): Guest | undefined {
  const secret = recall("call.device");
  return secret ? { room, secret, names: [recall("call.device-name") ?? ""] } : undefined;
}

function find(list: List, room: string): Guest | undefined {
  return read(list).find((guest) => guest.room === room);
}

function read(list: List): Guest[] {
  try {
    return [...(JSON.parse(recall(list) ?? "[]") as Guest[])];
  } catch {
    return [];
  }
}

function write(list: List, room: string, guest?: Guest): void {
  const others = read(list).filter((other) => other.room !== room);
  remember(list, JSON.stringify((guest === undefined ? others : [...others, guest]).slice(-ROOMS_MAX)));
}

/** Forgets the room tokens that this tab has kept, also those of breakout rooms. */
function forgetTokens(): void {
  try {
    for (const key of Object.keys(sessionStorage)) if (key.startsWith("stoa.token.")) sessionStorage.removeItem(key);
  } catch {
    // Without storage, none were kept.
  }
}
