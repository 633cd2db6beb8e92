// A call that was started from a conversation. Leaving returns there, and a private call ends for both.

import { type Room, RoomEvent } from "livekit-client";
import { keepForTab } from "../../join/invitation";
import { t } from "../../words/meeting";
import type { CallContext, Feature } from "../features";
import { conversationOf, showConversation } from "./conversation_return";

/** The RPC by which a page says that it leaves for good. To the server, a reload looks the same. */
const HANG_UP_METHOD = "stoa.hang_up";
/** How long hanging up waits for the other page to acknowledge it. */
const ACK_TIMEOUT_MS = 1_000;
/** How long somebody who is gone without hanging up has to come back. */
const GRACE_MS = 10_000;
/** The server rings for 45 s. This ends the wait where the messages page is not there to close the tab. */
const UNANSWERED_MS = 60_000;

/** Adds nothing to a call whose address names no conversation. */
export function conversationCall(call: CallContext): Feature {
  const { name, engine } = call.room;
  const conversation = conversationOf(name);
  if (conversation === undefined) return {};

  // A reload joins again, and the first token does not last as long as a call may.
  engine.on("tokenRefreshed", (token) => keepForTab(`invitation.${name}`, token));

  const feature = conversation.startsWith("c:") ? privateCall(call) : {};
  return {
    ...feature,
    leaving: () => {
      // Once the call is over, its guard steps back in the history. That would cancel an earlier navigation.
      window.addEventListener("popstate", () => returnTo(name, conversation), { once: true });
      return feature.leaving?.();
    },
  };
}

function privateCall({ room, leave }: CallContext): Feature {
  let wasAnswered = room.remoteParticipants.size > 0;
  let hasHungUp = false;
  let timer: ReturnType<typeof setTimeout> | undefined;

  const leaveIfAlone = (): void => {
    clearTimeout(timer);
    wasAnswered ||= room.remoteParticipants.size > 0;
    // While this page reconnects, the SDK lists nobody else.
    const isAlone = room.state === "connected" && room.remoteParticipants.size === 0;
    const waitMs = wasAnswered ? GRACE_MS : UNANSWERED_MS;
    if (isAlone) timer = setTimeout(leave, hasHungUp ? 0 : waitMs);
  };

  room.registerRpcMethod(HANG_UP_METHOD, () => {
    hasHungUp = true;
    return Promise.resolve("");
  });
  room.on(RoomEvent.ParticipantConnected, () => {
    hasHungUp = false;
    leaveIfAlone();
  });
  room.on(RoomEvent.ParticipantDisconnected, leaveIfAlone);
  room.on(RoomEvent.ConnectionStateChanged, leaveIfAlone);
  leaveIfAlone();

  return {
    aloneText: () => t(wasAnswered ? "partnerGone" : "calling"),
    leaving: () => announceHangUp(room),
    close: () => clearTimeout(timer),
  };
}

async function announceHangUp({ localParticipant, remoteParticipants }: Room): Promise<void> {
  const acks = [...remoteParticipants.keys()].map((destinationIdentity) =>
    localParticipant.performRpc({ destinationIdentity, method: HANG_UP_METHOD, payload: "" }),
  );
  await Promise.race([Promise.allSettled(acks), new Promise((resolve) => setTimeout(resolve, ACK_TIMEOUT_MS))]);
}

/** Closes this tab if the one that opened it is still there, and else shows the conversation here. */
function returnTo(room: string, conversation: string): void {
  if (window.opener?.closed === false) window.close();
  if (!window.closed) showConversation(room, conversation);
}
