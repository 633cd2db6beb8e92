// A stream's details: title, times and viewers.

import { useEffect, useRef, useState } from "preact/hooks";
import { PREFIX } from "../core/base";
import type { Schemas } from "../schemas";
import { type Place, signed } from "./place";

const READ_EVERY_MS = 10_000;
/** Viewers behind one address share a rate limit, so a page that meets it reads less often from then on. */
const READ_EVERY_MS_MAX = 160_000;
/** Without a first answer there is no title and no chat, so that is asked for sooner. */
const FIRST_AGAIN_MS = 2_000;

/** What the server tells a viewer. Times are milliseconds since 1970; 0: there is none. */
export interface StreamDetails {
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
  /** The page where a viewer buys a gift; empty: there is none. */
  giftUrl: string;
  /** The id of its poster; empty: there is none. */
  poster: string;
}

/** The API leaves out what is empty, and writes times as strings. */
type WireDetails = Schemas["StreamCard"];

const EMPTY = {
  title: "",
  description: "",
  chat: false,
  room: "",
  call: false,
  live: false,
  viewers: 0,
  reminderToken: "",
  giftUrl: "",
  poster: "",
};

/** The details after an answer. A call's name outlasts its stream; its chat ends with it. */
export function readDetails(wire: WireDetails, before?: StreamDetails): StreamDetails {
  const details = {
    ...EMPTY,
    ...wire,
    startsAt: Number(wire.startsAt ?? 0),
    startedAt: Number(wire.startedAt ?? 0),
    endedAt: Number(wire.endedAt ?? 0),
  };
  return before?.call === true && !details.call && !details.live
    ? { ...details, call: true, chat: false, room: before.room }
    : details;
}

/** The path of a stream's details, without a signature. */
export function detailsPath(place: Place): string {
  return `/v1/streams/${encodeURIComponent(place.stream)}/details`;
}

/** The stream's title, or else its name or its call's. Undefined where an account owns it: that name is random. */
export function titleOf(stream: string, details?: Pick<StreamDetails, "title" | "call" | "room">): string | undefined {
  if (details?.title) return details.title;
  const name = details?.call && !details.room.startsWith("stoa.stream.") ? details.room : stream;
  return /stoa-(room|stream)-/.test(name) ? undefined : name;
}

/** The newest details. They are read again while the page is in sight, and at once when `occasion` changes. */
export function useDetails(place: Place, occasion: string): StreamDetails | undefined {
  const [details, setDetails] = useState<StreamDetails>();
  const pace = useRef({ everyMs: READ_EVERY_MS, isAnswered: false }).current;

  useEffect(() => {
    const over = new AbortController();
    let timer: ReturnType<typeof setTimeout> | undefined;

    const read = async (): Promise<void> => {
      const answer = await fetch(signed(PREFIX + detailsPath(place), place.signature), { signal: over.signal });
      if (answer.status === 429) pace.everyMs = Math.min(READ_EVERY_MS_MAX, 2 * pace.everyMs);
      // The player says why a link is refused. One that expires while it plays keeps its last details.
      pace.isAnswered ||= answer.status < 500 && answer.status !== 429;
      if (!answer.ok) return;

      const wire = (await answer.json()) as WireDetails;
      setDetails((before) => readDetails(wire, before));
    };
    const poll = async (isFirst: boolean): Promise<void> => {
      if (isFirst || !document.hidden || !pace.isAnswered) await read().catch(() => {});
      const pauseMs = pace.isAnswered ? pace.everyMs : FIRST_AGAIN_MS * (1 + Math.random());
      if (!over.signal.aborted) timer = setTimeout(() => void poll(false), pauseMs);
    };

    void poll(true);
    return () => {
      clearTimeout(timer);
      over.abort();
    };
  }, [occasion]);

  return details;
}
