// Searches that the server does.

import type { JSX, TargetedSubmitEvent } from "preact";
import { useState } from "preact/hooks";
import type { Api } from "../../core/api";
import { find, MORE_ROWS, type Page, readPage, withQuery } from "./pages";
import type { ShowProblem } from "./tab";

/** What was last searched for. `turn` rises with each search, so that the same one loads anew. */
export interface Search {
  text: string;
  turn: number;
}

interface Texts {
  label: string;
  placeholder?: string;
  button: string;
}

/** The last search, and the form that makes the next. */
export function useSearch(
  { label, placeholder = label, button }: Texts,
  showProblem: ShowProblem,
): [Search, JSX.Element] {
  const [search, setSearch] = useState<Search>({ text: "", turn: 0 });
  const submit = (event: TargetedSubmitEvent<HTMLFormElement>) => {
    event.preventDefault();
    showProblem(undefined);
    setSearch({ text: String(new FormData(event.currentTarget).get("text")).trim(), turn: search.turn + 1 });
  };

  const form = (
    <search>
      <form class="search" onSubmit={submit}>
        <input
          type="search"
          name="text"
          aria-label={label}
          placeholder={placeholder}
          autocapitalize="none"
          autocomplete="off"
          spellcheck={false}
        />
        <button type="submit" class="quiet small">
          {button}
        </button>
      </form>
    </search>
  );
  return [search, form];
}

/** Reads pages of `/v1/NAME`, which is in the order of ids, with the rows whose id starts with `begin`. */
export function beginningWith<Row>(
  api: Api,
  name: string,
  id: (row: Row) => string,
  begin: string,
): (after: string) => Promise<Page<Row>> {
  return async (after) => {
    // A page begins after its cursor, so the row that is called just so is asked for by itself.
    const exact =
      after === "" && begin !== ""
        ? await find<Row>(api, `/v1/${name}/${encodeURIComponent(begin)}`, [400, 404])
        : undefined;
    const page = await readPage<Row>(api, withQuery(`/v1/${name}`, { limit: MORE_ROWS, after: after || begin }), name);
    const { rows, over } = rowsFrom(page.rows, id, begin);
    return { rows: exact === undefined ? rows : [exact, ...rows], next: over ? "" : page.next };
  };
}

/** Those of a page, in ascending order, that begin so; `over`: no later page has any. */
export function rowsFrom<T>(page: T[], id: (one: T) => string, begin: string): { rows: T[]; over: boolean } {
  const rows = page.filter((one) => id(one).startsWith(begin));
  return { rows, over: rows.length < page.length };
}
