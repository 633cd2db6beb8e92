// The lifetimes that the Invite dialog offers for a link. Pure.

export const DAY_S = 86_400;
export const LIFETIME_S_MAX = 30 * DAY_S;

const LIFETIMES_S = [3_600, DAY_S, 7 * DAY_S, LIFETIME_S_MAX];
/** A link that ends this much early still counts as lasting its time. */
const TOLERANCE_S = 300;

export interface Lifetime {
  seconds: number;
  /** It is all the time that the host has left, and no round number. */
  isRemainder: boolean;
}

/** What a host whose own access ends in `remainingS` can give, the shortest first. Never empty. */
export function lifetimesWithin(remainingS: number): Lifetime[] {
  // A device's wrong clock must not lead to a lifetime that the server refuses.
  const limitS = remainingS < 1 ? DAY_S : Math.min(Math.ceil(remainingS), LIFETIME_S_MAX);
  const round = LIFETIMES_S.filter((seconds) => seconds <= limitS + TOLERANCE_S);
  const lifetimes = round.map((seconds) => ({ seconds, isRemainder: false }));

  const reachesLimit = round.some((seconds) => seconds >= limitS - TOLERANCE_S);
  return reachesLimit ? lifetimes : [...lifetimes, { seconds: limitS, isRemainder: true }];
}
