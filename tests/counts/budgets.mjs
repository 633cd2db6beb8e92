// What a unit of each hot path may cost a development build. `node tests/counts/print.mjs` prints what it does cost.
//
// A budget is the count itself, so that one more fails. Those of `packet` and `batch` have room, because their counts
// vary a little with the timers of RTCP and QUIC, but less than one for each packet or message.

export const BUDGETS = {
  packet: { allocations: 0.9, systemCalls: 1.35, wakeUps: 1 },
  message: { allocations: 152, systemCalls: 5, wakeUps: 5 },
  batch: { allocations: 5017, systemCalls: 60, wakeUps: 40 },
  join: { allocations: 1612, systemCalls: 19, wakeUps: 8 },
  segment: { allocations: 177, systemCalls: 60, wakeUps: 60 },
  viewer: { allocations: 8, systemCalls: 5, wakeUps: 2 },
};
