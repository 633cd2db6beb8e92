// Stream availability check, by the status of its HTTP-FLV endpoint.

import { refusal } from "../core/api";
import { ownBase } from "../core/base";
import type { Problem } from "../core/problem";
import { t } from "../words/watch";
import { streamUrl, withParameter, type Place } from "./place";

/** The answer must begin within this. */
const ANSWER_MS = 5_000;

/** The result of the check. */
export type Answer =
  | { kind: "live" }
  /** It has not been published yet, as far as the server knows. */
  | { kind: "waiting" }
  | { kind: "ended" }
  | { kind: "refused"; problem: Problem }
  /** The server is unreachable or overloaded. */
  | { kind: "away" };

/** Queries the endpoint. */
export async function knock(place: Place): Promise<Answer> {
  const gone = new AbortController();
  const timer = setTimeout(() => gone.abort(), ANSWER_MS);
  try {
    // For a browser, the node would start to transcode Opus.
    const url = withParameter(streamUrl(ownBase(), place, "flv"), "audio=opus");
    const answer = await fetch(url, { signal: gone.signal, cache: "no-store" });
    return readAnswer(answer.status, answer.ok ? "" : await answer.text());
  } catch {
    return { kind: "away" };
  } finally {
    clearTimeout(timer);
    // The response body never ends.
    gone.abort();
  }
}

/** Reads an answer. */
export function readAnswer(status: number, body: string): Answer {
  if (status === 200) return { kind: "live" };
  if (status === 404) return { kind: "waiting" };
  if (status === 410) return { kind: "ended" };
  if (status !== 401 && status !== 403) return { kind: "away" };
  // The server's reason is in English, and is meant for the signer of URLs.
  const { code } = refusal(status, body);
  // The stream's application has reached a limit, or is suspended.
  const cause = code === "1073" || code === "1074" ? "withheld" : "refused";
  const problem = { title: t(cause), advice: t(`${cause}Advice`) };
  return { kind: "refused", problem: code === undefined ? problem : { ...problem, code } };
}
