// User-facing messages for the SDK's connection errors and disconnect reasons.

import { ConnectionError, ConnectionErrorReason, DisconnectReason } from "livekit-client";
import { codeText, parseBody, reason, sentence, type Problem } from "../core/problem";

/** What the SDK puts before the server's words. */
const SDK_PREFIX = /^could not establish signal connection:\s*/i;

/** Why the room could not be joined. */
export function joinProblem(error: unknown): Problem {
  if (!(error instanceof ConnectionError)) return { title: "The room could not be joined.", advice: reason(error) };
  switch (error.reason) {
    case ConnectionErrorReason.NotAllowed:
      return refused(error);
    case ConnectionErrorReason.LeaveRequest:
      return endProblem(error.context as DisconnectReason);
    case ConnectionErrorReason.ServerUnreachable:
    case ConnectionErrorReason.WebSocket:
      return { title: "The server cannot be reached.", advice: "Check your connection and whether the server runs, then try again." };
    case ConnectionErrorReason.Timeout:
      return { title: "The server took too long to answer.", advice: "Check your connection, then try again." };
    default:
      if (/pc|peer ?connection/i.test(error.message)) {
        return { title: "The media connection failed.", advice: "A firewall may block the media ports. Try another network." };
      }
      return { title: "The room could not be joined.", advice: reason(error) };
  }
}

/** Why the call ended, when the user did not leave by choice. */
export function endProblem(why: DisconnectReason | undefined): Problem {
  switch (why) {
    case DisconnectReason.DUPLICATE_IDENTITY:
      return { title: "You joined from somewhere else.", advice: "The same identity may be in a room only once." };
    case DisconnectReason.PARTICIPANT_REMOVED:
      return { title: "You were removed from the room.", advice: "Ask the host before you join again." };
    case DisconnectReason.ROOM_DELETED:
    case DisconnectReason.ROOM_CLOSED:
      return { title: "The room was closed.", advice: "Everybody has left it. You can open it again by joining." };
    case DisconnectReason.SERVER_SHUTDOWN:
      return { title: "The server is going down.", advice: "Join again in a moment." };
    default:
      return { title: "The connection was lost.", advice: "Check your network, or wait for the server to come back." };
  }
}

/** Whether joining again by itself is right after this end. */
export function endsForGood(why: DisconnectReason | undefined): boolean {
  switch (why) {
    case DisconnectReason.CLIENT_INITIATED:
    case DisconnectReason.DUPLICATE_IDENTITY:
    case DisconnectReason.PARTICIPANT_REMOVED:
    case DisconnectReason.ROOM_DELETED:
    case DisconnectReason.ROOM_CLOSED:
    case DisconnectReason.USER_REJECTED:
      return true;
    default:
      return false;
  }
}

function refused(error: ConnectionError): Problem {
  const { text, code } = splitCode(error.message.replace(SDK_PREFIX, ""));
  const body = parseBody(text);
  const problem: Problem = { title: "The server did not let you in.", advice: sentence(body.detail ?? body.message ?? body.title ?? text) };
  const known = code ?? codeText(body) ?? (error.status === undefined ? undefined : `HTTP ${error.status}`);
  return known === undefined ? problem : { ...problem, code: known };
}

/** Takes a code such as `[1004 TokenForged]` off the end of what the server says. */
function splitCode(text: string): { text: string; code: string | undefined } {
  const found = /\s*\[(\d{4} \w+)\]\s*$/.exec(text);
  return found === null ? { text, code: undefined } : { text: text.slice(0, found.index), code: found[1] };
}
