// What needs attention: all of it on the overview, and the worst above every other tab.

import { type ComponentChildren, createContext, type JSX } from "preact";
import { useState } from "preact/hooks";
import { type Api, problemOf } from "../../core/api";
import { PREFIX } from "../../core/base";
import { Icon } from "../../core/preact";
import { t } from "../../words/console";
import { usePolled } from "../kit/tab";
import { baseOf, type Finding, type Health, type Severity, wordsOf } from "./model";

/** Each verdict costs every node a look at all its metrics. */
const EVERY_MS = 4_000;

const LOOKS: Record<Severity, string> = { ok: "good", warning: "warning", critical: "bad" };

/** The present health, for the tabs; undefined while it is not known. */
export const HealthContext = createContext<Health | undefined>(undefined);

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

/** The findings with what to do. Only the overview says that there are none. */
export function HealthLine({ health, problem, isOpen }: LineProps): JSX.Element {
  const findings = health?.findings ?? [];
  const failure = problem === undefined ? undefined : problemOf(problem);
  const isWell = isOpen && health?.findings.length === 0;

  // The element stays while it is empty, so that screen readers announce the first finding.
  return (
    <div class="health" role="status" aria-label={t("health")} aria-atomic="false">
      {failure && (
        <Callout severity="critical" text={t("healthUnknown", { cause: failure.title })}>
          {failure.advice}
        </Callout>
      )}
      {isWell &&
        (health.lastBackup === null ? (
          <Callout severity="warning" text={t("wellWithoutBackup")} />
        ) : (
          <Callout severity="ok" text={t("allIsWell")} />
        ))}
      {(isOpen ? findings : findings.slice(0, 1)).map((finding) => (
        <Callout key={finding.text} severity={finding.severity} text={wordsOf(finding)[0]}>
          {wordsOf(finding)[1]} <ManualLink finding={finding} />{" "}
          {!isOpen && findings.length > 1 && (
            <a href="#overview">{t("moreFindings", { count: findings.length - 1 })}</a>
          )}
        </Callout>
      ))}
    </div>
  );
}

interface CalloutProps {
  severity: Severity;
  text: string;
  /** What to do. */
  children?: ComponentChildren;
}

function Callout({ severity, text, children }: CalloutProps): JSX.Element {
  return (
    <div class={`finding callout ${LOOKS[severity]}`}>
      <Icon name={severity === "ok" ? "check" : "warning"} />
      <p>
        <strong>{text}</strong> {children}
      </p>
    </div>
  );
}

function ManualLink({ finding }: { finding: Finding }): JSX.Element {
  return (
    <a href={`${PREFIX}${finding.manual}`} target="_blank" rel="noopener">
      {t("findingManual")}
    </a>
  );
}
