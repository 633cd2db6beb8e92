// Many small rows in few values, because a store reads 50 values much faster than 5,000.

import { CACHE, type Storage, type Transaction } from "./storage.js";

const BLOCK_ROWS = 100;

/** Stores rows of the model, which `rowOf` gives by their ids. A row stays in the block where it began. */
export class Table<Row> {
  private readonly prefix: string;
  private readonly blocks: Set<string>[] = [];
  private readonly blockOf = new Map<string, number>();

  constructor(
    private readonly storage: Storage,
    name: string,
    private readonly rowOf: (id: string) => Row | undefined,
    private readonly touched = (): void => {},
  ) {
    this.prefix = `${CACHE}${name}/`;
  }

  /** Reads all rows. */
  async load(transaction: Transaction): Promise<[string, Row][]> {
    const blocks = await transaction.list<[string, Row][]>(this.prefix);
    this.blocks.length = 0;
    this.blockOf.clear();

    for (const [number, rows] of blocks) {
      this.blocks[Number(number)] = new Set(rows.map(([id]) => id));
      for (const [id] of rows) this.blockOf.set(id, Number(number));
    }
    return [...blocks.values()].flat();
  }

  /** A row was added, changed or removed. */
  touch(id: string): void {
    if (!this.storage.writesCache) return;

    const number = this.blockOf.get(id) ?? this.place(id);
    this.storage.touch(this.prefix + number, () => this.rowsOf(number));
    this.touched();
  }

  /** Replaces what is stored with these rows. */
  rewrite(ids: Iterable<string>): void {
    for (const id of [...this.blockOf.keys(), ...ids]) this.touch(id);
  }

  private place(id: string): number {
    const withRoom = this.blocks.findIndex((block) => (block?.size ?? 0) < BLOCK_ROWS);
    const number = withRoom < 0 ? this.blocks.length : withRoom;

    this.blocks[number] = (this.blocks[number] ?? new Set<string>()).add(id);
    this.blockOf.set(id, number);
    return number;
  }

  private rowsOf(number: number): [string, Row][] {
    const rows: [string, Row][] = [];
    for (const id of this.blocks[number] ?? []) {
      const row = this.rowOf(id);
      if (row !== undefined) {
        rows.push([id, row]);
      } else {
        this.blocks[number]?.delete(id);
        this.blockOf.delete(id);
      }
    }
    return rows;
  }
}
