// Live streams as the API has them. Zeros and empty texts are left out.

import type { Schemas } from "../../schemas";

export type LiveStream = Schemas["LiveStream"];
export type Session = Schemas["StreamSession"];

/** The viewers of one minute. */
export type Minute = Schemas["StreamMinute"];

export function streamPath(stream: string): string {
  return `/v1/streams/${encodeURIComponent(stream)}`;
}
