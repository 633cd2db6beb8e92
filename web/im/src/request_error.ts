// Why a request on the socket has failed.

import { ChatError } from "./chat_error.js";
import type { WireError } from "./wire.js";

/** An `error` answer, or the end of the link before an answer came. */
export class RequestError extends ChatError {
  declare readonly code: number;

  constructor(
    code: number,
    name: string,
    message: string,
    readonly isOutcomeUnknown = false,
    remedy?: string,
    retryAfterMs?: number,
  ) {
    super(name, code, message, remedy, retryAfterMs);
  }
}

export function refusal(error: WireError): RequestError {
  const { code = 0, name = "", message = "The server refused.", unknown, remedy } = error;
  return new RequestError(code, name, message, unknown, remedy, error.waitMs ?? error.retryAfterMs);
}

export function ended(isOutcomeUnknown = false): RequestError {
  return new RequestError(0, "Ended", "The connection ended.", isOutcomeUnknown, "Connect again.");
}

export function tooMuch(): RequestError {
  return new RequestError(0, "TooMuch", "Too much waits to be sent.", false, "Try again later.");
}

export function outcomeUnknown(): RequestError {
  return new RequestError(
    0,
    "OutcomeUnknown",
    "A response was lost, so the request may or may not have taken effect.",
    true,
    "Check before you repeat it.",
  );
}

/** Whether a request failed with the error of this name. */
export function isError(error: unknown, name: string): boolean {
  return error instanceof ChatError && error.name === name;
}

/** Whether a request failed because the link has ended. */
export function isEnded(error: unknown): boolean {
  return isError(error, "Ended");
}
