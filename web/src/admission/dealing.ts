// Which breakout room each guest is put into.

import type { BreakoutRoom, Visitor } from "./state";

/** Gives each guest in turn the room with the fewest people, so that a deal that broke off can be continued. */
export function deal(guests: Visitor[], rooms: BreakoutRoom[]): [identity: string, room: string][] {
  const groups = rooms.map(({ room, participants = [] }) => ({ room, size: participants.length }));
  return guests.map(({ identity }) => {
    const smallest = groups.reduce((least, group) => (group.size < least.size ? group : least));
    smallest.size += 1;
    return [identity, smallest.room];
  });
}
