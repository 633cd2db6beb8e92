// The tab Audit log: who did what through console and API.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { Api } from "../../core/api";
import { addStyle } from "../../core/style";
import { locale } from "../../core/words";
import type { Schemas } from "../../schemas";
import { t } from "../../words/operators";
import { ApplicationChoice } from "../applications/choice";
import { linkTo } from "../kit/address";
import { Action, Field, Form, type Look, Mark, options } from "../kit/controls";
import { shownColumn } from "../kit/format";
import { Short } from "../kit/parts";
import { type TabProps, usePolled } from "../kit/tab";
import { type Column, Table } from "../kit/table";
import { actionWords, searchedText } from "./action-words";
import type { Role } from "./model";
import css from "./operators.css" with { type: "text" };

const PAGE_ENTRIES = 50;
const EVERY_MS = 5_000;
const KINDS = ["operator", "token", "backend", "host", "anonymous"] as const;
const OUTCOMES = ["done", "denied", "failed", "unknown"] as const;
const LOOKS: Record<Entry["outcome"], Look> = { done: "good", denied: "bad", failed: "neutral", unknown: "neutral" };

addStyle(css);

type Entry = Schemas["TrailEntry"] & { kind: (typeof KINDS)[number]; role?: Role; outcome: (typeof OUTCOMES)[number] };

interface Page {
  entries: Entry[];
  next: string | undefined;
}

/** Parameters of `GET /v1/audit-log`. */
type Filter = Record<string, string>;

export function AuditLogTab(props: TabProps): JSX.Element {
  return (
    <>
      <ApplicationChoice {...props} tab="audit-log" none="allApplications" />
      <Entries key={props.application} {...props} />
    </>
  );
}

/** The newest entries that match a filter, and older ones page by page. */
function Entries({ api, showProblem, application }: TabProps): JSX.Element {
  const [filter, setFilter] = useState<Filter>({});
  // Where each page after the first begins; the last is shown.
  const [starts, setStarts] = useState<string[]>([]);
  const before = starts.at(-1) ?? "";

  // A search may read the whole audit log, so only the plain first page follows what happens.
  const isPlain = before === "" && application === "" && Object.values(filter).every((value) => value === "");
  const [page, reload] = usePolled(
    () => loadPage(api, { ...filter, application }, before),
    [filter, before],
    showProblem,
    isPlain ? EVERY_MS : Infinity,
  );

  const search = (value: (name: string) => string): Promise<void> | undefined => {
    const until = value("until") && String(new Date(`${value("until")}T23:59:59.999`).getTime());
    const text = searchedText(value("text"), page?.entries.map(({ action }) => action) ?? []);
    const wanted = { text, kind: value("kind"), outcome: value("outcome"), until };
    const isSame = before === "" && JSON.stringify(wanted) === JSON.stringify(filter);
    setFilter(wanted);
    setStarts([]);
    return isSame ? reload() : undefined;
  };
  const next = page?.next;

  const form = (
    <Form action={t("search")} work={search} showProblem={showProblem}>
      <Field label={t("searchText")}>
        <input name="text" type="search" dir="auto" />
      </Field>
      <Field label={t("kind")}>
        <select name="kind">
          {options([["", t("all")], ...KINDS.map((kind): [string, string] => [kind, t(kind)])])}
        </select>
      </Field>
      <Field label={t("outcome")}>
        <select name="outcome">
          {options([["", t("all")], ...OUTCOMES.map((outcome): [string, string] => [outcome, t(outcome)])])}
        </select>
      </Field>
      <Field label={t("until")}>
        <input name="until" type="date" min="1970-01-02" />
      </Field>
    </Form>
  );

  return (
    <section aria-label={t("auditLog")}>
      <Table
        label={t("auditLog")}
        columns={columns()}
        rows={page?.entries}
        rowKey={({ id }) => id}
        empty={{ icon: "file", title: t("noEntries"), advice: t("noEntriesAdvice") }}
        filter={{ form, isSet: Object.values(filter).some(Boolean) }}
      />
      <div class="actions">
        {starts.length > 0 && (
          <Action text={t("newer")} work={() => setStarts(starts.slice(0, -1))} showProblem={showProblem} />
        )}
        {next && <Action text={t("older")} work={() => setStarts([...starts, next])} showProblem={showProblem} />}
      </div>
    </section>
  );
}

/** The server looks at a part of the audit log in each request, so a page may take several. */
async function loadPage(api: Api, filter: Filter, start: string): Promise<Page> {
  const entries: Entry[] = [];
  let next: string | undefined = start;
  while (next !== undefined && entries.length < PAGE_ENTRIES) {
    const query = new URLSearchParams({ ...filter, before: next, limit: String(PAGE_ENTRIES - entries.length) });
    const part: Partial<Page> = await api.get<Partial<Page>>(`/v1/audit-log?${query}`);
    entries.push(...(part.entries ?? []));
    next = part.next;
  }
  return { entries, next };
}

function ActionName({ action }: { action: string }): JSX.Element {
  const { text, isExact } = actionWords(action);
  return (
    <div title={action}>
      <div>{text}</div>
      {!isExact && (
        <code class="wraps" dir="ltr">
          {action}
        </code>
      )}
    </div>
  );
}

/** The title of one of an entry's ids, or else the id. */
function titled({ titles = {} }: Entry, id = ""): string {
  return Object.hasOwn(titles, id) ? (titles[id] ?? id) : id;
}

/** The target with titles in place of ids. Quotes keep a title from passing for further fields. */
function targetText(entry: Entry): string {
  return (entry.target ?? "").replace(/(?<=[=,])[^ ,]+/g, (id) => {
    const title = titled(entry, id);
    return title === id ? id : JSON.stringify(title);
  });
}

function actorName(entry: Entry): string | undefined {
  return entry.kind === "host" ? titled(entry, entry.actor) : entry.actor;
}

function Actor({ entry }: { entry: Entry }): JSX.Element {
  const { role, kind, key } = entry;
  return (
    <div>
      <bdi>{actorName(entry)}</bdi> <Mark>{t(role ?? kind)}</Mark>
      {key && (
        <div>
          <span class="hidden">{t("apiKey")}</span>
          <Short text={key} href={linkTo("keys", key, "")} />
        </div>
      )}
    </div>
  );
}

function columns(): Column<Entry>[] {
  const clock = new Intl.DateTimeFormat(locale(), { dateStyle: "medium", timeStyle: "medium" });
  const outcome = ({ outcome, status }: Entry): JSX.Element => (
    <span title={status === undefined ? undefined : `HTTP ${status}`}>
      <Mark look={LOOKS[outcome]}>{t(outcome)}</Mark>
    </span>
  );

  const target = (entry: Entry): JSX.Element => (
    <bdi class="wraps" title={entry.target}>
      {targetText(entry)}
    </bdi>
  );

  return [
    {
      title: t("action"),
      value: ({ action }) => actionWords(action).text,
      cell: ({ action }) => <ActionName action={action} />,
    },
    { title: t("target"), value: targetText, cell: (entry) => entry.target && target(entry) },
    { title: t("who"), value: actorName, cell: (entry) => <Actor entry={entry} /> },
    shownColumn(
      t("when"),
      ({ at }) => Number(at),
      (at) => clock.format(at),
    ),
    { title: t("outcome"), value: (entry) => t(entry.outcome), cell: outcome },
    { title: t("address"), value: ({ address }) => address },
  ];
}
