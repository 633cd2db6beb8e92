// A stream's card: its title, its times and its viewers.

import { useEffect, useState } from "preact/hooks";
import { PREFIX } from "../core/base";
import { type Place, signed } from "./place";

const READ_EVERY_MS = 10_000;

/** What the server tells a viewer. Times are milliseconds since 1970; 0: there is none. */
export interface Card {
  title: string;
  description: string;
  startsAt: number;
  chat: boolean;
  /** The name of the live chat, and the room of the hosts' tokens. */
  room: string;
  /** The stream shows a call. */
  call: boolean;
  live: boolean;
  startedAt: number;
  endedAt: number;
  viewers: number;
  /** Empty: no reminder can be asked for. */
  reminderToken: string;
}

type Times = "startsAt" | "startedAt" | "endedAt";
/** The API leaves out what is empty, and writes times as strings. */
type WireCard = Partial<Omit<Card, Times> & Record<Times, string>>;

const EMPTY = { title: "", description: "", chat: false, room: "", call: false, live: false, viewers: 0, reminderToken: "" };

/** The card after an answer. A call's name and chat outlast its stream. */
export function readCard(wire: WireCard, before?: Card): Card {
  const times = { startsAt: Number(wire.startsAt ?? 0), startedAt: Number(wire.startedAt ?? 0), endedAt: Number(wire.endedAt ?? 0) };
  const card = { ...EMPTY, ...wire, ...times };
  return before?.call === true && !card.call && !card.live ? { ...card, call: true, chat: before.chat, room: before.room } : card;
}

/** The path of a stream's card, without a signature. */
export function cardPath(place: Place): string {
  return `/v1/streams/${encodeURIComponent(place.stream)}/card`;
}

/** The newest card. It is read again while the page is in sight, and at once when `occasion` changes. */
export function useCard(place: Place, occasion: string): Card | undefined {
  const [card, setCard] = useState<Card>();

  useEffect(() => {
    const over = new AbortController();
    const read = async (): Promise<void> => {
      const answer = await fetch(signed(PREFIX + cardPath(place), place.signature), { signal: over.signal });
      // The player says why a link is refused. One that expires while it plays keeps its last card.
      if (!answer.ok) return;
      const wire = (await answer.json()) as WireCard;
      setCard((before) => readCard(wire, before));
    };
    const readInSight = (): void => {
      if (!document.hidden) read().catch(() => {});
    };

    read().catch(() => {});
    const timer = setInterval(readInSight, READ_EVERY_MS);
    document.addEventListener("visibilitychange", readInSight, { signal: over.signal });
    return () => {
      clearInterval(timer);
      over.abort();
    };
  }, [occasion]);

  return card;
}
