// Usage: what the applications have used by day or month, and their limits.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { PREFIX } from "../../core/base";
import { saveFile } from "../../core/save_file";
import type { Schemas } from "../../schemas";
import { t as common } from "../../words/console";
import { t } from "../../words/console-usage";
import { ApplicationField, useApplications } from "../applications/choice";
import { linkTo } from "../kit/address";
import { Field, Form } from "../kit/controls";
import { type TabProps, usePolled } from "../kit/tab";
import { UsageCharts } from "./charts";
import { LimitTable } from "./limits";
import { DAYS_KEPT, OUTSIDE, oldestDay, recentRange, type UsageRange, withoutApplications } from "./model";
import { TotalTable } from "./totals";

/** Nodes report twice a minute. */
const EVERY_MS = 15_000;

/**
 * `#usage/NAME` has the charts of an application, and `#usage/-` those of what none owns. `#usage` has the table of
 * all, or in a cluster without applications its charts.
 */
export function UsageTab({ api, showProblem, path: chosen }: TabProps): JSX.Element {
  const [range, setRange] = useState(() => recentRange("day", Date.now()));
  // A date passes through impossible ones while it is typed.
  const isValid = oldestDay(Date.now()) <= range.from && range.from <= range.to;
  const application = chosen === OUTSIDE ? "" : chosen;
  const path = `/v1/usage?${new URLSearchParams({ ...range, application })}`;

  const [applications] = useApplications(api, showProblem);
  const load = async () => (isValid ? api.get<Schemas["UsageReport"]>(path) : undefined);
  const [report] = usePolled(load, [path], showProblem, EVERY_MS);
  const hasApplications = applications !== undefined && applications.length > 0;

  // Without a name, the API answers with everybody's rows.
  const download = async () => {
    const csv = await (await api.raw("GET", `${path}&format=csv`)).text();
    const file = new Blob([chosen === OUTSIDE ? withoutApplications(csv) : csv], { type: "text/csv" });
    saveFile(file, `${["usage", application, range.from, range.to].filter(Boolean).join("_")}.csv`);
  };
  const figures = (): JSX.Element => {
    if (report === undefined || applications === undefined) return <p class="about loading">{common("loading")}</p>;
    // The report also has the applications that were deleted since.
    const hasTable = hasApplications || report.rows.some((row) => row.application !== "");
    if (hasTable && chosen === "") return <TotalTable applications={applications} rows={report.rows} />;
    return <UsageCharts rows={report.rows.filter((row) => row.application === application)} by={range.by} />;
  };

  return (
    <section aria-label={common("tabUsage")}>
      <Form action={t("download")} work={download} showProblem={showProblem}>
        {hasApplications && (
          <ApplicationField
            applications={applications}
            chosen={chosen}
            others={[
              ["", t("allApplications")],
              [OUTSIDE, t("noApplication")],
            ]}
            choose={(name) => location.assign(linkTo("usage", name, ""))}
          />
        )}
        <RangeFields range={range} choose={setRange} />
      </Form>
      <p class="about">
        {t("about")}{" "}
        <a href={`${PREFIX}/docs/operating/usage.html`} target="_blank" rel="noopener">
          {t("manual")}
        </a>
      </p>
      {isValid ? figures() : <p role="status">{t("badRange", { days: String(DAYS_KEPT) })}</p>}
      {hasApplications && <LimitTable applications={applications} />}
    </section>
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
