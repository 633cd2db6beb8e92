// The answer of `GET /v1/health`, and its findings in the reader's language.

import { bytes } from "../../core/size";
import { locale } from "../../core/words";
import { isUrl } from "../../core/url";
import { t } from "../../words/console";

export type Severity = "ok" | "warning" | "critical";

/** One thing that is wrong. Which of the optional fields it has depends on its kind. */
export interface Finding {
  kind: string;
  severity: Severity;
  text: string;
  action: string;
  /** The path of the manual's section. */
  manual: string;
  node?: number;
  nodes?: number[];
  peer?: number;
  reached?: number;
  voters?: number;
  count?: number;
  hours?: number;
  freeBytes?: number;
  reason?: string;
  warning?: string;
}

export interface Health {
  status: Severity;
  findings: Finding[];
  /** The node that judges. */
  node: number;
  leader: number | null;
  nodes: { node: number; http: string; linked: boolean }[];
  rooms: number;
  participants: number;
  viewers: number;
  /** Null if none is recorded. */
  lastBackup: { ageSeconds: number } | null;
}

/** What a finding says and what to do. Notices, and kinds that this page does not know, stay English. */
export function wordsOf(finding: Finding): [text: string, action: string] {
  const { peer = 0, reached = 0, voters = 0, count = 0, hours = 0, reason = "", warning = "" } = finding;
  const node = String(finding.node);
  const nodes = new Intl.ListFormat(locale()).format((finding.nodes ?? []).map(String));
  const free = bytes(finding.freeBytes);
  const when = new Intl.RelativeTimeFormat(locale()).format(
    hours < 48 ? hours : Math.floor(hours / 24),
    hours < 48 ? "hour" : "day",
  );

  const known: Record<string, [string, string]> = {
    noQuorum: [t("noQuorum", { reached, voters }), t("noQuorumAction")],
    noLeader: [t("noLeader", { node }), t("noLeaderAction")],
    notMember: [t("notMember", { node }), t("notMemberAction")],
    unreachable: [t("unreachable", { node }), t("unreachableAction")],
    noSpareVoter: [t("noSpareVoter"), t("noSpareVoterAction")],
    silent: [t("silent", { node }), t("silentAction")],
    draining: [t("draining", { node }), t("drainingAction")],
    notReady: [t("notReady", { node, reason }), t("notReadyAction")],
    behind: [t("behind", { node, count }), t("behindAction")],
    mediaLinkDown: [t("mediaLinkDown", { node, peer: String(peer) }), t("mediaLinkDownAction")],
    dataFault: [t("dataFault", { node, warning }), t("dataFaultAction")],
    diskFull: [t("diskFull", { node, free }), t("diskAction")],
    diskFilling: [t("diskFilling", { node, free }), t("diskAction")],
    filesExhausted: [t("filesExhausted", { node }), t("filesExhaustedAction")],
    certificateMissing: [t("certificateMissing", { node }), t("certificateAction")],
    certificateExpired: [t("certificateExpired", { node }), t("certificateAction")],
    certificateExpiring: [t("certificateExpiring", { node, when }), t("certificateAction")],
    objectsLost: [t("objectsLost", { count }), t("objectsLostAction")],
    objectsUnavailable: [t("objectsUnavailable", { count }), t("objectsUnavailableAction")],
    objectsLackCopies: [t("objectsLackCopies", { count }), t("objectsLackCopiesAction")],
    configuration: [
      t("configuration", { count: finding.nodes?.length ?? 0, nodes, warning }),
      t("configurationAction"),
    ],
  };
  return known[finding.kind] ?? [finding.text, finding.action];
}

/** The base URL of a node for this browser, if it has one. */
export function baseOf(http: string): string | undefined {
  if (!/^https?:/.test(http) || !isUrl(http)) return undefined;
  const url = new URL(http);
  return url.origin + url.pathname.replace(/\/+$/, "");
}
