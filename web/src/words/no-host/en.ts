// Texts for guests whose host has not come yet, or has ended the meeting.

export const en = {
  hostEnded: "The host ended the meeting.",
  hostEndedAdvice: "It is over for everybody. You can close this page.",
  noHost: "The host is not here yet.",
  noHostAdvice: "Keep this page open. You will join as soon as a host is here.",
} as const;
