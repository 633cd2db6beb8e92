// Texts of the dialogs for scheduled messages.

export const en = {
  scheduledMessages: "Scheduled messages",
  noneScheduled: "No messages are scheduled in this chat.",
  schedule: "Schedule",
  sendAt: "Date and time",
  inAnHour: "In an hour",
  tomorrowMorning: "Tomorrow morning",
  sendNow: "Send now",
  change: "Change",
  cancelSending: "Cancel sending",
  reallyCancel: "Really delete it?",
  notSent: "Not sent: {reason}",
  timePassed: "This time has passed. Choose a later one.",
  timeTooFar: "A message can be scheduled at most a year ahead.",
  clockWrong: "This device's clock is wrong. It is now {time}.",
  textMissing: "The message has no text.",
  tooMany: "Too many messages are scheduled. Send or cancel one first.",
  alreadySent: "This message has already been sent.",
} as const;
