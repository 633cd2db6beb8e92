// The ticks of a chart's axes. Pure.

import { HOUR_MS, MINUTE_MS } from "./range";

export const DAY_MS = 24 * HOUR_MS;

/** More would crowd the labels of a chart that is 300 px wide. */
const INTERVALS_MAX = 4;
/** A time with seconds is a wider label. */
const INTERVALS_OF_SECONDS_MAX = 3;

const TIME_STEPS_MS = [
  ...[1, 2, 5, 10, 15, 30].map((seconds) => seconds * 1_000),
  ...[1, 2, 5, 10, 15, 30].map((minutes) => minutes * MINUTE_MS),
  ...[1, 2, 3, 6, 12].map((hours) => hours * HOUR_MS),
];

/** What a value axis must know of its unit. */
export interface Scale {
  /** The axis reaches at least this value, such as 100 for the share of a disk. */
  topMin?: number;
  /** The finest step between ticks, a power of ten. By default 1, since there are no half people. */
  stepMin?: number;
  /** The steps are powers of two, which are round in KiB and MiB. */
  isBinary?: boolean;
}

/** Round values in equal steps, from zero to the first that is at least `peak`. There are two or more. */
export function valueTicks(peak: number, { topMin = 0, stepMin = 1, isBinary = false }: Scale = {}): number[] {
  const top = Math.max(peak, topMin, stepMin);
  const roughStep = Math.max(stepMin, top / INTERVALS_MAX);
  const step = isBinary ? 2 ** Math.ceil(Math.log2(roughStep)) : decimalStep(roughStep, stepMin);

  const intervals = Math.ceil(withoutNoise(top / step));
  return Array.from({ length: intervals + 1 }, (_, index) => withoutNoise(index * step));
}

/**
 * The round times from `from` to `to`, and the step between them. `utcOffsetMs` is how far the reader's clock is ahead
 * of UTC: hours are round on that clock.
 */
export function timeTicks(from: number, to: number, utcOffsetMs: number): { stepMs: number; times: number[] } {
  const spanMs = to - from;
  const fits = (step: number) => spanMs / step <= (step < MINUTE_MS ? INTERVALS_OF_SECONDS_MAX : INTERVALS_MAX);
  const stepMs = TIME_STEPS_MS.find(fits) ?? Math.ceil(spanMs / INTERVALS_MAX / DAY_MS) * DAY_MS;

  const first = Math.ceil((from + utcOffsetMs) / stepMs) * stepMs - utcOffsetMs;
  const count = Math.floor((to - first) / stepMs) + 1;
  return { stepMs, times: Array.from({ length: count }, (_, index) => first + index * stepMs) };
}

/** The first of 1, 2, 2.5, 5 and 10 times a power of ten that is at least `roughStep`. */
function decimalStep(roughStep: number, stepMin: number): number {
  const power = 10 ** Math.floor(Math.log10(roughStep));
  const factors = withoutNoise(power) > stepMin ? [1, 2, 2.5, 5] : [1, 2, 5];
  return power * (factors.find((factor) => withoutNoise(factor * power) >= roughStep) ?? 10);
}

/** Three times 0.1 is not quite 0.3 in floating point. */
function withoutNoise(value: number): number {
  return Number(value.toPrecision(14));
}
