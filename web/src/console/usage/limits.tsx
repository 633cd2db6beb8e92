// The limits of all applications, and how much of each is used.

import type { JSX } from "preact";
import type { Schemas } from "../../schemas";
import { t } from "../../words/console-usage";
import { Mark } from "../kit/controls";
import { amount } from "../kit/format";
import { type Column, Table } from "../kit/table";
import { FORMATS } from "./charts";
import { type MeterName, METERS } from "./model";

type Limit = Schemas["ApplicationLimitStatus"] & { application: string };

/** Where the webhook `application_limit` is first sent. */
const WARNING_PERCENT = 80;

const METER_OF_LIMIT: Record<string, MeterName> = {
  stored_bytes: "storedBytes",
  participant_minutes_a_month: "participantSeconds",
  telephone_minutes_a_month: "telephoneSeconds",
  mixing_minutes_a_month: "mixingSeconds",
  transcoding_minutes_a_month: "transcodingSeconds",
  viewer_bytes_a_month: "viewerBytes",
  messages_a_month: "messages",
};

export function LimitTable({ applications }: Schemas["ApplicationList"]): JSX.Element {
  const columns: Column<Limit>[] = [
    { title: t("application"), value: ({ application }) => application },
    { title: t("limit"), value: titleOf },
    amountColumn("used"),
    amountColumn("maximum"),
    { title: t("share"), value: percentOf, cell: shareMark },
  ];
  return (
    <>
      <h2>{t("limits")}</h2>
      <Table
        label={t("limits")}
        columns={columns}
        rows={applications.flatMap(({ name, limits }) => limits.map((limit) => ({ ...limit, application: name })))}
        rowKey={({ application, name }) => `${application} ${name}`}
        empty={t("noLimits")}
      />
    </>
  );
}

/** A limit that this page does not know keeps its key. */
function titleOf({ name }: Limit): string {
  if (name === "participants" || name === "streams" || name === "egresses") return t(name);
  const meter = METER_OF_LIMIT[name];
  if (meter === undefined) return name;
  return name.endsWith("_a_month") ? t("thisMonth", { meter: t(meter) }) : t(meter);
}

function amountColumn(field: "used" | "maximum"): Column<Limit> {
  const cell = (limit: Limit) => {
    const meter = METER_OF_LIMIT[limit.name];
    return <bdi>{FORMATS[meter === undefined ? "count" : METERS[meter].unit](limit[field])}</bdi>;
  };
  return { title: t(field), value: (limit) => limit[field], cell };
}

/** Rounded down, so that 100 means reached. A limit of 0 allows nothing. */
function percentOf({ used, maximum }: Limit): number {
  return maximum === 0 ? 100 : Math.floor((100 * used) / maximum);
}

function shareMark(limit: Limit): JSX.Element {
  const percent = percentOf(limit);
  return <Mark look={percent >= WARNING_PERCENT ? "bad" : "good"}>{amount(percent, "percent")}</Mark>;
}
