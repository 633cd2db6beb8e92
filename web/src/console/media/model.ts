// What the console reads of the media library's answers; the OpenAPI document has all fields.

export interface Fault {
  kind: string;
  message: string;
  log?: string[];
}

export interface MediaInfo {
  duration: number;
  video: { codec: string; width: number; height: number }[];
  audio: { codec: string }[];
}

export interface Asset {
  id: string;
  state: "uploading" | "preparing" | "ready" | "failed";
  source: string;
  stream?: string;
  name: string;
  description: string;
  category?: string;
  tags: string[];
  cover?: string;
  info?: MediaInfo;
  bytes: number;
  progress?: number;
  fault?: Fault;
  review?: AssetReview;
  publication?: Publication;
  replaces?: string;
  replacement?: string;
  createdAt: string;
  expiresAt?: string;
  version: number;
}

export interface Publication {
  state: "pending" | "stopped" | "published";
  manual: boolean;
  tasks: string[];
  fault?: Fault;
  replacedAt?: string;
  /** What the replaced video had, and this one did not get. */
  lost?: { role: string; language: string }[];
}

export interface Encryption {
  scheme?: "aes128" | "cenc" | "cbcs";
  systems: string[];
  keyServer?: { resourceId: string };
}

export type Verdict = "pass" | "mark" | "block";

export interface AssetReview {
  state: "held" | "passed" | "marked" | "blocked";
  classifier?: { verdict: Verdict; snapshots: number; offending: number; findings: ReviewFinding[]; task?: string };
  decision?: { verdict: Verdict; note: string; at: string };
}

export interface ReviewFinding {
  at: number;
  end: number;
  verdict: Verdict;
  label: string;
  score: number;
  evidence: string;
}

export interface AssetFile {
  id: string;
  role: string;
  name: string;
  mediaType: string;
  bytes: number;
  info?: MediaInfo;
  task?: string;
  pinned?: boolean;
  playable: boolean;
  timeline?: string;
  watermarked?: boolean;
  erased?: boolean;
  outdated?: boolean;
}

export interface Track {
  file: string;
  language: string;
  label: string;
  origin: "person" | "file" | "machine";
  timeline?: string;
  empty?: boolean;
  offered: boolean;
  chosen: boolean;
  pinned: boolean;
  outdated?: boolean;
}

export type TrackKind = "subtitles" | "chapters" | "audio";

export type TrackList = Record<TrackKind, Track[]>;

export interface TranscriptResult {
  asset: Asset;
  hits: { start: number; text: string; language: string }[];
  hitCount: number;
}

export interface Category {
  id: string;
  path: string[];
  assets: number;
}

export interface PlaybackUrls {
  token: string;
  expiresAt: string;
  embed: string;
  files: Record<string, string>;
}

export interface Finding {
  name: string;
  severity: string;
  start: number;
  end?: number;
  description: string;
}

export interface Report {
  score: number;
  findings: Finding[];
  findingsOmitted: number;
}

export interface Step {
  kind: string;
  template?: number;
  state: string;
  progress: number;
  attempts: number;
  node?: number;
  fault?: Fault;
  files: { role: string; object?: Place }[];
  warnings?: string[];
  report?: Report;
}

export interface Place {
  location: string;
  path: string;
}

export interface Task {
  id: string;
  state: string;
  input: { asset?: string; file?: string; url?: string; object?: Place };
  asset?: string;
  info?: MediaInfo;
  progress: number;
  steps: Step[];
  createdAt: string;
}

export interface Template {
  kind: string;
  number: number;
  name: string;
  preset: boolean;
  parameters: object;
}

export interface Orchestration {
  number: number;
  name: string;
  preset: boolean;
  disabled: boolean;
  trigger?: { object?: Place };
  steps: { kind: string }[];
}

export interface PageRecording {
  id: string;
  state: string;
  url: string;
  duration: number;
  asset?: string;
  fault?: Fault;
  createdAt: string;
}

/** The kinds of steps that have templates. */
export const STEP_KINDS = ["transcode", "adaptive", "snapshots", "sprites", "preview", "subtitles", "summary", "inspect", "split", "highlights", "review"];
