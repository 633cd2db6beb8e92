// Writes a PDF file with one JPEG image on each page (ISO 32000-1, 7.5 and 8.9).
//
// PDF takes JPEG as it is, so the file is only a list of blobs. A library would copy all images into the page's memory.

import type { Area } from "../call/layout";

export interface PdfPage {
  /** In RGB. */
  jpeg: Blob;
  pixels: Area;
  /** In points, of which an inch has 72. */
  size: Area;
}

/** Strings must be ASCII, so that their length is that of their bytes. */
type Part = string | Blob;

/** The catalogue and the page tree come first. Each page then has three objects: itself, its content and its image. */
const FIRST_PAGE_OBJECT = 3;
const OBJECTS_PER_PAGE = 3;
/** The comment's high bytes mark the file as binary. */
const HEADER = "%PDF-1.4\n%\u00e2\u00e3\n";

export function pdfOf(pages: PdfPage[]): Blob {
  const numberOf = (index: number): number => FIRST_PAGE_OBJECT + OBJECTS_PER_PAGE * index;
  const kids = pages.map((_, index) => `${numberOf(index)} 0 R`).join(" ");
  const objects: Part[][] = [
    ["<< /Type /Catalog /Pages 2 0 R >>"],
    [`<< /Type /Pages /Kids [${kids}] /Count ${pages.length} >>`],
    ...pages.flatMap((page, index) => objectsOf(page, numberOf(index))),
  ];

  const header = new Blob([HEADER]);
  const body: Part[] = [header];
  let offset = header.size;
  let table = `xref\n0 ${objects.length + 1}\n0000000000 65535 f \n`;
  for (const [index, object] of objects.entries()) {
    const parts = [`${index + 1} 0 obj\n`, ...object, "\nendobj\n"];
    table += `${String(offset).padStart(10, "0")} 00000 n \n`;
    body.push(...parts);
    offset += parts.reduce((sum: number, part) => sum + bytesOf(part), 0);
  }

  const trailer = `trailer\n<< /Size ${objects.length + 1} /Root 1 0 R >>\nstartxref\n${offset}\n%%EOF\n`;
  return new Blob([...body, table, trailer], { type: "application/pdf" });
}

function objectsOf({ jpeg, pixels, size }: PdfPage, number: number): Part[][] {
  const width = size.width.toFixed(2);
  const height = size.height.toFixed(2);
  const content = `/Contents ${number + 1} 0 R /Resources << /XObject << /Image ${number + 2} 0 R >> >>`;
  const image = `/Type /XObject /Subtype /Image /Width ${pixels.width} /Height ${pixels.height}`;
  return [
    [`<< /Type /Page /Parent 2 0 R /MediaBox [0 0 ${width} ${height}] ${content} >>`],
    streamOf("", `q ${width} 0 0 ${height} 0 0 cm /Image Do Q`),
    streamOf(`${image} /ColorSpace /DeviceRGB /BitsPerComponent 8 /Filter /DCTDecode`, jpeg),
  ];
}

function streamOf(keys: string, data: Part): Part[] {
  return [`<< ${keys} /Length ${bytesOf(data)} >>\nstream\n`, data, "\nendstream"];
}

function bytesOf(part: Part): number {
  return typeof part === "string" ? part.length : part.size;
}
