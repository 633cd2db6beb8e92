// Who uses this tab as the bearer of a link. The server derives an identity from a secret, and people share browsers,
// so a secret belongs to one person in one room, and ends with their tab. Only links and frames load this module.

import { randomCode } from "../core/random";
import { remember } from "../core/remember";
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

interface List {
  /** Asking for it throws where storage is forbidden. */
  storage: "sessionStorage" | "localStorage";
  key: string;
}

/** Those who may come back. */
const KNOWN: List = { storage: "sessionStorage", key: "stoa.guests" };
/** Those whom a host has removed or turned away, which a new tab must not undo. */
const KEPT_OUT: List = { storage: "localStorage", key: "stoa.call.kept-out" };

/** The guest whom this tab knows by `name`, if any. */
export function knownGuest(room: string, name: string): Guest | undefined {
  const guest = find(KNOWN, room);
  return guest?.names.some((known) => known.toLowerCase() === name.toLowerCase()) ? guest : undefined;
}

/** The guest whom a host may be keeping out. Nobody gets another secret until the server says that this is over. */
export function keptOutGuest(room: string): Guest | undefined {
  return find(KEPT_OUT, room);
}

/** Somebody whom the room has never seen. They take the place of the earlier guest. */
export function newGuest(room: string, name: string): Guest {
  write(KNOWN, room);
  write(KEPT_OUT, room);
  // Pages up to 0.4.0 kept their guests here.
  remember("call.guests", "");
  forgetTokens();
  return { room, secret: randomCode(SECRET_CHARACTERS), names: [name] };
}

/** Makes `guest` the same person after a reload. */
export function keepGuest(guest: Guest): void {
  write(KNOWN, guest.room, guest);
}

/** Notes whether a host keeps `guest` out. */
export function setKeptOut(guest: Guest, isKeptOut: boolean): void {
  if (isKeptOut) write(KEPT_OUT, guest.room, guest);
  else if (find(KEPT_OUT, guest.room)?.secret === guest.secret) write(KEPT_OUT, guest.room);
}

/** A name that was changed in the call is no other person's. */
export function renameGuest(guest: Guest, name: string): void {
  guest.names = [...guest.names.slice(0, 1), name];
  if (find(KNOWN, guest.room)?.secret === guest.secret) keepGuest(guest);
}

/** Leaves nothing of `guest` to the browser's next user, except that they are kept out. */
export function forgetGuest(guest: Guest): void {
  if (find(KNOWN, guest.room)?.secret === guest.secret) write(KNOWN, guest.room);
  forgetTokens();
  forgetLink(guest.room);
  remember("name", "");
}

/** Forgets the guests of all rooms, as a logout must. */
export function forgetGuests(): void {
  for (const guest of read(KNOWN)) forgetGuest(guest);
  // Other tabs may have left theirs.
  remember("call.links", "");
}

function find(list: List, room: string): Guest | undefined {
  return read(list).find((guest) => guest.room === room);
}

function read(list: List): Guest[] {
  try {
    return [...(JSON.parse(globalThis[list.storage].getItem(list.key) ?? "[]") as Guest[])];
  } catch {
    return [];
  }
}

function write(list: List, room: string, guest?: Guest): void {
  const others = read(list).filter((other) => other.room !== room);
  const guests = guest === undefined ? others : [...others, guest];
  try {
    globalThis[list.storage].setItem(list.key, JSON.stringify(guests.slice(-ROOMS_MAX)));
  } catch {
    // Without storage, a reload makes a new guest.
  }
}

/** Forgets the room tokens that this tab has kept, also those of breakout rooms. */
function forgetTokens(): void {
  try {
    for (const key of Object.keys(sessionStorage)) if (key.startsWith("stoa.token.")) sessionStorage.removeItem(key);
  } catch {
    // Without storage, none were kept.
  }
}
