// A conversation's call that connects ends the others of this browser, and mutes its meetings.

import { holdCall } from "../../core/open_calls";
import { t } from "../../words/meeting";
import type { CallContext, Feature } from "../features";
import { conversationOf } from "./conversation_return";

/** Each message is the room of a conversation's call that has connected. */
const CHANNEL = "stoa.chat_calls";

export function oneMicrophone({ room, leave, say }: CallContext, mute: () => void): Feature {
  const isChatCall = conversationOf(room.name) !== undefined;
  const release = holdCall(isChatCall ? "chat" : "meeting");
  const channel = new BroadcastChannel(CHANNEL);

  channel.onmessage = ({ data: otherRoom }: MessageEvent<string>) => {
    // The server ends the first of two visits to one room. Hanging up would end the call for the partner too.
    if (otherRoom === room.name) return;

    const wasHeard = room.localParticipant.isMicrophoneEnabled;
    // Leaving may ask first, in a tab that nobody looks at.
    mute();
    if (isChatCall) leave();
    else if (wasHeard) say(t("mutedForCall"));
  };
  if (isChatCall) channel.postMessage(room.name);

  return {
    close: () => {
      channel.close();
      release();
    },
  };
}
