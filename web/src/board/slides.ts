// Makes slides of PDF files and images. The host's browser renders them, so a node stores only JPEG images, and the
// other participants need no PDF reader.

import { Refusal } from "../core/api";
import { h } from "../core/dom";
import { t } from "../words/board";
import type { BoardClient } from "./client";
import { scaleToFit } from "./geometry";
import { newId, PAGES_MAX } from "./model";
import type { PdfNotes } from "./pdf";

/** The largest size of a slide, in pixels. A4 gets 246 to the inch, and phones can still decode and draw it. */
const SLIDE_SIZE = { width: 2_880, height: 2_880 };
/** The server's limit. */
const SLIDE_BYTES_MAX = 2 << 20;
/** The first that fits the limit is taken. */
const QUALITIES = [0.85, 0.6, 0.3, 0.1];
const FILE_TYPES = "application/pdf,image/png,image/jpeg,image/webp,image/gif,image/avif";

/** Lets a host choose files, and adds their slides. It goes on while the board is out of sight. */
export class SlidePicker {
  readonly input: HTMLInputElement = h("input", {
    attrs: { type: "file", accept: FILE_TYPES, multiple: "", hidden: "" },
    on: { change: () => void this.add([...(this.input.files ?? [])]) },
  });
  /** How many slides are done, while files are being added. */
  added: number | undefined;

  constructor(
    private readonly client: BoardClient,
    private readonly changed: () => void,
  ) {}

  private async add(files: File[]): Promise<void> {
    this.setAdded(0);
    await addSlides(this.client, files, (added) => this.setAdded(added));
    // Otherwise the same file could not be chosen again.
    this.input.value = "";
    this.setAdded(undefined);
  }

  private setAdded(added: number | undefined): void {
    this.added = added;
    this.input.disabled = added !== undefined;
    this.changed();
  }
}

/** Adds a page for each slide, and turns to the first. It skips an unreadable file, and stops at a refusal. */
async function addSlides(client: BoardClient, files: File[], progress: (added: number) => void): Promise<void> {
  let added = 0;
  for (const file of files) {
    let lacksFont = false;
    const notes: PdfNotes = {
      counted: (pages) => {
        const free = PAGES_MAX - client.board.pages.length;
        if (pages > free) client.call.say(t("tooManyPages", { name: file.name, pages, free, max: PAGES_MAX }));
      },
      lacksFont: () => {
        lacksFont = true;
      },
    };

    try {
      for await (const canvas of canvasesOf(file, notes)) {
        const page = newId();
        const image = await jpegOf(canvas);
        // A phone would run out of memory before the canvases are collected.
        canvas.width = 0;
        await client.uploadSlide(page, image);
        if (added === 0) client.turnTo(page);
        added += 1;
        progress(added);
      }
      if (lacksFont) client.call.say(t("lacksFont", { name: file.name }));
    } catch (error) {
      if (error instanceof Refusal) return client.report(error);
      client.call.say(t("unreadable", { name: file.name }));
    }
  }
}

async function* canvasesOf(file: File, notes: PdfNotes): AsyncGenerator<HTMLCanvasElement> {
  if (file.type === "application/pdf") {
    const { pagesOf } = await import("./pdf");
    yield* pagesOf(file, SLIDE_SIZE, notes);
    return;
  }

  const image = await createImageBitmap(file);
  const scale = Math.min(scaleToFit(image, SLIDE_SIZE), 1);
  const canvas = h("canvas");
  canvas.width = Math.ceil(image.width * scale);
  canvas.height = Math.ceil(image.height * scale);

  // JPEG would show what is transparent as black.
  const context = canvas.getContext("2d") as CanvasRenderingContext2D;
  context.fillStyle = "#ffffff";
  context.fillRect(0, 0, canvas.width, canvas.height);
  context.imageSmoothingQuality = "high";
  context.drawImage(image, 0, 0, canvas.width, canvas.height);
  image.close();
  yield canvas;
}

async function jpegOf(canvas: HTMLCanvasElement): Promise<Blob> {
  for (const quality of QUALITIES) {
    const image = await new Promise<Blob | null>((resolve) => canvas.toBlob(resolve, "image/jpeg", quality));
    if (image !== null && image.size <= SLIDE_BYTES_MAX) return image;
  }
  throw new Error("the slide does not fit into a JPEG image");
}
