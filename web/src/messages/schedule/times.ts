// The times of scheduled messages, in Unix milliseconds. Pure: `now` is the server's, as a device's clock may be wrong.

const MINUTE_MS = 60_000;
/** The server's limit. */
const AHEAD_MS_MAX = 365 * 24 * 60 * MINUTE_MS;
const MORNING_HOUR = 9;

/** A time as the value of a `datetime-local` field, in the device's time zone. */
export function fieldValue(at: number): string {
  return new Date(at - new Date(at).getTimezoneOffset() * MINUTE_MS).toISOString().slice(0, 16);
}

export function inAnHour(now: number): number {
  return now + 60 * MINUTE_MS;
}

export function tomorrowMorning(now: number): number {
  const date = new Date(now);
  date.setDate(date.getDate() + 1);
  return date.setHours(MORNING_HOUR, 0, 0, 0);
}

/** Why a message cannot be scheduled for `at`. The server would send one whose time has passed at once. */
export function timeProblem(at: number, now: number): "timePassed" | "timeTooFar" | undefined {
  if (at > now + AHEAD_MS_MAX) return "timeTooFar";
  return at > now ? undefined : "timePassed";
}

/** Whether the user, who reads the device's clock, would misjudge how far away a time is. */
export function isClockWrong(deviceNow: number, now: number): boolean {
  return Math.abs(deviceNow - now) > 2 * MINUTE_MS;
}
