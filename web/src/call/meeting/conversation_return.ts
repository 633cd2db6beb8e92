// The way back from a conversation's call that has ended against the user's will, or does not let them in.

import { ConnectionError, ConnectionErrorReason, DisconnectReason } from "livekit-client";
import { ownBase } from "../../core/base";
import type { JoinFailure } from "../../join/admission";
import { keepForTab } from "../../join/invitation";
import type { CallEnd } from "../../messages/calls/end_notice";

/** The conversation whose call `room` is, by the page's address. */
export function conversationOf(room: string): string | undefined {
  const query = new URLSearchParams(location.search);
  return query.get("room") === room ? (query.get("chat") ?? undefined) : undefined;
}

/** Shows the conversation in this tab, which says why the call is over if there is an `end`. */
export function showConversation(room: string, conversation: string, end?: CallEnd): void {
  // The call's address joins by itself, and stays in the history.
  keepForTab(`invitation.${room}`, "");
  location.replace(`${ownBase()}/${end ? `?ended=${end}` : ""}#messages/${encodeURIComponent(conversation)}`);
}

/**
 * Returns to the conversation if `cause` is final: a disconnect reason, a failure of the admission, or the SDK's error.
 * It resolves only if the page stays.
 */
export async function returnIfOver(room: string, cause: unknown): Promise<void> {
  const conversation = conversationOf(room);
  const end = endOf(cause);
  if (conversation === undefined || end === undefined) return;

  // After a disconnect the guard steps back from its entry, the only one with a state. That would cancel the
  // navigation.
  if (typeof cause === "number" && history.state !== null) {
    await new Promise((resolve) => window.addEventListener("popstate", resolve, { once: true }));
  }
  showConversation(room, conversation, end);
  await new Promise(() => {});
}

function endOf(cause: unknown): CallEnd | undefined {
  if (cause instanceof ConnectionError) {
    if (cause.reason === ConnectionErrorReason.LeaveRequest) return endOf(cause.context);
    return cause.status !== undefined && [401, 403, 404].includes(cause.status) ? "refused" : undefined;
  }
  switch (cause) {
    case DisconnectReason.PARTICIPANT_REMOVED:
      return "removed";
    case DisconnectReason.DUPLICATE_IDENTITY:
      return "elsewhere";
    case DisconnectReason.ROOM_DELETED:
    case DisconnectReason.ROOM_CLOSED:
      return "over";
    default: {
      const failure = cause as JoinFailure | undefined;
      return failure?.kind === "token" || (failure?.kind === "problem" && failure.isFinal) ? "refused" : undefined;
    }
  }
}
