// Finding and sorting the rows of a table. Pure.

/** What a cell is found and sorted by. Numbers are only sorted by. */
export type Value = string | number | undefined;

/** By which column a table is sorted. */
export interface Order {
  column: number;
  isDescending: boolean;
}

/** Whether each word of `query` occurs in one of `values`, whatever its case and accents. */
export function matches(values: Value[], query: string): boolean {
  const text = fold(values.filter((value) => typeof value === "string").join("\n"));
  return fold(query)
    .split(/\s+/)
    .every((word) => text.includes(word));
}

/** `rows` in the order of their values, with "room 2" before "room 10". Rows without a value come last. */
export function sorted<Row>(rows: Row[], value: (row: Row) => Value, isDescending: boolean, locale: string): Row[] {
  const collator = new Intl.Collator(locale, { numeric: true });
  const isEmpty = (one: Value) => one === undefined || one === "";

  return [...rows].sort((first, second) => {
    const [a, b] = [value(first), value(second)];
    if (isEmpty(a) || isEmpty(b)) return Number(isEmpty(a)) - Number(isEmpty(b));
    const order = typeof a === "number" && typeof b === "number" ? a - b : collator.compare(String(a), String(b));
    return isDescending ? -order : order;
  });
}

/** The order after a press on a heading: ascending, descending, and then the server's own again. */
export function nextOrder(order: Order | undefined, column: number): Order | undefined {
  if (order?.column !== column) return { column, isDescending: false };
  return order.isDescending ? undefined : { column, isDescending: true };
}

function fold(text: string): string {
  return text.normalize("NFD").replace(/\p{M}/gu, "").toLowerCase();
}
