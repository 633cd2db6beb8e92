// An asset's tags in one field of a form. Pure.

/** The tags in a text, which commas separate. A `known` tag keeps the commas that it has. */
export function splitTags(text: string, known: readonly string[]): string[] {
  const parts = text.split(",");
  const tags: string[] = [];
  while (parts.length > 0) {
    const first = (count: number) => parts.slice(0, count).join(",").trim();
    let count = parts.length;
    while (count > 1 && !known.includes(first(count))) count--;

    tags.push(first(count));
    parts.splice(0, count);
  }
  return tags.filter((tag) => tag !== "");
}
