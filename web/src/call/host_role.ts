// Who is a host of a meeting. Pure.

import type { Schemas } from "../schemas";

/** The hosts and rules of a meeting, as the server has last told them. It leaves out what is empty or false. */
export type MeetingState = Schemas["MeetingState"];

/** Why somebody has a host's rights. */
export type HostRole = "host" | "coHost";

/** Somebody's role, if they have one. */
export function roleOf({ hosts, coHosts }: MeetingState, identity: string): HostRole | undefined {
  if (hosts?.includes(identity)) return "host";
  return coHosts?.includes(identity) ? "coHost" : undefined;
}
