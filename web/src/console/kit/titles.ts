// What people call the rooms, streams and people that the API names by ids.

import { useRef } from "preact/hooks";
import type { Api } from "../../core/api";
import { homeRoom } from "../../core/token";
import type { Schemas } from "../../schemas";
import { t } from "../../words/console";
import { usePolled } from "./tab";

export type Kind = "room" | "stream" | "group" | "asset" | "person" | "groupsOf";

/** Gives the title of an id, or the id if it has none. */
export type Titles = (id: string) => string;

const EVERY_MS = 15_000;
/** Their address stays short enough for proxies. */
const IDS_PER_REQUEST = 40;

/** The titles of those of `ids` that have one. */
export async function readTitles(api: Api, kind: Kind, ids: string[]): Promise<Map<string, string>> {
  const found = new Map<string, string>();
  for (let start = 0; start < ids.length; start += IDS_PER_REQUEST) {
    const query = new URLSearchParams(ids.slice(start, start + IDS_PER_REQUEST).map((id) => [kind, id]));
    const { titles } = await api.get<Schemas["TitleList"]>(`/v1/titles?${query}`);
    for (const { id, title } of titles) found.set(id, title);
  }
  return found;
}

/** Looks up the titles of `ids`, and keeps them up to date. */
export function useTitles(api: Api, kind: Kind, ids: (string | undefined)[]): Titles {
  const wanted = [...new Set(ids)].filter((id): id is string => Boolean(id)).sort();
  const known = useRef(new Map<string, string>()).current;

  const load = async (): Promise<void> => {
    for (const [id, title] of await readTitles(api, kind, wanted)) known.set(id, title);
  };
  // A token may lack the right. The ids then stand for themselves.
  usePolled(load, wanted, () => {}, EVERY_MS);

  return (id) => known.get(id) ?? id;
}

/** As `useTitles`, and a breakout room is called after its main room. */
export function useRoomTitles(api: Api, rooms: (string | undefined)[]): Titles {
  const mainRooms = rooms.map((room) => room && homeRoom(room));
  const titleOf = useTitles(api, "room", mainRooms);

  return (room) => (homeRoom(room) === room ? titleOf(room) : t("breakoutOf", { room: titleOf(homeRoom(room)) }));
}
