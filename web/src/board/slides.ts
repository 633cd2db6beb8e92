// Makes documents of PDF files and images. The host's browser renders them, so a node stores only JPEG images, and
// the other participants need no PDF reader.

import { Refusal } from "../core/api";
import { h } from "../core/dom";
import { t } from "../words/board";
import type { BoardClient } from "./client";
import { scaleToFit } from "./geometry";
import { type BoardDocument, newId, PAGES_MAX } from "./model";
import type { PdfNotes } from "./pdf";

/** The largest size of a slide, in pixels. A4 gets 246 to the inch, and phones can still decode and draw it. */
const SLIDE_SIZE = { width: 2_880, height: 2_880 };
/** The server's limits. */
const SLIDE_BYTES_MAX = 2 << 20;
const TITLE_BYTES_MAX = 120;
/** The first that fits the limit is taken. */
const QUALITIES = [0.85, 0.6, 0.3, 0.1];
const FILE_TYPES = "application/pdf,image/png,image/jpeg,image/webp,image/gif,image/avif";

/** What becomes of the files that a host chooses. */
interface Purpose {
  /** Whether the board turns to the first of them. */
  show: boolean;
  replaces?: BoardDocument;
}

/** A file has more pages than the board has room for. The message is for the user. */
class TooLong extends Error {}

/** Lets a host choose files, and makes a document of each. It goes on while the board is out of sight. */
export class SlidePicker {
  readonly input: HTMLInputElement = h("input", {
    attrs: { type: "file", accept: FILE_TYPES, multiple: "", hidden: "" },
    on: { change: () => void this.add([...(this.input.files ?? [])]) },
  });
  /** How many slides are done, while files are being added. */
  added: number | undefined;
  private purpose: Purpose = { show: true };

  constructor(
    private readonly client: BoardClient,
    private readonly changed: () => void,
  ) {}

  choose(purpose: Purpose): void {
    if (this.added !== undefined) return;
    this.purpose = purpose;
    this.input.multiple = purpose.replaces === undefined;
    this.input.click();
  }

  /** It skips a file that is unreadable or too long, and stops at a refusal. */
  private async add(files: File[]): Promise<void> {
    const { call } = this.client;
    let { purpose } = this;
    this.setAdded(0);
    for (const file of files) {
      try {
        await this.addDocument(file, purpose);
        purpose = { show: false };
      } catch (error) {
        if (error instanceof Refusal) {
          this.client.report(error);
          break;
        }
        call.say(error instanceof TooLong ? error.message : t("unreadable", { name: file.name }));
      }
    }

    // Otherwise the same file could not be chosen again.
    this.input.value = "";
    this.input.multiple = true;
    this.purpose = { show: true };
    this.setAdded(undefined);
  }

  /** The board changes only once all slides are there. */
  private async addDocument(file: File, { show, replaces }: Purpose): Promise<void> {
    const { client } = this;
    const { name } = file;
    let lacksFont = false;
    const notes: PdfNotes = {
      counted: (pages) => {
        const free = Math.max(0, PAGES_MAX - client.board.pages.length + (replaces?.pages.length ?? 0));
        if (pages > free) throw new TooLong(t("tooManyPages", { name, pages, free, max: PAGES_MAX }));
      },
      lacksFont: () => {
        lacksFont = true;
      },
    };

    const id = replaces?.id ?? newId();
    let pageCount = 0;
    for await (const canvas of canvasesOf(file, notes)) {
      const image = await jpegOf(canvas);
      // A phone would run out of memory before the canvases are collected.
      canvas.width = 0;
      pageCount += 1;
      await client.uploadSlide(`/documents/${id}/slides/${pageCount}`, image);
      this.setAdded((this.added ?? 0) + 1);
    }

    await client.finishDocument(id, { title: titleOf(file), pageCount, show });
    if (lacksFont) client.call.say(t("lacksFont", { name }));
    else if (!this.purpose.show) client.call.say(t(replaces ? "replaced" : "addedUnshown", { name }));
  }

  private setAdded(added: number | undefined): void {
    this.added = added;
    this.input.disabled = added !== undefined;
    this.changed();
  }
}

/** A file's name without its extension, cut to what the server takes. */
function titleOf({ name }: File): string {
  const letters = [...name.replace(/(.)\.\w+$/, "$1").replace(/\p{Cc}/gu, " ")];
  const fits = (text: string): boolean => new TextEncoder().encode(text).length <= TITLE_BYTES_MAX;
  if (fits(letters.join(""))) return letters.join("");

  while (!fits(`${letters.join("")}…`)) letters.pop();
  return `${letters.join("")}…`;
}

async function* canvasesOf(file: File, notes: PdfNotes): AsyncGenerator<HTMLCanvasElement> {
  if (file.type === "application/pdf") {
    const { pagesOf } = await import("./pdf");
    yield* pagesOf(file, SLIDE_SIZE, notes);
    return;
  }

  notes.counted(1);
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
