// Texts of the chat in a call and beside a stream.

export const en = {
  messages: "Messages",
  message: "Message",
  placeholder: "Message to everybody",
  tooLong: "The message is too long: {length} of {max} characters.",
  send: "Send",
  you: "You",
  emptyUnkept: "No messages yet. They go to everybody who is here now, and are kept nowhere.",
  emptyKept: "No messages yet. They go to everybody here; who comes later sees the newest of them.",
  notSent: "The message was not sent. Try again.",
  onAir: "On air: the stream's viewers read what you write here.",
  onlyHostsWrite: "Only hosts may write here now.",
  chatOf: "Chat of this room: {room}",
  placeholderRoom: "Message to this room",
  viewer: "Viewer",
  deleteOf: "Delete the message of {name}",
  notDeleted: "The message was not deleted. Try again.",
} as const;
