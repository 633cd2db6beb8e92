// Draws a page with Konva: on the stage, over a shared screen, and unseen for recordings and export.

import { Group } from "konva/lib/Group";
import { Layer } from "konva/lib/Layer";
import type { Shape as KonvaShape } from "konva/lib/Shape";
import { Stage } from "konva/lib/Stage";
import { Arrow } from "konva/lib/shapes/Arrow";
import { Ellipse } from "konva/lib/shapes/Ellipse";
import { Image as KonvaImage } from "konva/lib/shapes/Image";
import { Line } from "konva/lib/shapes/Line";
import { Rect } from "konva/lib/shapes/Rect";
import { Text } from "konva/lib/shapes/Text";
import { getStroke } from "perfect-freehand";
import { type BoardElement, PAGE_HEIGHT, PAGE_WIDTH, type Point, type Shape } from "./model";

/** How far beside a line the eraser still takes it. */
const ERASER_REACH = 14;
const HIGHLIGHTER_OPACITY = 0.35;
/** The width that a text has even at the page's edge. */
const TEXT_WIDTH_MIN = 200;
/** A canvas has no `dir="auto"`, which goes by the first letter. */
const BEGINS_RIGHT_TO_LEFT = /^\P{L}*[\p{sc=Arabic}\p{sc=Hebrew}]/u;

/** What a surface shows. */
export interface Scene {
  slide: ImageBitmap | undefined;
  elements: BoardElement[];
  drafts: BoardElement[];
}

export class Surface {
  private readonly stage: Stage;
  private readonly finished = new Layer();
  /** A layer of their own, so that a moving pen does not draw the whole page again. */
  private readonly unfinished = new Layer({ listening: false });
  private readonly slide = new KonvaImage({ image: undefined, listening: false });
  private readonly elements = new ElementGroup();
  private readonly drafts = new ElementGroup();

  constructor(container: HTMLDivElement) {
    this.stage = new Stage({ container, width: 1, height: 1 });
    this.finished.add(this.slide, this.elements.group);
    this.unfinished.add(this.drafts.group);
    this.stage.add(this.finished, this.unfinished);
  }

  /** Covers an area with the page, centred. A picture that the page contains then fills an area of its own shape. */
  resize(width: number, height: number): void {
    // A canvas without pixels cannot be drawn.
    if (width < 1 || height < 1) return;
    const scale = Math.max(width / PAGE_WIDTH, height / PAGE_HEIGHT);
    this.stage.setAttrs({
      width,
      height,
      scaleX: scale,
      scaleY: scale,
      x: (width - PAGE_WIDTH * scale) / 2,
      y: (height - PAGE_HEIGHT * scale) / 2,
    });
  }

  /** The eraser finds the elements that are `erasable`. */
  show({ slide, elements, drafts }: Scene, erasable: (element: BoardElement) => boolean = () => false): void {
    if (this.slide.image() !== slide) this.slide.setAttrs({ image: slide, ...(slide && contained(slide)) });
    this.elements.show(elements, erasable);
    this.drafts.show(drafts, () => false);
  }

  /** The id of the topmost erasable element at a point of the page. */
  idAt(point: Point): string | undefined {
    return this.finished.getIntersection(this.stage.getAbsoluteTransform().point(point))?.id();
  }

  /** The page on white, at the size of the surface. */
  paint(canvas: HTMLCanvasElement): void {
    const context = canvas.getContext("2d");
    if (context === null) return;

    context.fillStyle = "#ffffff";
    context.fillRect(0, 0, canvas.width, canvas.height);
    context.drawImage(this.stage.toCanvas({ pixelRatio: 1 }), 0, 0, canvas.width, canvas.height);
  }

  destroy(): void {
    this.stage.destroy();
  }
}

/** Keeps a node for each element, as long as its shape stays the same. */
class ElementGroup {
  readonly group = new Group();
  private nodes = new Map<Shape, KonvaShape>();

  show(elements: BoardElement[], erasable: (element: BoardElement) => boolean): void {
    const nodes = new Map<Shape, KonvaShape>();
    for (const element of elements) {
      const node = this.nodes.get(element.shape) ?? nodeOf(element.shape).id(element.id);
      if (node.listening() !== erasable(element)) node.listening(erasable(element));
      nodes.set(element.shape, node);
    }

    const ordered = [...nodes.values()];
    const children = this.group.getChildren();
    const firstChanged = children.findIndex((child, index) => child !== ordered[index]);
    // Mostly one element is added at the end.
    if (firstChanged >= 0) this.group.removeChildren();
    for (const node of ordered.slice(this.group.getChildren().length)) this.group.add(node);

    // Konva keeps every node that it has drawn for the eraser, until that is destroyed.
    for (const [shape, node] of this.nodes) if (!nodes.has(shape)) node.destroy();
    this.nodes = nodes;
  }
}

function nodeOf({ kind, color, size, points, text = "" }: Shape): KonvaShape {
  const [x = 0, y = 0, endX = x, endY = y] = points;
  const hitStrokeWidth = size + 2 * ERASER_REACH;
  const line = {
    stroke: color,
    strokeWidth: size,
    hitStrokeWidth,
    lineCap: "round",
    lineJoin: "round",
    perfectDrawEnabled: false,
  } as const;
  const outline = { ...line, fillEnabled: false };

  switch (kind) {
    case "pen":
      return new Line({ points: penOutline(points, size), closed: true, fill: color, hitStrokeWidth });
    case "highlighter":
      // A single point is drawn as a line to itself.
      return new Line({ ...line, points: [x, y, ...points], opacity: HIGHLIGHTER_OPACITY });
    case "line":
      return new Line({ ...line, points });
    case "arrow":
      return new Arrow({ ...line, points, fill: color, pointerLength: 3 * size, pointerWidth: 3 * size });
    case "rectangle":
      return new Rect({ ...outline, x, y, width: endX - x, height: endY - y });
    case "ellipse":
      return new Ellipse({
        ...outline,
        x: (x + endX) / 2,
        y: (y + endY) / 2,
        radiusX: Math.abs(endX - x) / 2,
        radiusY: Math.abs(endY - y) / 2,
      });
    case "text":
      return wrapped(
        new Text({
          x,
          y,
          text,
          direction: BEGINS_RIGHT_TO_LEFT.test(text) ? "rtl" : "ltr",
          fill: color,
          fontSize: size,
          fontFamily: "system-ui, sans-serif",
        }),
      );
  }
}

/** Breaks a text at the page's edge. A shorter one keeps its own width, which is where the eraser finds it. */
function wrapped(text: Text): Text {
  const widthMax = Math.max(PAGE_WIDTH - text.x(), TEXT_WIDTH_MIN);
  if (text.width() > widthMax) text.width(widthMax);
  return text;
}

function penOutline(points: number[], size: number): number[] {
  const pairs = Array.from({ length: points.length / 2 }, (_, index) => points.slice(2 * index, 2 * index + 2));
  return getStroke(pairs, { size: 1.5 * size, thinning: 0.3, streamline: 0.3, last: true }).flat();
}

/** The largest centred area of a picture's shape on a page. */
function contained(picture: ImageBitmap): Point & { width: number; height: number } {
  const scale = Math.min(PAGE_WIDTH / picture.width, PAGE_HEIGHT / picture.height);
  const width = picture.width * scale;
  const height = picture.height * scale;
  return { x: (PAGE_WIDTH - width) / 2, y: (PAGE_HEIGHT - height) / 2, width, height };
}
