// What the console makes for others: accounts, invite links, stream keys, and links to streams and assets.

export const en = {
  copy: "Copy",
  copied: "Copied.",
  notCopied: "Select the text and copy it yourself.",
  open: "Open",
  createLink: "Create link",
  validFor: "Valid for",

  createAccount: "Create account",
  userName: "User name",
  userNameHint: "Up to 64 Latin letters, digits and -_.@+=|~",
  displayName: "Display name (optional)",
  userTaken: "The user name {user} is taken.",
  userTakenAdvice:
    "Choose another, or reset the password if you have just created it. A deleted account keeps its name.",
  resetPassword: "Reset password",
  reallyReset: "Really reset, and end all logins?",
  passwordOf: "Password of {user}",
  loginPage: "Login page",
  passwordNote: "The password is shown only now. The user can change it after logging in.",

  anyRoom: "Any room, open or not",
  allRooms: "All rooms",
  linksAndKeys: "Links and stream keys",
  inviteLinks: "Invite links",
  linkFor: "Link for",
  hosts: "Hosts",
  guests: "Guests",
  hostLink: "Link for hosts",
  guestLink: "Link for guests",
  hostLinkNote:
    "Anybody who has this link is a host until {time}, and can admit, remove, record and invite. It is shown only now.",
  guestLinkNote: "Anybody who has this link can join until {time}, without an account. It is shown only now.",
  hostRevoke: "Revoke all hosts’ links",
  guestRevoke: "Revoke all guests’ links",
  reallyRevoke: "Really revoke?",
  hostRevoked: "The hosts’ links no longer work.",
  guestRevoked: "The guests’ links no longer work.",
  participantsStay: "People who are in the call stay until you remove them.",

  streamKeys: "Stream keys",
  streamKeysAbout:
    "With a stream key, an encoder such as OBS sends into this room. What it sends is also a live stream, whose watch page shows nobody else in the room.",
  keysAreInRooms: "Create a stream key for OBS under Rooms",
  nameInCall: "Name in the call",
  createKey: "Create stream key",
  noKeys: "This room has no stream key.",
  state: "State",
  created: "Created",
  showKey: "Show key",
  hideKey: "Hide key",
  delete: "Delete",
  reallyDelete: "Really delete?",
  server: "Server",
  streamKey: "Stream key",
  keyNote:
    "In OBS, open Settings, then Stream, and choose the service Custom. Anybody who has the key can send into this room until you delete it.",
  whipKeyNote:
    "In OBS, choose the service WHIP, and enter the key as the bearer token. Anybody who has the key can send into this room until you delete it.",
  keyUnreadable: "This key still works, but cannot be shown: the API key that created it was removed.",

  watchPage: "Watch page",
  viewerLink: "Link for viewers",
  viewerLinkNote:
    "Anybody who has this link can watch this stream and what is recorded of it until {time}, without an account.",
  viewerLinkOpenNote: "Playback is open on this server: anybody who knows the stream’s name can watch, at any time.",
  streamHostLink: "Link for a host",

  share: "Share",
  playerPage: "Link to the player page",
  assetLinkOpenNote:
    "Playback is open on this server: anybody who has this link can play this asset, until it is blocked or deleted.",
  assetLinkNote:
    "Anybody who has this link can play this asset and open its files until {time}, without an account. To end that sooner, block or delete the asset.",
  assetExpiresSooner: "The asset is set to expire before that, on {time}.",
  uploading: "Uploading {name}…",
  uploaded: "{name} was uploaded.",
  notUploaded: "{name} was not uploaded. The cause is at the top of the page.",

  keysOfAnyStream: "Open any name to get its key for OBS and its links. The stream need not exist yet.",
  keyAndLinks: "Stream key and links",
  encoderKey: "Key for OBS",
  obsSettings: "In OBS, open Settings, then Stream, and choose the service Custom.",
  encoderKeyNote: "Anybody who has the key can begin this stream until {time}. To end that sooner, ban the stream.",
  encoderKeyOpenNote: "Publishing is open on this server: anybody who knows the stream’s name can send it.",
  streamHostLinkNote:
    "Until {time}, anybody who has this link can also edit the page, write as its host and moderate its chat. That ends sooner if you stop being an admin. It is shown only now.",
  streamHostRevoked: "The hosts’ links now only play the stream.",
  streamChat: "Mutes and bans in the chat",
  nobodyRestricted: "Nobody is muted or banned.",
  chatName: "Name",
  chatIdentity: "Identity",
  chatMuted: "muted",
  chatBanned: "banned",
  slowModeIs: "Slow mode: a viewer waits {pause} between two messages.",
  endSlowMode: "End slow mode",

  whatToCreate: "Key or link",
  create: "Create",
} as const;
