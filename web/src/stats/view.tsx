// The statistics panel.

import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { locale } from "../core/words";
import { t } from "../words/meeting";
import type { Stats, StatsRow } from "./collect";
import type { Path } from "./read";

/** How often the metrics are taken. */
const PERIOD_MS = 1_000;

const SOURCES = ["camera", "microphone", "screen_share", "screen_share_audio", "audio", "video"] as const;

/** The panel. It asks for metrics only while it is shown. */
export function StatsPanel({ collect }: { collect(): Promise<Stats> }): JSX.Element {
  const [stats, setStats] = useState<Stats>();

  useEffect(() => {
    const refresh = () => void collect().then(setStats);
    refresh();
    const timer = setInterval(refresh, PERIOD_MS);
    return () => clearInterval(timer);
  }, [collect]);

  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls, and has nothing else that takes the focus.
    <div class="stats" tabIndex={0}>
      <p class="stats-path">{pathText(stats?.path)}</p>
      <Rows title={t("received")} rows={stats?.received ?? []} />
      <Rows title={t("sent")} rows={stats?.sent ?? []} />
    </div>
  );
}

function Rows({ title, rows }: { title: string; rows: StatsRow[] }): JSX.Element {
  return (
    <section>
      <h3>{title}</h3>
      {rows.length === 0 && <p class="empty">{t("nothing")}</p>}
      <ul>
        {rows.map((row) => (
          <li key={row.key}>
            <strong>
              <bdi>{row.who}</bdi> · {sourceText(row.what)} {row.figures.rid}
            </strong>
            <Facts facts={mainFacts(row)} />
            <Facts facts={detailFacts(row)} />
          </li>
        ))}
      </ul>
    </section>
  );
}

/** Each fact runs in its own direction: units are Latin in every language. */
function Facts({ facts }: { facts: (string | undefined)[] }): JSX.Element {
  const known = facts.filter((fact) => fact !== undefined);
  return <span>{known.flatMap((fact, index) => [index > 0 && " · ", <bdi>{fact}</bdi>])}</span>;
}

function sourceText(what: string): string {
  const source = SOURCES.find((one) => one === what);
  return source === undefined ? what : t(`source_${source}`);
}

function pathText(path: Path | undefined): JSX.Element | string {
  if (path === undefined) return t("noPath");
  return <Facts facts={[t("path"), path.protocol?.toUpperCase(), path.candidates, roundTripText(path.roundTrip)]} />;
}

function mainFacts({ video, figures }: StatsRow): (string | undefined)[] {
  const { kilobits, size, fps, loss } = figures;
  const picture = size === undefined || fps === undefined ? size : `${size} @ ${Math.round(fps)}`;
  return [
    kilobits === undefined ? "…" : bitrateText(kilobits),
    video ? picture : undefined,
    t("loss", { percent: loss === undefined ? "–" : decimals(loss, 1) }),
  ];
}

function detailFacts({ figures }: StatsRow): (string | undefined)[] {
  const { codec, jitter, roundTrip, limited } = figures;
  const jitterText = jitter === undefined ? undefined : t("jitter", { ms: Math.round(jitter) });
  const limit = limited === "cpu" || limited === "bandwidth" ? limited : "other";
  return [codec, jitterText, roundTripText(roundTrip), limited === undefined ? undefined : t(`limited_${limit}`)];
}

function roundTripText(milliseconds: number | undefined): string | undefined {
  return milliseconds === undefined ? undefined : t("roundTrip", { ms: Math.round(milliseconds) });
}

/** A bit rate, for display. */
export function bitrateText(kilobits: number): string {
  return kilobits >= 1000 ? `${decimals(kilobits / 1000, 2)} Mbit/s` : `${decimals(kilobits, 0)} kbit/s`;
}

function decimals(value: number, digits: number): string {
  return value.toLocaleString(locale(), { minimumFractionDigits: digits, maximumFractionDigits: digits });
}
