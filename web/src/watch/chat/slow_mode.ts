// Slow mode as a viewer's page expects it. The server enforces it.

import { locale } from "../../core/words";

/** The page knows the server's clock only roughly, and would rather wait too long than be refused. */
const SLACK_MS = 300;

/** The whole seconds until a viewer who last wrote at `writtenAt` may write again. Times are in milliseconds. */
export function secondsToWait(slowModeS: number, writtenAt: number, now: number): number {
  if (slowModeS === 0) return 0;
  const leftS = Math.ceil((writtenAt + slowModeS * 1_000 + SLACK_MS - now) / 1_000);
  return Math.max(0, Math.min(slowModeS, leftS));
}

/** A pause such as "30 sec" or "2 min". */
export function pauseText(seconds: number): string {
  const [count, unit] = seconds % 60 === 0 ? [seconds / 60, "minute"] : [seconds, "second"];
  return count.toLocaleString(locale(), { style: "unit", unit });
}
