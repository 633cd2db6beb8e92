// What the screen says while no video plays, and how times are written. Pure.

import type { Problem } from "../core/problem";
import { locale } from "../core/words";
import { t } from "../words/watch";
import type { StreamDetails } from "./details";
import type { State } from "./player";

const MINUTE_MS = 60_000;
/** An announced start that is longer ago is no longer expected. */
const LATE_MS_MAX = 3 * 60 * MINUTE_MS;

/** The notice for a state; undefined while the video plays. */
export function noticeOf(state: State, details: StreamDetails | undefined, now: number): Problem | undefined {
  switch (state.kind) {
    case "playing":
      return undefined;
    case "connecting":
      return { title: t("connecting"), advice: "" };
    case "broken":
      return { title: t("reconnecting"), advice: t("resumes") };
    case "refused":
      return state.problem;
    case "waiting":
    case "ended":
      return offAir(state.kind === "ended", details, now);
  }
}

/** A duration in hours and minutes, such as `1 hr 5 min`. */
export function durationText(ms: number): string {
  const minutes = Math.max(1, Math.round(ms / MINUTE_MS));
  const parts = [
    ["hour", Math.floor(minutes / 60)],
    ["minute", minutes % 60],
  ] as const;
  const texts = parts
    .filter(([, count]) => count > 0)
    .map(([unit, count]) => count.toLocaleString(locale(), { style: "unit", unit }));
  return new Intl.ListFormat(locale(), { type: "unit", style: "narrow" }).format(texts);
}

function offAir(wasSeen: boolean, details: StreamDetails | undefined, now: number): Problem {
  const { startsAt = 0, startedAt = 0, endedAt = 0 } = details ?? {};
  const begins =
    startsAt > now ? t("begins", { date: dateText(startsAt), relative: relativeText(startsAt - now) }) : undefined;

  if (wasSeen || (endedAt > 0 && begins === undefined)) {
    const lasted = endedAt > 0 ? t("lasted", { duration: durationText(endedAt - startedAt) }) : t("mayGoOn");
    return { title: t("ended"), advice: begins ?? lasted };
  }

  const isLate = now - startsAt < LATE_MS_MAX;
  return {
    title: t("notLive"),
    advice: begins ?? (isLate ? t("late", { date: dateText(startsAt) }) : t("startsItself")),
  };
}

function dateText(at: number): string {
  return new Date(at).toLocaleString(locale(), {
    weekday: "long",
    day: "numeric",
    month: "long",
    hour: "numeric",
    minute: "2-digit",
  });
}

function relativeText(ms: number): string {
  const format = new Intl.RelativeTimeFormat(locale());
  const minutes = Math.ceil(ms / MINUTE_MS);
  if (minutes < 90) return format.format(minutes, "minute");

  const hours = Math.round(minutes / 60);
  return hours < 36 ? format.format(hours, "hour") : format.format(Math.round(hours / 24), "day");
}
