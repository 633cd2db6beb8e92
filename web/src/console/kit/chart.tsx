// A chart of values over time. A pointer or the arrow keys read out a moment.

import type { JSX, TargetedPointerEvent } from "preact";
import { useState } from "preact/hooks";
import { locale } from "../../core/words";
import { t } from "../../words/console";
import { HEIGHT, nearest, type Point, trace, WIDTH } from "./trace";

/** How many presses of an arrow key cross the chart. */
const KEY_STEPS = 60;

/** One line. */
export interface Line {
  /** Tells it from the chart's other lines. */
  name: string;
  /** See `hueOf`; absent: the accent colour. */
  hue?: number;
  points: Point[];
  /** Its source does not answer any more: it is grey. */
  isStale?: boolean;
}

interface Props {
  title: string;
  /** Explains the title on hover. */
  hint?: string;
  /** The figure beside the title, such as the present value. */
  value?: string;
  lines: Line[];
  /** The edges, in milliseconds since 1970. */
  from: number;
  to: number;
  /** A line breaks between readings that are further apart. */
  gapMs: number;
  /** A value with its unit. */
  format: (value: number) => string;
}

/** A figure of the class `plot`; several go into a `<div class="plots">`. */
export function Chart({ title, hint, value, lines, from, to, gapMs, format }: Props): JSX.Element {
  // From 0 at the left edge to 1 at the right one.
  const [cursor, setCursor] = useState<number>();
  const top = lines.reduce((most, { points }) => points.reduce((high, point) => Math.max(high, point.value), most), 0);
  const clock = (at: number) =>
    new Date(at).toLocaleTimeString(locale(), {
      timeStyle: to - from <= 3_600_000 && cursor !== undefined ? "medium" : "short",
    });

  const readOut = (share: number): string => {
    const at = from + share * (to - from);
    const readings = lines.flatMap(({ name, points }) => {
      const point = nearest(points, at, Math.min(gapMs, to - from));
      return point === undefined ? [] : [lines.length === 1 ? format(point.value) : `${name}: ${format(point.value)}`];
    });
    return [clock(at), ...readings].join(" · ");
  };
  const point = (event: TargetedPointerEvent<HTMLElement>) => {
    const { left, width } = event.currentTarget.getBoundingClientRect();
    setCursor(within((event.clientX - left) / width));
  };
  const step = (event: KeyboardEvent) => {
    const by = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    if (by === undefined) return;
    event.preventDefault();
    setCursor(within((cursor ?? 1) + by / KEY_STEPS));
  };
  const leave = () => setCursor(undefined);

  return (
    <figure class="plot">
      <figcaption>
        <span title={hint}>{title}</span>
        <strong>{value}</strong>
      </figcaption>
      <div
        class="canvas"
        role="slider"
        tabIndex={0}
        aria-label={title}
        aria-valuenow={Math.round((cursor ?? 1) * 100)}
        aria-valuetext={readOut(cursor ?? 1)}
        onPointerMove={point}
        onPointerLeave={leave}
        onKeyDown={step}
        onBlur={leave}
      >
        <svg viewBox={`0 0 ${WIDTH} ${HEIGHT}`} preserveAspectRatio="none" aria-hidden="true">
          {lines.map(({ name, hue, points, isStale }) => (
            <path
              key={name}
              d={trace(points, { from, to, top, gapMs })}
              style={{ stroke: isStale ? "var(--muted)" : hue === undefined ? "var(--accent)" : `hsl(${hue} 55% 48%)` }}
            />
          ))}
        </svg>
        {cursor !== undefined && <div class="cursor" style={{ left: `${cursor * 100}%` }} />}
      </div>
      {cursor === undefined ? (
        <div class="axis">
          <span>{clock(from)}</span>
          <bdi>{top > 0 && t("top", { value: format(top) })}</bdi>
          <span>{clock(to)}</span>
        </div>
      ) : (
        <div class="axis">
          <bdi>{readOut(cursor)}</bdi>
        </div>
      )}
    </figure>
  );
}

function within(share: number): number {
  return Math.min(1, Math.max(0, share));
}
