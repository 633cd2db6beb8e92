// Retries of a host's requests, so that acting on a whole class does not stop half way.

import { Refusal } from "../core/api";

const PAUSE_MS = 500;
/** By HTTP status: no answer in time, and over the rate limit. */
const ATTEMPTS_MAX: Record<number, number> = { 0: 3, 429: 10 };

/** `request` must be idempotent: one that got no answer may have taken effect. */
export async function withRetries(request: () => Promise<unknown>): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      await request();
      return;
    } catch (error) {
      if (!(error instanceof Refusal) || attempt >= (ATTEMPTS_MAX[error.status] ?? 1)) throw error;
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    }
  }
}
