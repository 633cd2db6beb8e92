// What the tabs of the media library share.

import type { JSX } from "preact";
import { t } from "../../words/console-tabs";
import { Mark, Prose } from "../kit/controls";
import { time, timeColumn } from "../kit/format";
import { lookOf, word } from "../kit/states";
import type { Column } from "../kit/table";
import type { Fault, Place } from "./model";

/** A column of states, with the percentage of unfinished work. */
export function progressColumn<Row extends { state: string; progress?: number }>(): Column<Row> {
  const cell = ({ state, progress }: Row) => {
    const isCounted = progress !== undefined && ["running", "uploading"].includes(state);
    return (
      <Mark look={lookOf(state)}>
        {word(state)}
        {isCounted && ` ${t("percent", { value: Math.floor(100 * progress) })}`}
      </Mark>
    );
  };
  return { title: t("state"), value: ({ state }) => word(state), cell };
}

export function createdColumn<Row extends { createdAt: string }>(): Column<Row> {
  return timeColumn(t("created"), ({ createdAt }) => Date.parse(createdAt));
}

/** Its message, and its log behind a press. */
export function FaultView({ fault: { kind, message, log = [] } }: { fault: Fault }): JSX.Element {
  return (
    <div class="fault">
      <Prose text={`${kind}: ${message}`} />
      {log.length > 0 && (
        <details>
          <summary>{t("log")}</summary>
          <pre dir="ltr">{log.join("\n")}</pre>
        </details>
      )}
    </div>
  );
}

export function when(timestamp: string): string {
  return time(Date.parse(timestamp));
}

export function placeName({ location, path }: Place): string {
  return `${location}:${path}`;
}
