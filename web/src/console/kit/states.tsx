// The words for the states, kinds and causes that the API names in English.

import type { JSX } from "preact";
import { t } from "../../words/console-states";
import { en } from "../../words/console-states/en";
import { type Look, Mark } from "./controls";

const GOOD = ["active", "approved", "delivered", "done", "live", "ready", "recording", "up"];
const BAD = ["alarm", "deleted", "disabled", "dismissed", "down", "error", "failed", "fatal", "refused", "rejected"];

/** The word for a name such as `waiting` or `no_carrier`. One that this page does not know stays English. */
export function word(name: string): string {
  const key = name.toLowerCase();
  return Object.hasOwn(en, key) ? t(key as keyof typeof en) : key.replaceAll("_", " ");
}

/** Choices of a `select` among such names. */
export function wordChoices(names: readonly string[]): [value: string, text: string][] {
  return names.map((name) => [name, word(name)]);
}

export function lookOf(state: string): Look {
  return GOOD.includes(state) ? "good" : BAD.includes(state) ? "bad" : "neutral";
}

/** A state on its colour. */
export function StateMark({ state, look = lookOf(state) }: { state: string; look?: Look }): JSX.Element {
  return <Mark look={look}>{word(state)}</Mark>;
}

/** A table's column of states; `looks` has the colours that differ from the usual ones. */
export function stateColumn<Row>(title: string, state: (row: Row) => string, looks: Record<string, Look> = {}) {
  return {
    title,
    value: (row: Row) => word(state(row)),
    cell: (row: Row) => <StateMark state={state(row)} look={looks[state(row)]} />,
  };
}
