// The status that the user has chosen. The server forgets it with the last socket, so this browser keeps it.

import type { Client, Status } from "@stoa/im";

const KEPT = "stoa.presence";

/** What users can choose. */
export const STATUSES = ["STATUS_ONLINE", "STATUS_AWAY", "STATUS_BUSY", "STATUS_INVISIBLE"] as const;

export interface Presence {
  status: Status;
  text: string;
}

/** What a user chose in this browser. The next one to log in here must not announce it as their own. */
export function keptPresence(user: string): Presence {
  try {
    const kept = JSON.parse(localStorage.getItem(KEPT) ?? "{}") as Partial<Presence> & { user?: string };
    // Earlier versions kept no user, and who was invisible must stay so.
    const { status, text }: Partial<Presence> = (kept.user ?? user) === user ? kept : {};
    return { status: STATUSES.find((known) => known === status) ?? "STATUS_ONLINE", text: text ?? "" };
  } catch {
    return { status: "STATUS_ONLINE", text: "" };
  }
}

/** Tells the server what was chosen on an earlier visit. */
export function restorePresence(client: Client): void {
  const { status, text } = keptPresence(client.user);
  if (status !== "STATUS_ONLINE" || text !== "") client.announcePresence(status, text).catch(() => {});
}

export async function choosePresence(client: Client, presence: Presence): Promise<void> {
  await client.announcePresence(presence.status, presence.text);
  try {
    localStorage.setItem(KEPT, JSON.stringify({ ...presence, user: client.user }));
  } catch {
    // Without storage a reload shows one online again.
  }
}
