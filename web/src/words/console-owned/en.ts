// Texts of the console about rooms that accounts own.

export const en = {
  ownedRooms: "Rooms that accounts own",
  meetings: "Meetings",
  title: "Title",
  owner: "Owner",
  participants: "Participants",
  suspended: "suspended",
  remove: "Delete",
  reallyRemove: "Delete it with its recordings?",
  mayStartMeetings: "May start meetings",
  mark: "Allow meetings",
  unmark: "Forbid meetings",
  reallyUnmark: "End its meetings and stop its links?",
  mayOwn: "This account may own rooms, and record and stream in them.",
  mayNotOwn: "This account may not own rooms.",
  markIgnored: "The button has no effect while meetings.owners is “{value}”.",
  disableWarning:
    "{user} will be signed out. The links to their rooms, streams and recordings stop working until you enable the account again.",
  eraseWarning:
    "{user} will be erased for good, with their messages, files, calls, rooms, streams and recordings. Their groups pass to other members.",
  itsRooms: "Rooms: {titles}",
  itsStreams: "Streams: {titles}",
  itsRecordings: "Recordings: {number}",
  itsGroups: "Groups: {titles}. To choose the heir, first open “Groups”, and press “Members” and “Make owner”.",
  transferFirst: "To keep them and their links, first transfer them: press “Meetings” beside the account.",
  otherRoomsOfTitle:
    "These links are not for the rooms that accounts own under this title. For one of those, choose it:",
} as const;
