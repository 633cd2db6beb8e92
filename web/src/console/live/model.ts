// What the console reads of live streams; the OpenAPI document has all fields. Zeros and empty texts are left out.

export interface LiveStream {
  stream: string;
  live?: boolean;
  /** On all nodes. */
  viewers?: number;
  viewersByProtocol?: Record<string, number>;
  node?: number;
  room?: string;
  /** The egress that produces it. */
  bypass?: string;
  pull?: { source: string; state: string; fault?: string };
  playback?: { flv: string };
  faults?: string[];
  session?: Session;
}

export interface Session {
  state: "live" | "interrupted" | "ended";
  protocol?: string;
  address?: string;
  query?: string;
  /** What a failover has on air. */
  input?: string;
  video?: { codec: string; width?: number; height?: number };
  audio?: { codec: string };
  startedAt: string;
  peakViewers?: number;
  reason?: string;
}

/** The viewers of one minute. */
export interface Minute {
  at: string;
  peakViewers?: number;
  averageViewers?: number;
  bytes?: string;
}

export function streamPath(stream: string): string {
  return `/v1/streams/${encodeURIComponent(stream)}`;
}
