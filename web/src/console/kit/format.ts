// Times and numbers in the reader's language.

import { locale } from "../../core/words";
import type { Column } from "./table";

/** A date and time from milliseconds since 1970; empty for none. */
export function time(at: number | string | undefined): string {
  const ms = Number(at ?? 0);
  return ms === 0 ? "" : new Date(ms).toLocaleString(locale(), { dateStyle: "medium", timeStyle: "short" });
}

/** How long ago something was, in minutes, hours or days. */
export function ago(seconds: number): string {
  const hours = seconds / 3_600;
  const words = new Intl.RelativeTimeFormat(locale(), { style: "short" });
  if (hours < 1) return words.format(-Math.floor(seconds / 60), "minute");
  return hours < 48 ? words.format(-Math.floor(hours), "hour") : words.format(-Math.floor(hours / 24), "day");
}

/** A number with about three digits. */
export function short(value: number): string {
  const digits =
    value >= 100 && value < 10_000
      ? { maximumFractionDigits: 0 }
      : value < 1
        ? { maximumFractionDigits: 2 }
        : { maximumSignificantDigits: 3 };
  return value.toLocaleString(locale(), { notation: value >= 10_000 ? "compact" : "standard", ...digits });
}

/** A number with one of the units that `Intl` knows, such as `millisecond`, `percent` or `megabit-per-second`. */
export function amount(value: number, unit: string): string {
  return value.toLocaleString(locale(), {
    style: "unit",
    unit,
    maximumFractionDigits: value >= 100 ? 0 : value >= 10 ? 1 : 2,
  });
}

/** A column that sorts by a number, and shows it in words. */
export function shownColumn<Row>(
  title: string,
  value: (row: Row) => number | undefined,
  shown: (value: number) => string,
): Column<Row> {
  const cell = (row: Row): string => {
    const number = value(row);
    return number === undefined ? "" : shown(number);
  };
  return { title, value, cell };
}

/** A column of times in milliseconds since 1970. */
export function timeColumn<Row>(title: string, at: (row: Row) => number | string | undefined): Column<Row> {
  return shownColumn(title, (row) => Number(at(row) ?? 0) || undefined, time);
}
