// Which breakouts and recordings belong to a call. The API links neither, so they are told by name and time. Pure.

import { homeRoom } from "../../core/token";
import { MINUTE_MS } from "../kit/range";
import type { AssetFile } from "../media/model";
import type { Call } from "./model";

/** How much of a room's name the server puts into the name of its recording. */
const TITLE_CHARACTERS_MAX = 200;
/** The library refuses a search for very many words. */
const SEARCH_WORDS_MAX = 8;

/** A call with the calls of its breakout rooms, the earliest first. */
export interface Meeting extends Call {
  breakouts: Call[];
}

/** What is read of an asset. */
interface Recording {
  name: string;
}

export function isBreakout({ room }: Call): boolean {
  return homeRoom(room) !== room;
}

/**
 * The call of the main room among `calls`, which are the newest first. Its end says nothing: that is the last
 * departure, and everybody may have left for the breakout rooms.
 */
export function meetingOf(breakout: Call, calls: Call[]): Call | undefined {
  if (!isBreakout(breakout)) return undefined;

  const mainRoom = homeRoom(breakout.room);
  return calls.find(({ room, startedAt }) => room === mainRoom && Number(startedAt) <= Number(breakout.startedAt));
}

/** `calls` with each breakout under its meeting. One whose meeting is not among them stays a row of its own. */
export function meetingsOf(calls: Call[]): Meeting[] {
  const parents = new Map(calls.map((call) => [call, meetingOf(call, calls)]));

  return calls
    .filter((call) => parents.get(call) === undefined)
    .map((call) => ({ ...call, breakouts: calls.filter((other) => parents.get(other) === call).reverse() }));
}

/** The query of `GET /v1/assets` that finds a call's recordings first. One may be stored after the call has ended. */
export function recordingSearch({ room, title, startedAt }: Call): Record<string, string> {
  return {
    source: "call",
    query: titleOf(title ?? room)
      .split(/\s+/)
      .slice(0, SEARCH_WORDS_MAX)
      .join(" "),
    from: new Date(Number(startedAt)).toISOString(),
    sort: "createdAt",
    limit: "200",
  };
}

/** Those of `assets` that the server has named after the call's room and a minute of the call, with that minute. */
export function recordingsOf<Asset extends Recording>(call: Call, assets: Asset[]): (Asset & { beganAt: number })[] {
  return assets.flatMap((asset) => {
    const [, title, day, minute] = /^(.*) (\d{4}-\d\d-\d\d) (\d\d:\d\d) UTC$/s.exec(asset.name) ?? [];
    const beganAt = Date.parse(`${day}T${minute}Z`);
    const isDuring = beganAt + MINUTE_MS > Number(call.startedAt) && beganAt <= Number(call.endedAt ?? Infinity);
    return title === titleOf(call.title ?? call.room) && isDuring ? [{ ...asset, beganAt }] : [];
  });
}

/** Whether a recording began in the minute in which the call ended. It may then be of the room's next call. */
export function isInLastMinute({ endedAt }: Call, beganAt: number): boolean {
  return beganAt + MINUTE_MS > Number(endedAt ?? Infinity);
}

/** Whether a recording began after the call's end, by the Unix seconds in the names of its pieces. */
export function beganAfter({ endedAt }: Call, files: Pick<AssetFile, "role" | "name">[]): boolean {
  const pieces = files.filter(({ role }) => role === "original");
  const startsMs = pieces.map(({ name }) => Number(/_(\d+)\.mp4$/.exec(name)?.[1]) * 1_000);
  return pieces.length > 0 && startsMs.every((startMs) => startMs > Number(endedAt ?? Infinity));
}

function titleOf(room: string): string {
  return [...room].slice(0, TITLE_CHARACTERS_MAX).join("");
}
