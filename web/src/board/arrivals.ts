// Tells which drawings of a page are new, so that none goes unnoticed outside of what is in sight.

import type { BoardElement } from "./model";

export class Arrivals {
  private page: string | undefined;
  private known = new Set<string>();

  /** The elements that were drawn or moved since the last call. On a page that was just turned to, there are none. */
  among(page: string, elements: BoardElement[]): BoardElement[] {
    const arrived = page === this.page ? elements.filter((element) => !this.known.has(signatureOf(element))) : [];
    this.page = page;
    this.known = new Set(elements.map(signatureOf));
    return arrived;
  }
}

function signatureOf({ id, shape: { points } }: BoardElement): string {
  return `${id} ${points[0]} ${points[1]}`;
}
