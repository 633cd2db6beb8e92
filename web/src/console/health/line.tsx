// The line of health above every tab, and the sums in the header.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { type Api, problemOf } from "../../core/api";
import { PREFIX } from "../../core/base";
import { t } from "../../words/console";
import { ago, short } from "../kit/format";
import { usePolled } from "../kit/tab";
import { baseOf, type Finding, type Health, wordsOf } from "./model";

/** Each verdict costs every node a look at all its metrics. */
const EVERY_MS = 4_000;

/** The cluster's health, or why it is not known. An old verdict is never shown as the present one. */
export function useHealth(api: Api): [health: Health | undefined, problem: unknown] {
  const [problem, setProblem] = useState<unknown>();
  const load = async (): Promise<Health> => {
    const health = await api.get<Health>("/v1/health");
    // The console goes on with these when the node that served it fails.
    api.know(
      health.nodes.flatMap(({ node, http, linked }) => (linked && node !== health.node ? (baseOf(http) ?? []) : [])),
    );
    return health;
  };
  const [health] = usePolled(load, [], setProblem, EVERY_MS);
  return [problem === undefined ? health : undefined, problem];
}

interface LineProps {
  health: Health | undefined;
  problem: unknown;
  /** Lists the other findings too, and not only their number. */
  isOpen: boolean;
}

/** That all is well, or the worst finding and what to do. */
export function HealthLine({ health, problem, isOpen }: LineProps): JSX.Element {
  const [worst, ...others] = health?.findings ?? [];
  const failure = problem === undefined ? undefined : problemOf(problem);
  const [text, action] = failure
    ? [t("healthUnknown", { cause: failure.title }), failure.advice]
    : worst
      ? wordsOf(worst)
      : [t(health ? "allIsWell" : "loading"), ""];

  return (
    <section class="health" aria-label={t("health")}>
      <p
        class={`finding ${failure ? "critical" : (health?.status ?? "")}`}
        role="status"
        title={health && t("seenBy", { node: String(health.node) })}
      >
        <strong>{text}</strong> <span>{action}</span> <ManualLink finding={worst} />{" "}
        {!isOpen && others.length > 0 && <a href="#overview">{t("moreFindings", { count: others.length })}</a>}
      </p>
      {isOpen && others.length > 0 && (
        <ul>
          {others.map((finding) => (
            <li key={finding.text} class={`finding ${finding.severity}`}>
              <strong>{wordsOf(finding)[0]}</strong> <span>{wordsOf(finding)[1]}</span> <ManualLink finding={finding} />
            </li>
          ))}
        </ul>
      )}
    </section>
  );
}

function ManualLink({ finding }: { finding: Finding | undefined }): JSX.Element | null {
  if (!finding?.manual) return null;
  return (
    <a href={`${PREFIX}${finding.manual}`} target="_blank" rel="noopener">
      {t("findingManual")}
    </a>
  );
}

/** The cluster in a few numbers. */
export function Sums({ health }: { health: Health | undefined }): JSX.Element {
  const sums: [string, string | undefined][] = [
    [t("leader"), health && (health.leader === null ? t("none") : t("nodeNumber", { node: String(health.leader) }))],
    [
      t("tabNodes"),
      health && t("someOf", { some: health.nodes.filter(({ linked }) => linked).length, all: health.nodes.length }),
    ],
    [t("tabRooms"), health && short(health.rooms)],
    [t("participants"), health && short(health.participants)],
    [t("viewers"), health && short(health.viewers)],
    [t("lastBackup"), health?.lastBackup ? ago(health.lastBackup.ageSeconds) : undefined],
  ];

  return (
    <dl class="sums">
      {sums.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value ?? "–"}</dd>
        </div>
      ))}
    </dl>
  );
}
