// Texts of the hosts' tools, and the headings of the More menu.

export const en = {
  rules: "Rules for guests",
  rulesNote: "They apply at once, also in breakout rooms, and stay for the next meeting in this room.",
  onlyHostsShare: "Only hosts share their screen",
  onlyHostsWrite: "Only hosts write in the chat",
  onlyHostsDraw: "Only hosts, and those they choose, draw",
  mutedOnEntry: "Mute guests now and when they join; they can unmute",
  waitForHost: "Guests wait until a host is here",
  joinedMuted: "Guests join this call muted. You can unmute.",
  sharingClosed: "Only hosts may share a screen now.",
  makeCoHost: "Make co-host",
  unmakeCoHost: "Remove co-host role",
  youAreCoHost: "You are a co-host now. Your tools are under More.",
  youAreNoCoHost: "You are no longer a co-host.",
  stopCamera: "Turn off camera",
  stopScreen: "Stop screen share",
  cameraStoppedBy: "{name} turned off your camera.",
  screenStoppedBy: "{name} stopped your screen share.",
  cameraStopped: "A host turned off your camera.",
  screenStopped: "A host stopped your screen share.",
  endForAll: "End for all",
  endQuestion: "End the meeting for all?",
  endText:
    "Everybody is disconnected. Breakout rooms close, a live stream ends, and a recording stops and is kept. The chat ends, so save what you still need of it and of the whiteboard.",
  youEnded: "You ended the meeting.",
  youEndedAdvice: "It is over for everybody.",
  recordingAtOwner: "The room’s owner finds the recording on the start page, under Recordings.",
  recordingAtOperator: "The recording is kept. The operator of this server can give it to you.",
  endTextOwned:
    "Everybody is disconnected. Breakout rooms close, a live stream ends, and a recording stops. The chat ends, so save what you still need of it. The whiteboard stays, and the room’s owner finds the recordings on the start page.",
  downloadFirst:
    "To download the recording, stop it first and wait until it is ready. After the call, only the server’s operator can give it to you.",
  rename: "Rename",
  renameTitle: "Rename {name}",
  newName: "New name",
  renameNote: "Everybody sees this name until the meeting ends.",
} as const;
