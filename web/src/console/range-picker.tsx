// The choice of the range of time. The address carries it, so that a link shows the same hour.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { locale } from "../core/words";
import { t } from "../words/console";
import { HOUR_MS, MINUTE_MS, type Range, rangeText, readRange } from "./kit/range";

/** The range of the page's address, and a way to change both. */
export function useRange(): [Range, (range: Range) => void] {
  const [range, setRange] = useState(() => readRange(new URLSearchParams(location.search).get("range") ?? ""));
  const choose = (chosen: Range) => {
    const address = new URL(location.href);
    address.searchParams.set("range", rangeText(chosen));
    history.replaceState(null, "", address);
    setRange(chosen);
  };
  return [range, choose];
}

/** A list of the ranges that end now, and of the whole hours of the last day. */
export function RangePicker({ range, choose }: { range: Range; choose: (range: Range) => void }): JSX.Element {
  const lengths = new Set([
    15 * MINUTE_MS,
    HOUR_MS,
    6 * HOUR_MS,
    24 * HOUR_MS,
    ...(range.end === undefined ? [range.ms] : []),
  ]);
  const thisHour = new Date().setMinutes(0, 0, 0);
  const hours = Array.from({ length: 23 }, (_, back): Range => ({ ms: HOUR_MS, end: thisHour - back * HOUR_MS }));
  const isListed = range.end === undefined || hours.some((hour) => rangeText(hour) === rangeText(range));

  const clock = new Intl.DateTimeFormat(locale(), { weekday: "short", hour: "numeric", minute: "2-digit" });
  const title = ({ ms, end }: Range): string => {
    if (end !== undefined) return clock.formatRange(end - ms, end);
    return ms % HOUR_MS === 0 ? t("lastHours", { count: ms / HOUR_MS }) : t("lastMinutes", { count: ms / MINUTE_MS });
  };
  const option = (one: Range) => (
    <option key={rangeText(one)} value={rangeText(one)}>
      {title(one)}
    </option>
  );

  return (
    <select
      class="range"
      aria-label={t("range")}
      value={rangeText(range)}
      onChange={(event) => choose(readRange(event.currentTarget.value))}
    >
      {[...lengths].map((ms) => option({ ms, end: undefined }))}
      <optgroup label={t("earlier")}>{(isListed ? hours : [...hours, range]).map(option)}</optgroup>
    </select>
  );
}
