// Why a request on the socket has failed.

import type { WireError } from "./wire.js";

/** An `error` answer, or the end of the link before an answer came. */
export class RequestError extends Error {
  constructor(
    /** The code of docs/reference/errors.md; 0 if the client itself has given up. */
    readonly code: number,
    readonly errorName: string,
    message: string,
    /** Whether the request may have taken effect all the same. */
    readonly isOutcomeUnknown = false,
  ) {
    super(message);
  }
}

export function refusal({ code = 0, name = "", message = "The server refused.", unknown }: WireError): RequestError {
  return new RequestError(code, name, message, unknown);
}

export function ended(isOutcomeUnknown = false): RequestError {
  return new RequestError(0, "Ended", "The connection ended.", isOutcomeUnknown);
}

export function tooMuch(): RequestError {
  return new RequestError(0, "TooMuch", "Too much waits to be sent.");
}

export function outcomeUnknown(): RequestError {
  return new RequestError(
    0,
    "OutcomeUnknown",
    "A response was lost, so the request may or may not have taken effect.",
    true,
  );
}

/** Whether a request failed with the error of this name. */
export function isError(error: unknown, name: string): boolean {
  return error instanceof RequestError && error.errorName === name;
}

/** Whether a request failed because the link has ended. */
export function isEnded(error: unknown): boolean {
  return isError(error, "Ended");
}
