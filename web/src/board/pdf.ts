// Renders the pages of a PDF file with pdf.js, which is loaded only for this. Its legacy build also runs in browsers
// that are older than a few months. Version 6 needs Safari 18 and Chrome 125 even there, so it is not used.

import { GlobalWorkerOptions, getDocument } from "pdfjs-dist/legacy/build/pdf.mjs";
import workerUrl from "pdfjs-dist/legacy/build/pdf.worker.min.mjs?url";
import jbig2Url from "pdfjs-dist/wasm/jbig2.wasm";
import openjpegUrl from "pdfjs-dist/wasm/openjpeg.wasm";
import type { Area } from "../call/layout";
import { h } from "../core/dom";
import { scaleToFit } from "./geometry";

GlobalWorkerOptions.workerSrc = new URL(workerUrl, import.meta.url).href;

/** The decoders of scanned pages, by the names under which pdf.js asks for them. */
const DECODERS: Record<string, string> = { "jbig2.wasm": jbig2Url, "openjpeg.wasm": openjpegUrl };

/** What the reader of a file learns on the way. */
export interface PdfNotes {
  /** Called before the first page. */
  counted(pages: number): void;
  /** Text has to be left out. */
  lacksFont(): void;
}

/** Each page, as large as fits into `size`. */
export async function* pagesOf(file: File, size: Area, notes: PdfNotes): AsyncGenerator<HTMLCanvasElement> {
  class Resources {
    async fetch({ kind, filename }: { kind: string; filename: string }): Promise<Uint8Array> {
      // The character maps for East Asian fonts that a file does not embed would add 169 files to the program.
      if (kind === "cMapUrl") notes.lacksFont();
      const url = DECODERS[filename];
      if (url === undefined) throw new Error(`${filename} is not bundled`);

      const response = await fetch(new URL(url, import.meta.url));
      return new Uint8Array(await response.arrayBuffer());
    }
  }

  const task = getDocument({ data: await file.arrayBuffer(), BinaryDataFactory: Resources });
  try {
    const document = await task.promise;
    notes.counted(document.numPages);
    for (let number = 1; number <= document.numPages; number += 1) {
      const page = await document.getPage(number);
      const natural = page.getViewport({ scale: 1 });
      const viewport = page.getViewport({ scale: scaleToFit(natural, size) });

      const canvas = h("canvas");
      canvas.width = Math.max(1, Math.round(viewport.width));
      canvas.height = Math.max(1, Math.round(viewport.height));
      // Rendering for the display waits for animation frames, which a hidden tab does not have.
      await page.render({ canvas, viewport, intent: "print" }).promise;
      page.cleanup();
      yield canvas;
    }
  } finally {
    await task.destroy();
  }
}
