// Fields that several of the tabs' forms have.

import type { JSX } from "preact";
import { locale } from "../../core/words";
import { t } from "../../words/console-share";
import { Field, options } from "./controls";

const HOUR_S = 3_600;
const DAY_S = 24 * HOUR_S;

/** The field `seconds`: how long a link lasts. It offers an hour and these numbers of `days`, and begins at one day. */
export function LifetimeField({ days }: { days: number[] }): JSX.Element {
  const text = (count: number, unit: string) =>
    count.toLocaleString(locale(), { style: "unit", unit, unitDisplay: "long" });
  const lifetimes: [string, string][] = [
    [String(HOUR_S), text(1, "hour")],
    ...days.map((count): [string, string] => [String(count * DAY_S), text(count, "day")]),
  ];

  return (
    <Field label={t("validFor")}>
      <select name="seconds">{options(lifetimes, String(DAY_S))}</select>
    </Field>
  );
}
