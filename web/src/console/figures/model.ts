// The answer of `GET /v1/figures`, and what the charts make of it. Pure.

import { HOUR_MS, type Range } from "../kit/range";
import type { Point } from "../kit/trace";

/** Times are in seconds since 1970. */
export interface Figures {
  from: number;
  to: number;
  step: number;
  nodes: NodeFigures[];
}

export interface NodeFigures {
  node: number;
  answers: boolean;
  at: number[];
  figures: Record<string, (number | null)[]>;
}

/** The request for a range, in no more steps than a chart can show. */
export function figuresPath({ ms, end }: Range): string {
  const step = ms <= HOUR_MS ? 10 : ms <= 6 * HOUR_MS ? 60 : 240;
  return `/v1/figures?seconds=${ms / 1_000}&step=${step}${end === undefined ? "" : `&to=${end / 1_000}`}`;
}

/** `fresh`, in which a node that does not answer has the figures that it gave `before`. */
export function withLastKnown(fresh: Figures, before: Figures | undefined): Figures {
  const known = (silent: NodeFigures) => ({
    ...(before?.nodes.find(({ node }) => node === silent.node) ?? silent),
    answers: false,
  });
  return { ...fresh, nodes: fresh.nodes.map((one) => (one.answers ? one : known(one))) };
}

/** One figure of a node. The last step may not have ended yet, and stands at the right edge. */
export function pointsOf({ at, figures }: NodeFigures, name: string, { from, to }: Figures): Point[] {
  return at.flatMap((end, index) => {
    const value = figures[name]?.[index];
    return typeof value === "number" && end > from ? [{ at: Math.min(end, to) * 1_000, value }] : [];
  });
}

/** A figure at the end of the range, of all nodes that answer; undefined if none has measured it then. */
export function latest(all: Figures, name: string, together: "sum" | "max"): number | undefined {
  const values = all.nodes.flatMap((one) => {
    const last = pointsOf(one, name, all).at(-1);
    return one.answers && last !== undefined && last.at >= (all.to - 2 * all.step) * 1_000 ? [last.value] : [];
  });
  if (values.length === 0) return undefined;
  return together === "sum" ? values.reduce((sum, value) => sum + value, 0) : Math.max(...values);
}
