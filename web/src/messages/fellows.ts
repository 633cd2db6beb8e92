// Finds the people with whom the user shares a group, whose lists of members the user may read anyway.

import type { Client } from "@stoa/im";
import { queryMembers } from "@stoa/im/api/queries";

/** Each takes a request. */
const GROUPS_MAX = 5;
const PAGE = 10;

/**
 * Those whose names have the words, in the groups and communities that were active last, each with the conversations
 * of these. It never rejects.
 */
export async function findFellows(client: Client, query: string): Promise<Map<string, string[]>> {
  const fellows = new Map<string, string[]>();
  if (client.state.kind !== "online") return fellows;

  const groups = new Set(client.list().flatMap(({ community, group }) => community ?? group ?? []));
  const ids = [...groups].slice(0, GROUPS_MAX).map((group) => `g:${group}`);
  const pages = await Promise.all(ids.map((id) => queryMembers(client, id, { query, limit: PAGE }).catch(() => {})));
  for (const [index, id] of ids.entries())
    for (const { user } of pages[index]?.items ?? []) fellows.set(user, [...(fellows.get(user) ?? []), id]);
  return fellows;
}
