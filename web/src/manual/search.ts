// The search of the manual. It touches no page, so Node.js can run it too. `cargo xtask pages` bundles it into
// `node/manual/bundle/search.js`, and `node/manual/assets/book.js` shows its results.

import type { Entries, Hit } from "./entries";
import { definitionsIn, withoutValues } from "./names";
import { rank } from "./ranking";
import { hitOf, type Operation, routeOf, searchRoute } from "./routes";

export { entriesOf } from "./entries";

const OPERATION_ID = /^[a-z]+[A-Z]\w*$/;
const COMPOUND_NAME = /^[a-z\d.]+_[\w.]+$/;

/** Whether a query may find operations of the API reference. */
export function needsOperations(query: string): boolean {
  return OPERATION_ID.test(query) || routeOf(query) !== undefined;
}

/** What a query finds, the best first. Only routes and their ids find `operations`. */
export function search(query: string, entries: Entries, operations: Operation[]): Hit[] {
  const route = routeOf(query);
  // The manual names the methods of the server API without their paths.
  const method = route?.path.match(/^\/twirp\/.*\/(\w+)$/)?.[1];
  const ofRoute = route ? searchRoute(route, method ? [] : entries.all, operations) : [];
  if (ofRoute.length > 0) return ofRoute;

  const words = method ?? withoutValues(query);
  const ranked = rank(words, entries);
  // A name such as `use_external_ip` finds sections by its parts only if no section has the whole.
  const naming = COMPOUND_NAME.test(words) ? ranked.filter(({ entry }) => entry.text.includes(words)) : [];
  const sections = naming.length > 0 ? naming : ranked;

  const definitions = definitionsIn(words, entries.all);
  const named = OPERATION_ID.test(query) ? operations.filter(({ operationId }) => operationId === query) : [];
  return [
    ...named.map((operation) => hitOf(operation)),
    ...definitions.map((entry) => ({ entry, score: Infinity, pattern: /^\S+/g })),
    ...sections.filter(({ entry }) => !definitions.includes(entry)),
  ];
}
