// Findings, reasons, devices and times of the history, in words.

import { locale } from "../../core/words";
import { t } from "../../words/history";
import { amount } from "../kit/format";
import type { Device, Incident, Session } from "./model";

/** More names would hide the sentence. */
const NAMES_MAX = 8;

const REASONS = {
  left: "reasonLeft",
  reconnected: "reasonReconnected",
  replaced: "reasonReplaced",
  removed: "reasonRemoved",
  moved: "reasonMoved",
  room_deleted: "reasonRoomDeleted",
  room_closed: "reasonRoomClosed",
  signal_lost: "reasonSignalLost",
  media_failed: "reasonMediaFailed",
  node_stopped: "reasonNodeStopped",
  node_lost: "reasonNodeLost",
  call_rejected: "reasonCallRejected",
  call_unanswered: "reasonCallUnanswered",
  trunk_failed: "reasonTrunkFailed",
} as const;

/** The time of day, with seconds. */
export function clock(at: number | string | undefined): string {
  return at === undefined ? "" : new Date(Number(at)).toLocaleTimeString(locale());
}

/** A length of time in the one unit that suits it. */
export function duration(ms: number): string {
  if (ms < 120_000) return amount(Math.round(ms / 1_000), "second");
  return ms < 7_200_000 ? amount(Math.round(ms / 60_000), "minute") : amount(Math.round(ms / 360_000) / 10, "hour");
}

export function percent(value: number): string {
  return amount(value, "percent");
}

/** Why a session ended. A reason that a later server adds is shown by its name. */
export function reason({ leaveReason }: Session): string {
  if (leaveReason === undefined) return t("present");
  return Object.hasOwn(REASONS, leaveReason) ? t(REASONS[leaveReason as keyof typeof REASONS]) : leaveReason;
}

/** What a client has said of itself, such as `chrome 140 · linux · js 2.15`. */
export function device({
  browser,
  browserVersion,
  os,
  osVersion,
  model,
  sdk,
  sdkVersion,
  network,
}: Device = {}): string {
  const parts = [[model], [browser, browserVersion], [os, osVersion], [sdk, sdkVersion], [network]];
  return parts
    .map((words) => words.filter(Boolean).join(" "))
    .filter(Boolean)
    .join(" · ");
}

/** An incident as a sentence. */
export function sentence(incident: Incident): string {
  const { kind, value = 0, until } = incident;
  const name = names(incident.names);
  const from = clock(incident.from);
  const stretch = { name, from, to: clock(until) };

  switch (kind) {
    case "up_loss":
      return t("foundUpLoss", { ...stretch, share: percent(Math.round(value / 10)) });
    case "down_loss":
      return t("foundDownLoss", { ...stretch, share: percent(Math.round(value / 10)) });
    case "delay":
      return t("foundDelay", { ...stretch, delay: amount(value, "millisecond") });
    case "freeze":
      return t("foundFreeze", { ...stretch, duration: duration(value) });
    case "node_lost":
      return t("foundNodeLost", { node: String(value), from, name });
    case "connection_lost":
      return until === undefined ? t("foundGone", { name, from }) : t("foundBack", stretch);
    case "never_connected":
      return t("foundNeverConnected", { name, from });
    default:
      return t("foundOther", { name, from, kind });
  }
}

/** Each name keeps its own direction of writing within the sentence. */
function names(all: string[]): string {
  const shown = all.slice(0, NAMES_MAX).map((name) => `\u2068${name}\u2069`);
  if (all.length > NAMES_MAX) shown.push(t("others", { count: all.length - NAMES_MAX }));
  return new Intl.ListFormat(locale()).format(shown);
}
