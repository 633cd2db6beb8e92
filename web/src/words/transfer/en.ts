// Texts about giving a room or a stream to another account.

export const en = {
  heading: "Transfer to another account",
  transfer: "Transfer",
  newOwner: "New owner’s user name",
  newOwnerHint: "Type a name, and choose from the list",
  room: "A room goes with its whiteboard and recordings, and their links stay. Its call ends, and so do links for hosts and links that expire.",
  stream: "A stream goes with its recordings, and their links stay. It gets a new key, so a running broadcast ends.",
  youLose: "Only the new owner or an operator can give it back.",
  noAccount: "No account has this user name.",
  mayNotOwn: "The new owner must be allowed to start meetings. The operator of this service decides that.",
  blocked: "This account has blocked you.",
  isFull: "This account has too many rooms, streams or slides. Its user must delete some first.",
} as const;
