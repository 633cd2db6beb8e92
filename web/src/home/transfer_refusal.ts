// Why a room or a stream could not be transferred, in the page's language.

import { Refusal } from "../core/api";
import { t } from "../words/transfer";

/** By the codes of docs/reference/errors.md. Elsewhere, they are about the user's own account. */
const CAUSES: Record<string, "noAccount" | "mayNotOwn" | "blocked" | "isFull" | undefined> = {
  400: "noAccount",
  3001: "noAccount",
  3007: "mayNotOwn",
  3012: "blocked",
  3031: "isFull",
};

/** `undefined` for an error that is not about the new owner. */
export function transferRefusal(error: unknown): string | undefined {
  if (!(error instanceof Refusal)) return undefined;
  // A name with a space is refused as malformed.
  const cause = CAUSES[error.code ?? ""] ?? CAUSES[error.status];
  return cause && t(cause);
}
