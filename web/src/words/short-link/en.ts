// Texts of short links, and the refusals of requests about owned rooms.

export const en = {
  unknownLink: "This link leads to no meeting.",
  unknownLinkAdvice: "Check its spelling. If it is right, it was replaced: ask the host for the new one.",
  offerSignIn: "Have an account? Sign in.",
  youHost: "This is your room. You join as its host.",
  verifiedName: "You are signed in, so you join under your account’s name.",
  loginEnded: "You were signed out.",
  loginEndedAdvice: "The meeting goes on. Sign in to host it again.",
  calendarFile: "Add to calendar",
  nextMeeting: "Next meeting: {time}",
  signInHeading: "Sign in",
  lastingLink: "This link is the same for every meeting in this room. The room’s owner can replace it under Meetings.",
  otherLinks: "Links for hosts, or that expire",
  unreachable: "The server cannot be reached. Check your connection, then try again.",
  signedOut: "Your access has ended. Load the page again.",
  tooOften: "There were too many attempts. Wait a minute, then try again.",
  gone: "This no longer exists. Load the page again.",
  stillRuns: "Stop the recording and the live stream first.",
  mayNotOwn:
    "Your account may not start meetings. The operator of this service can allow that. You can still join the meetings of others.",
  tooMany: "A limit is reached. Delete a room that you no longer need, or ask the operator.",
  failed: "That did not work.",
  signedOutInLobby: "Load the page again, to sign in or to join as a guest.",
} as const;
