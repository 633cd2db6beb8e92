// Why one cannot come into a room, in the page's language. The server's codes are in docs/reference/errors.md.

import type { Problem } from "../core/problem";
import { t } from "../words/lobby";

/** A refusal for which the page has words of its own. */
export type RefusalName =
  "locked" | "denied" | "removed" | "full" | "limitReached" | "notOpen" | "linkOver" | "unreachable";

const BY_CODE: Record<string, RefusalName> = {
  1073: "limitReached",
  2001: "notOpen",
  2002: "full",
  2020: "locked",
  2022: "denied",
};

/** What happened, and what to do. */
export function refusalProblem(name: RefusalName): Problem {
  return { title: t(name), advice: t(`${name}Advice`) };
}

/** The page's words for a code such as `2002 RoomFull`, if it has any. */
export function problemOfCode(code: string | undefined): Problem | undefined {
  const name = BY_CODE[code?.split(" ")[0] ?? ""];
  return name === undefined ? undefined : refusalProblem(name);
}
