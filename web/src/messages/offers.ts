// What the menu of a message offers, here and in the components for React Native.

import type { Client, Message, RequestError } from "@stoa/im";

/** The reactions that take one press. */
export const REACTIONS = ["👍", "❤️", "😂", "🎉"];

/** The reasons for a report, each with the key of its words. */
export const REASONS = [
  ["REPORT_REASON_SPAM", "reasonSpam"],
  ["REPORT_REASON_ABUSE", "reasonAbuse"],
  ["REPORT_REASON_ILLEGAL", "reasonIllegal"],
  ["REPORT_REASON_OTHER", "reasonOther"],
] as const;

/** A menu waits no longer for the server's time limits. */
const TIME_LIMITS_WAIT_MS = 1_000;

type TimeLimits = Partial<Record<"recallWithinMs" | "editWithinMs" | "deleteWithinMs", string>>;
const timeLimits = new WeakMap<Client, TimeLimits>();

/** What a message's sender still has time for. */
export interface SenderRights {
  mayEdit: boolean;
  mayDelete: boolean;
}

/** The user's rights as the sender of a message. While the server does not tell its limits, none has run out. */
export async function senderRights(client: Client, { sender, at }: Message): Promise<SenderRights> {
  if (sender !== client.user) return { mayEdit: false, mayDelete: false };

  if (!timeLimits.has(client)) {
    const loaded = client.rest.ask<TimeLimits>("GET", "/settings").then((limits) => timeLimits.set(client, limits));
    await Promise.race([loaded.catch(() => {}), new Promise((done) => setTimeout(done, TIME_LIMITS_WAIT_MS))]);
  }
  const isWithin = (limit: keyof TimeLimits): boolean =>
    client.serverNow() - at <= Number(timeLimits.get(client)?.[limit] ?? Infinity);
  return { mayEdit: isWithin("editWithinMs"), mayDelete: isWithin("recallWithinMs") || isWithin("deleteWithinMs") };
}

/** Recalls one's own message. When the time for that is over, the server may still let its sender delete it. */
export function deleteOwn(client: Client, conversation: string, seq: number): Promise<unknown> {
  return client.changes.make(conversation, { kind: "recall", seq }).catch((error: RequestError) => {
    if (error.name !== "TooLate") throw error;
    return client.ask({ withdraw: { conversation, seq, how: "GONE_HOW_DELETED" } });
  });
}
