// What the login forms share.

import { ApiError } from "@stoa/im";
import { h } from "../../core/dom";
import type { Problem } from "../../core/problem";
import { t } from "../../words/login";
import { language } from "../../core/words";
import { failureText, hasOwnWords } from "../failure";

const PASSWORD_WRONG = 3040;

/** The field for a user name. It takes outer spaces, which phones add after a word and the forms trim. */
export function userInput(): HTMLInputElement {
  return h("input", { attrs: { type: "text", name: "username", autocomplete: "username", autocapitalize: "none", autocorrect: "off", spellcheck: "false", pattern: " *[A-Za-z0-9\\-_.@+=\\|~]{1,64} *", required: "", title: t("userNameHint") } });
}

/** A failed request, for display. */
export function problemOf(error: unknown): Problem {
  if (!(error instanceof ApiError) || error.status === 0) return { title: failureText(error), advice: "" };
  // The server's advice is in English.
  const action = language() === "en" && !hasOwnWords(error.code) ? error.remedy : "";
  const advice = error.retryAfterMs === undefined ? action : t("tryAgainIn", { time: duration(error.retryAfterMs) });
  // The number is for the operator, who can do nothing about a wrong password.
  const isServerFault = error.status >= 500 && error.code !== undefined;
  return { title: failureText(error), advice, ...(isServerFault ? { code: String(error.code) } : {}) };
}

/** A failed login of `user`, for display. */
export function loginProblem(error: unknown, user: string): Problem {
  const problem = problemOf(error);
  const mayBeCapitals = error instanceof ApiError && error.code === PASSWORD_WRONG && /[A-Z]/.test(user);
  return mayBeCapitals ? { ...problem, advice: problem.advice || t("capitalsMatter") } : problem;
}

/** A time to wait, rounded up. */
export function duration(ms: number): string {
  const seconds = Math.ceil(ms / 1_000);
  if (seconds < 100) return t("seconds", { count: seconds });
  return seconds < 6_000 ? t("minutes", { count: Math.ceil(seconds / 60) }) : t("hours", { count: Math.ceil(seconds / 3_600) });
}
