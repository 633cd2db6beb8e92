// The edges of `GET /v1/edges` as a tree. Pure.

import type { Schemas } from "../../schemas";

/** One edge. It chooses its own name and version. */
export type Edge = Schemas["Edge"];

/** An edge at its place in the tree. */
export interface EdgeRow extends Edge {
  /** How many listed edges stand above it. */
  depth: number;
  upstreamName: string | undefined;
  /** Its own viewers, and those of all edges behind it. */
  totalViewers: number;
}

/** Lists every edge once, followed by those behind it. Siblings are in the order of their names. */
export function edgeTree(edges: Edge[]): EdgeRow[] {
  const byId = new Map(edges.map((edge) => [edge.id, edge]));
  const { compare } = new Intl.Collator("en", { numeric: true });
  const byName = [...byId.values()].sort((a, b) => compare(a.name, b.name) || compare(a.id, b.id));

  const children = new Map<Edge | undefined, Edge[]>();
  for (const edge of byName) {
    // During a failover the reports differ in age, so an upstream may be missing, or seem to stand behind its edge.
    const upstream = byId.get(edge.upstream ?? "");
    const parent = upstream !== undefined && upstream.tier < edge.tier ? upstream : undefined;
    const siblings = children.get(parent) ?? [];
    siblings.push(edge);
    children.set(parent, siblings);
  }

  const rowsBehind = (parent: Edge | undefined, depth: number): EdgeRow[] =>
    (children.get(parent) ?? []).flatMap((edge) => {
      const behind = rowsBehind(edge, depth + 1);
      const totalViewers = behind.reduce((sum, { viewers }) => sum + viewers, edge.viewers);
      return [{ ...edge, depth, upstreamName: parent?.name, totalViewers }, ...behind];
    });
  return rowsBehind(undefined, 0);
}
