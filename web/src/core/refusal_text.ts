// The server's refusals in the page's language. The server itself speaks only English.

import { t } from "../words/refusals";

/** By the codes of docs/reference/errors.md. */
const CAUSES = {
  1001: "accessEnded",
  1002: "accessEnded",
  1003: "accessEnded",
  1004: "accessEnded",
  1005: "accessEnded",
  1006: "notAllowed",
  1007: "notAllowed",
  1010: "badInput",
  1011: "tooLarge",
  1012: "tooOften",
  1013: "gone",
  1073: "limitReached",
  2001: "gone",
  3004: "accessEnded",
  3007: "notAllowed",
  3016: "notMember",
  3017: "alreadyMember",
  3025: "gone",
  3026: "gone",
  3030: "badLength",
  3031: "tooMany",
  5011: "notYet",
} as const;

/** The words for a common code, and for any other a sentence that names it. */
export function translatedRefusal(code: string): string {
  const cause = CAUSES[Number(code) as keyof typeof CAUSES];
  return cause === undefined ? t("other", { code }) : t(cause);
}
