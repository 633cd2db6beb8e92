// Areas of a page, in the units of its points.

import type { Area, Rect } from "../call/layout";
import { PAGE_HEIGHT, PAGE_WIDTH, type Point, type Shape } from "./model";

export const WHOLE_PAGE: Rect = { x: 0, y: 0, width: PAGE_WIDTH, height: PAGE_HEIGHT };

/** Points are rounded, so a stroke that ends at a slide's edge may lie this far beyond it. */
const OVERHANG_MAX = 2;

/** Where a slide lies: centred, and as large as fits. A page without one is paper all over. */
export function paperOf(slide: Area | undefined): Rect {
  if (slide === undefined) return WHOLE_PAGE;
  const scale = scaleToFit(slide, WHOLE_PAGE);
  return centred(slide.width * scale, slide.height * scale);
}

/** The paper with as much of the margins as has drawings. It grows on both sides, so that the paper does not shift. */
export function extentOf(paper: Rect, drawings: Rect[]): Rect {
  const all = drawings.reduce(union, paper);
  const grown = (length: number, page: number, start: number, end: number): number => {
    const needed = Math.min(page, Math.max(page - 2 * start, 2 * end - page));
    return needed - length > 2 * OVERHANG_MAX ? needed : length;
  };
  return centred(
    grown(paper.width, PAGE_WIDTH, all.x, all.x + all.width),
    grown(paper.height, PAGE_HEIGHT, all.y, all.y + all.height),
  );
}

/** The factor that makes `content` as large as fits into `box`. */
export function scaleToFit(content: Area, box: Area): number {
  return Math.min(box.width / content.width, box.height / content.height);
}

/** The rectangle around pairs of x and y. */
export function boundsOf(points: number[]): Rect {
  const xs = points.filter((_, index) => index % 2 === 0);
  const ys = points.filter((_, index) => index % 2 === 1);
  const x = Math.min(...xs);
  const y = Math.min(...ys);
  return { x, y, width: Math.max(...xs) - x, height: Math.max(...ys) - y };
}

export function union(a: Rect, b: Rect): Rect {
  const x = Math.min(a.x, b.x);
  const y = Math.min(a.y, b.y);
  const right = Math.max(a.x + a.width, b.x + b.width);
  const bottom = Math.max(a.y + a.height, b.y + b.height);
  return { x, y, width: right - x, height: bottom - y };
}

/** What two areas that overlap have in common. */
export function intersection(a: Rect, b: Rect): Rect {
  const x = Math.max(a.x, b.x);
  const y = Math.max(a.y, b.y);
  const right = Math.min(a.x + a.width, b.x + b.width);
  const bottom = Math.min(a.y + a.height, b.y + b.height);
  return { x, y, width: right - x, height: bottom - y };
}

export function overlaps(a: Rect, b: Rect): boolean {
  return a.x <= b.x + b.width && b.x <= a.x + a.width && a.y <= b.y + b.height && b.y <= a.y + a.height;
}

export function contains({ x, y, width, height }: Rect, point: Point): boolean {
  return point.x >= x && point.x <= x + width && point.y >= y && point.y <= y + height;
}

export function encloses(outer: Rect, inner: Rect): boolean {
  return contains(outer, inner) && contains(outer, { x: inner.x + inner.width, y: inner.y + inner.height });
}

export function padded({ x, y, width, height }: Rect, by: number): Rect {
  return { x: x - by, y: y - by, width: width + 2 * by, height: height + 2 * by };
}

export function middleOf({ x, y, width, height }: Rect): Point {
  return { x: x + width / 2, y: y + height / 2 };
}

/** The nearest point of an area, rounded as the server wants it. */
export function nearestIn({ x, y, width, height }: Rect, point: Point): Point {
  return { x: Math.round(clamp(point.x, x, x + width)), y: Math.round(clamp(point.y, y, y + height)) };
}

/** As much of a shift as keeps `bounds` on the page. What is off the page already can only come closer. */
export function shiftOnPage({ x, y, width, height }: Rect, shift: Point): Point {
  return {
    x: Math.trunc(clamp(shift.x, Math.min(0, -x), Math.max(0, PAGE_WIDTH - x - width))),
    y: Math.trunc(clamp(shift.y, Math.min(0, -y), Math.max(0, PAGE_HEIGHT - y - height))),
  };
}

export function shifted(shape: Shape, { x, y }: Point): Shape {
  return { ...shape, points: shape.points.map((value, index) => value + (index % 2 === 0 ? x : y)) };
}

export function clamp(value: number, min: number, max: number): number {
  return Math.min(Math.max(value, min), max);
}

function centred(width: number, height: number): Rect {
  return { x: (PAGE_WIDTH - width) / 2, y: (PAGE_HEIGHT - height) / 2, width, height };
}
