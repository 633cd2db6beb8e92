// The console's tabs. The page is usable before any but the first has loaded.

import type { ComponentType } from "preact";
import { t } from "../words/console";
import type { TabProps } from "./kit/tab";
import { OverviewTab } from "./overview";

/** A tab. */
export interface Tab {
  /** Its address is `#name`. */
  name: string;
  /** A released address, which bookmarks still have. */
  formerName?: string;
  title: () => string;
  /** It heeds the range of time, so the page offers the choice; `below`: only at `#name/..`. */
  hasRange?: boolean | "below";
  load: () => Promise<ComponentType<TabProps>>;
}

/** In their order on the page. */
export const TABS: Tab[] = [
  { name: "overview", title: () => t("tabOverview"), hasRange: true, load: async () => OverviewTab },
  { name: "rooms", title: () => t("tabRooms"), load: async () => (await import("./rooms")).RoomsTab },
  { name: "history", title: () => t("tabHistory"), load: async () => (await import("./calls/tab")).HistoryTab },
  { name: "agents", title: () => t("tabAgents"), load: async () => (await import("./agents")).AgentsTab },
  {
    name: "live",
    title: () => t("tabLive"),
    hasRange: "below",
    load: async () => (await import("./streams")).StreamsTab,
  },
  { name: "library", title: () => t("tabLibrary"), load: async () => (await import("./library")).LibraryTab },
  { name: "tasks", title: () => t("tabTasks"), load: async () => (await import("./tasks")).TasksTab },
  { name: "pages", title: () => t("tabPages"), load: async () => (await import("./pages")).PagesTab },
  { name: "accounts", title: () => t("tabAccounts"), load: async () => (await import("./accounts")).AccountsTab },
  { name: "groups", title: () => t("tabGroups"), load: async () => (await import("./groups")).GroupsTab },
  { name: "reports", title: () => t("tabReports"), load: async () => (await import("./reports")).ReportsTab },
  { name: "push", title: () => t("tabPush"), load: async () => (await import("./push")).PushTab },
  { name: "files", title: () => t("tabFiles"), load: async () => (await import("./files")).FilesTab },
  { name: "callbacks", title: () => t("tabCallbacks"), load: async () => (await import("./callbacks")).CallbacksTab },
  { name: "sms", title: () => t("tabSms"), load: async () => (await import("./sms")).SmsTab },
  { name: "nodes", title: () => t("tabNodes"), hasRange: true, load: async () => (await import("./nodes")).NodesTab },
  {
    name: "operators",
    title: () => t("tabOperators"),
    load: async () => (await import("./operators/tab")).OperatorsTab,
  },
  {
    name: "audit-log",
    formerName: "trail",
    title: () => t("tabAuditLog"),
    load: async () => (await import("./operators/audit-log-tab")).AuditLogTab,
  },
];
