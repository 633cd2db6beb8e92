// Why a request about owned rooms or recordings has failed, in the page's language.

import { problemText, Refusal } from "../core/api";
import type { Problem } from "../core/problem";
import { t } from "../words/short-link";

/** By the codes of docs/reference/errors.md. */
const CAUSES = {
  1012: "tooOften",
  1013: "gone",
  2001: "gone",
  2005: "stillRuns",
  3007: "mayNotOwn",
  3031: "tooMany",
} as const;

/** What happened and what to do. The title of a known cause says both. */
export function problemOf(error: unknown): Problem {
  if (!(error instanceof Refusal) || error.status === 0) return { title: t("unreachable"), advice: "" };
  if (error.status === 401) return { title: t("signedOut"), advice: "" };

  const cause = (CAUSES as Record<string, (typeof CAUSES)[keyof typeof CAUSES] | undefined>)[error.code ?? ""];
  return cause === undefined ? { title: t("failed"), advice: problemText(error) } : { title: t(cause), advice: "" };
}
