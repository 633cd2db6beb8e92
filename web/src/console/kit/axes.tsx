// The labels of a chart's axes, and its grid.

import type { JSX } from "preact";
import { locale } from "../../core/words";
import { MINUTE_MS } from "./range";
import { DAY_MS, timeTicks } from "./scale";
import { HEIGHT, WIDTH } from "./trace";

/** A mark on an axis. */
export interface Tick {
  /** Its place, from 0 at the axis's origin to 1 at its end. */
  share: number;
  label: string;
}

/** The ticks of the time from `from` to `to`, on the reader's clock. */
export function clockTicks(from: number, to: number): Tick[] {
  const { stepMs, times } = timeTicks(from, to, -new Date(to).getTimezoneOffset() * MINUTE_MS);
  const clock = new Intl.DateTimeFormat(
    locale(),
    stepMs >= DAY_MS ? { month: "short", day: "numeric" } : { timeStyle: stepMs < MINUTE_MS ? "medium" : "short" },
  );
  return times.map((at) => ({ share: (at - from) / Math.max(1, to - from), label: clock.format(at) }));
}

/** The labels beside a chart. Screen readers get the values from the chart itself. */
export function ValueAxis({ ticks }: { ticks: Tick[] }): JSX.Element {
  return (
    <div class="value-axis" aria-hidden="true">
      {ticks.map(({ share, label }) => (
        <bdi key={share}>{label}</bdi>
      ))}
    </div>
  );
}

/** The labels below a chart. */
export function TimeAxis({ ticks }: { ticks: Tick[] }): JSX.Element {
  return (
    <div class="time-axis" aria-hidden="true">
      {ticks.map(({ share, label }, index) => (
        <span key={index} style={{ left: `${share * 100}%` }}>
          <bdi>{label}</bdi>
        </span>
      ))}
    </div>
  );
}

/** A line at each tick, inside the chart's SVG. */
export function Grid({ values, times }: { values: Tick[]; times: Tick[] }): JSX.Element {
  return (
    <g>
      {values.map(({ share }) => (
        <line key={share} x1={0} x2={WIDTH} y1={HEIGHT * (1 - share)} y2={HEIGHT * (1 - share)} />
      ))}
      {times.map(({ share }) => (
        <line key={`at ${share}`} x1={WIDTH * share} x2={WIDTH * share} y1={0} y2={HEIGHT} />
      ))}
    </g>
  );
}
