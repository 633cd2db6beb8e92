// What went wrong, in the user's language where the error's code is known.

import { t } from "../words/messages";

/** By the codes of docs/reference/errors.md. */
const KNOWN = {
  1012: "errorRate",
  3001: "errorNoAccount",
  3002: "errorTaken",
  3003: "errorDisabled",
  3011: "errorRefused",
  3012: "errorBlocked",
  3014: "errorNoGroup",
  3019: "errorBanned",
  3020: "errorMuted",
  3027: "errorTooLate",
  3040: "errorPassword",
  3041: "errorSignUp",
} as const;

/** The words for a refusal with this code, or else the server's own. */
export function refusalText(code: unknown, message: string): string {
  const key = KNOWN[Number(code) as keyof typeof KNOWN];
  if (key !== undefined) return t(key);
  return message.charAt(0).toUpperCase() + message.slice(1).replace(/(?<![.!?。؟])$/, ".");
}

/** The words for anything that was thrown. */
export function failureText(error: unknown): string {
  // A part of the page that cannot be loaded is a TypeError, and a server that does not answer has the status 0.
  const isOffline = error instanceof TypeError || (error instanceof Error && "status" in error && error.status === 0);
  if (isOffline || !(error instanceof Error)) return t("errorOffline");
  return refusalText("code" in error ? error.code : undefined, error.message);
}
