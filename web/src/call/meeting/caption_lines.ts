// The captions that are in sight. Pure.

/** How many are kept, and how much of the end of each. */
const LINES_MAX = 3;
export const LINE_CHARS_MAX = 400;
/** How long a caption stays after its last word. */
export const LINE_STAYS_MS = 8_000;

/** What one person said in one go. */
export interface CaptionLine {
  /** The speaker and the segment. A later text with the same key corrects the earlier. */
  key: string;
  name: string;
  text: string;
  /** When its last word came, in milliseconds. */
  at: number;
}

/** `lines` with a new or corrected one. An empty text takes a line back. */
export function withLine(lines: CaptionLine[], line: CaptionLine): CaptionLine[] {
  const cut = { ...line, text: line.text.slice(-LINE_CHARS_MAX) };
  const all = lines.some(({ key }) => key === line.key)
    ? lines.map((one) => (one.key === line.key ? cut : one))
    : [...lines, cut];
  const said = all.filter(({ text }) => text.trim() !== "");
  if (said.length <= LINES_MAX) return said;

  // Who has a line already gives that up, so that one person cannot push out all others.
  const oldest = said.find((one) => one.name === line.name && one !== cut) ?? said[0];
  return said.filter((one) => one !== oldest);
}

/** The lines that are still shown at `now`. */
export function freshLines(lines: CaptionLine[], now: number): CaptionLine[] {
  return lines.filter(({ at }) => now - at < LINE_STAYS_MS);
}
