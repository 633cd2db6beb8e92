// Time series plots, one line per node.

import { setText } from "../core/dom";
import { WINDOW_MS, type Point } from "./metrics";

const SVG = "http://www.w3.org/2000/svg";
const WIDTH = 300;
const HEIGHT = 72;

/** How far back a plot reaches. */
interface Period {
  ms: number;
  name: string;
}

const LAST_MINUTES: Period = { ms: WINDOW_MS, name: "5 min" };

/** A plot and what it says. */
export class Plot {
  readonly element: HTMLElement;
  private readonly svg = document.createElementNS(SVG, "svg");
  private readonly value = document.createElement("strong");
  private readonly most = document.createElement("span");

  constructor(title: string) {
    this.element = document.createElement("figure");
    this.element.className = "plot";
    const caption = document.createElement("figcaption");
    const name = document.createElement("span");
    name.textContent = title;
    caption.append(name, this.value);
    this.svg.setAttribute("viewBox", `0 0 ${WIDTH} ${HEIGHT}`);
    this.svg.setAttribute("preserveAspectRatio", "none");
    this.svg.setAttribute("aria-hidden", "true");
    this.most.className = "most";
    this.element.append(caption, this.svg, this.most);
  }

  /** Draws the lines of the period before `now`; `value` is the present one in words. */
  render(lines: { node: number; points: Point[] }[], value: string, now: number, period = LAST_MINUTES): void {
    setText(this.value, value);
    const top = Math.max(0, ...lines.flatMap(({ points }) => points.map((point) => point.value)));
    setText(this.most, top === 0 ? "" : `${period.name} · top ${top >= 100 || Number.isInteger(top) ? Math.round(top) : top.toPrecision(2)}`);
    this.svg.replaceChildren(...lines.map(({ node, points }) => line(node, points, top, now, period)));
  }
}

function line(node: number, points: Point[], top: number, now: number, period: Period): SVGPolylineElement {
  const element = document.createElementNS(SVG, "polyline");
  const place = ({ at, value }: Point) => {
    const x = WIDTH * (1 - (now - at) / period.ms);
    const y = HEIGHT - 2 - (top === 0 ? 0 : (value / top) * (HEIGHT - 6));
    return `${x.toFixed(1)},${y.toFixed(1)}`;
  };
  element.setAttribute("points", points.map(place).join(" "));
  element.style.setProperty("--hue", String(nodeHue(node)));
  return element;
}

/** A node's colour; neighbours differ most. */
export function nodeHue(node: number): number {
  return Math.round(node * 137.5 + 50) % 360;
}
