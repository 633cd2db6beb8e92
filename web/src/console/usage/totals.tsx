// One table of what all applications have used in a range of time.

import type { JSX } from "preact";
import { t } from "../../words/console-usage";
import { titleOf } from "../applications/choice";
import type { Application } from "../applications/model";
import { linkTo } from "../kit/address";
import { shownColumn } from "../kit/format";
import { shortColumn } from "../kit/parts";
import { type Column, Table } from "../kit/table";
import { FORMATS } from "./charts";
import { METERS, OUTSIDE, shownMeters, totalOf, type UsageRow } from "./model";

/** An application, or `OUTSIDE`, with its rows of the report. */
interface Owner {
  name: string;
  title: string;
  rows: UsageRow[];
}

export function TotalTable({ applications, rows }: { applications: Application[]; rows: UsageRow[] }): JSX.Element {
  const rowsOf = (name: string) => rows.filter((row) => row.application === name);
  const listed = new Set(["", ...applications.map(({ name }) => name)]);
  const deleted = [...new Set(rows.map((row) => row.application))].filter((name) => !listed.has(name));
  const owners: Owner[] = [
    ...applications.map((one) => ({ name: one.name, title: titleOf(one), rows: rowsOf(one.name) })),
    ...deleted.map((name) => ({ name, title: name, rows: rowsOf(name) })),
    { name: OUTSIDE, title: t("noApplication"), rows: rowsOf("") },
  ];

  const columns: Column<Owner>[] = [
    shortColumn(
      t("application"),
      ({ title }) => title,
      ({ name }) => linkTo("usage", name, ""),
    ),
    ...shownMeters(rows).map((meter) =>
      shownColumn<Owner>(t(meter), (owner) => totalOf(owner.rows, meter), FORMATS[METERS[meter].unit]),
    ),
  ];
  return (
    <Table label={t("allApplications")} columns={columns} rows={owners} rowKey={({ name }) => name} empty={null} />
  );
}
