// Why somebody waits to come in, in the page's language.

import type { Problem } from "../core/problem";
import { t as lobby } from "../words/lobby";
import { t } from "../words/no-host";

/** A host has to decide, has not come yet, or has ended the meeting. */
export type WaitReason = "waiting" | "noHost" | "hostEnded";

/** What somebody reads while they wait. */
export function waitingWords(reason: WaitReason): Problem {
  if (reason === "waiting") return { title: lobby("waiting"), advice: lobby("waitingAdvice") };
  return { title: t(reason), advice: t("noHostAdvice") };
}

/** What the user of this page is to read, from when they end the meeting for all until the call is over. */
export const ownEnd: { words: Problem | undefined } = { words: undefined };

/** What somebody reads whose call a host has ended for all. */
export function endedByHost(): Problem {
  const { words } = ownEnd;
  ownEnd.words = undefined;
  return words ?? { title: t("hostEnded"), advice: t("hostEndedAdvice") };
}
