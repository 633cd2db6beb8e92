// Usage: what an application has used by day or month, and the limits of all.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { PREFIX } from "../../core/base";
import { saveFile } from "../../core/save_file";
import type { Schemas } from "../../schemas";
import { t as common } from "../../words/console";
import { t } from "../../words/console-usage";
import { Field, Form, options } from "../kit/controls";
import { type TabProps, usePolled } from "../kit/tab";
import { UsageCharts } from "./charts";
import { LimitTable } from "./limits";
import { DAYS_KEPT, oldestDay, recentRange, type UsageRange, withoutApplications } from "./model";

/** Nodes report twice a minute. */
const EVERY_MS = 15_000;

/** `#usage/NAME` shows an application, and `#usage` what none owns. */
export function UsageTab({ api, showProblem, path: application }: TabProps): JSX.Element {
  const [range, setRange] = useState(() => recentRange("day", Date.now()));
  // A date passes through impossible ones while it is typed.
  const isValid = oldestDay(Date.now()) <= range.from && range.from <= range.to;
  const path = `/v1/usage?${new URLSearchParams({ ...range, application })}`;

  const [list] = usePolled(() => api.get<Schemas["ApplicationList"]>("/v1/applications"), [], showProblem, EVERY_MS);
  const load = async () => (isValid ? api.get<Schemas["UsageReport"]>(path) : undefined);
  const [report] = usePolled(load, [path], showProblem, EVERY_MS);
  const applications = list?.applications ?? [];
  // Without a name, the API answers with everybody's rows.
  const rows = report?.rows.filter((row) => row.application === application);

  const download = async () => {
    const csv = await (await api.raw("GET", `${path}&format=csv`)).text();
    const file = new Blob([application === "" ? withoutApplications(csv) : csv], { type: "text/csv" });
    saveFile(file, `${["usage", application, range.from, range.to].filter(Boolean).join("_")}.csv`);
  };

  return (
    <section aria-label={common("tabUsage")}>
      <Form action={t("download")} work={download} showProblem={showProblem}>
        {applications.length > 0 && <ApplicationField applications={applications} chosen={application} />}
        <RangeFields range={range} choose={setRange} />
      </Form>
      <p class="about">
        {t("about")}{" "}
        <a href={`${PREFIX}/docs/operating/usage.html`} target="_blank" rel="noopener">
          {t("manual")}
        </a>
      </p>
      {application === "" && applications.length > 0 && <p class="about">{t("noApplicationHint")}</p>}
      {!isValid && <p role="status">{t("badRange", { days: String(DAYS_KEPT) })}</p>}
      {isValid && (rows ? <UsageCharts rows={rows} by={range.by} /> : <p class="about loading">{common("loading")}</p>)}
      {applications.length > 0 && <LimitTable applications={applications} />}
    </section>
  );
}

function ApplicationField({ applications, chosen }: Schemas["ApplicationList"] & { chosen: string }): JSX.Element {
  const names = applications.map(({ name, removed }): [string, string] => [
    name,
    removed ? t("removed", { name }) : name,
  ]);
  const open = (name: string) => {
    location.hash = name === "" ? "usage" : `usage/${name}`;
  };
  return (
    <Field label={t("application")}>
      <select name="application" onChange={(event) => open(event.currentTarget.value)}>
        {options([["", t("noApplication")], ...names], chosen)}
      </select>
    </Field>
  );
}

function RangeFields({ range, choose }: { range: UsageRange; choose: (range: UsageRange) => void }): JSX.Element {
  const chooseStep = (by: string) => choose(recentRange(by === "month" ? "month" : "day", Date.now()));
  const dayField = (name: "from" | "to") => (
    <Field label={t(name)}>
      <input
        type="date"
        name={name}
        required
        min={oldestDay(Date.now())}
        value={range[name]}
        onInput={(event) => choose({ ...range, [name]: event.currentTarget.value })}
      />
    </Field>
  );
  return (
    <>
      <Field label={t("by")}>
        <select name="by" value={range.by} onChange={(event) => chooseStep(event.currentTarget.value)}>
          <option value="day">{t("day")}</option>
          <option value="month">{t("month")}</option>
        </select>
      </Field>
      {dayField("from")}
      {dayField("to")}
    </>
  );
}
