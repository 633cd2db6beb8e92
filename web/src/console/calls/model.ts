// The history of calls as the API has it, and what the views derive from it. Pure.

import type { Schemas } from "../../schemas";
import type { Point } from "../kit/trace";

/** About as many points as a chart is wide. */
const POINTS_MAX = 300;
const STEP_MS_MIN = 1_000;
/** Samples that are further apart have a gap between them. */
const GAP_MS = 2_000;
/** An SDK joins again within this time after its own leave. A person who passes the lobby takes longer. */
const RECONNECT_MS_MAX = 2_000;

export type Call = Schemas["HistoryCall"];
export type Device = Schemas["HistoryDevice"];
export type Sample = Schemas["HistorySample"];
export type Finding = Schemas["HistoryFinding"];
export type Session = Schemas["HistorySession"];

/** One identity in a call. */
export interface Participant {
  identity: string;
  name: string;
  sessions: Session[];
}

/** A finding, and whom it concerns. */
export interface Incident extends Finding {
  names: string[];
}

/** A stretch of time, in milliseconds since 1970. */
export interface Span {
  from: number;
  to: number;
}

/** From the first join to the last departure, or to `now`. */
export function spanOf({ startedAt, endedAt }: Call, now: number): Span {
  const from = Number(startedAt);
  return { from, to: Math.max(from, Number(endedAt ?? now)) };
}

/** The sessions by identity, in the order of their first joins. */
export function participantsOf(sessions: Session[]): Participant[] {
  const found = new Map<string, Participant>();
  for (const session of sessions) {
    const { identity } = session;
    const earlier = found.get(identity)?.sessions ?? [];
    found.set(identity, { identity, name: session.name ?? identity, sessions: [...earlier, session] });
  }
  return [...found.values()].map((participant) => ({ ...participant, sessions: withReconnects(participant.sessions) }));
}

/**
 * One identity's sessions, with its full reconnects as lost connections. An SDK that gives up a connection sends the
 * same leave as for a hang-up, so only the join that follows at once tells them apart.
 */
function withReconnects(sessions: Session[]): Session[] {
  return sessions.map((session, index) => {
    const { leaveReason, leftAt, findings = [] } = session;
    const next = sessions[index + 1];
    if (leaveReason !== "left" || leftAt === undefined || next === undefined) return session;
    if (Number(next.joinedAt) - Number(leftAt) > RECONNECT_MS_MAX) return session;

    const gap = { kind: "connection_lost", from: leftAt, until: next.connectedAt ?? next.joinedAt };
    return { ...session, leaveReason: "reconnected", findings: [...findings, gap] };
  });
}

/** The findings of all, in order. The death of a node is one incident, however many it hit. */
export function incidentsOf(participants: Participant[]): Incident[] {
  const all = participants.flatMap(({ name, sessions }) =>
    sessions.flatMap(({ findings = [] }) => findings.map((finding) => ({ ...finding, names: [name] }))),
  );
  all.sort((one, other) => Number(one.from) - Number(other.from));

  const incidents: Incident[] = [];
  for (const incident of all) {
    const same = incidents.find((earlier) => isSameDeath(earlier, incident));
    if (same === undefined) incidents.push(incident);
    else same.names = [...same.names, ...incident.names];
  }
  return incidents;
}

/** Clients leave a dead node at different moments, but all within a minute. */
function isSameDeath(earlier: Incident, later: Incident): boolean {
  const isOfOneNode = earlier.kind === "node_lost" && later.kind === "node_lost" && earlier.value === later.value;
  return isOfOneNode && Number(later.from) - Number(earlier.from) < 60_000;
}

/** The time that a session spent on each of its nodes. */
export function staysOf({ stays, leftAt }: Session, now: number): (Span & { node: number })[] {
  return stays.map(({ node = 0, since }, index) => ({
    node,
    from: Number(since),
    to: Number(stays[index + 1]?.since ?? leftAt ?? now),
  }));
}

/** The distance between the points of a chart, and the one beyond which its line breaks. */
export function resolutionOf({ from, to }: Span): { stepMs: number; gapMs: number } {
  const stepMs = Math.max(STEP_MS_MIN, (to - from) / POINTS_MAX);
  return { stepMs, gapMs: stepMs + GAP_MS };
}

/** A level line over each sample's own span, which is long where the server has thinned the series. */
export function pointsOf(samples: Sample[], read: (sample: Sample) => number | undefined, stepMs: number): Point[] {
  return samples.flatMap((sample) => {
    const value = read(sample);
    if (value === undefined) return [];

    const durationMs = Number(sample.durationMs);
    const steps = Math.max(1, Math.ceil(durationMs / stepMs));
    return Array.from({ length: steps + 1 }, (_, step) => ({
      at: Number(sample.at) + (durationMs * step) / steps,
      value,
    }));
  });
}
