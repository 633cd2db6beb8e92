// The console's tabs. The side bar and the findings show before any of them has loaded.

import type { ComponentType } from "preact";
import { t } from "../words/console";
import type { ConsoleIconName } from "./icons";
import type { TabProps } from "./kit/tab";

/** The groups of the side bar in their order, each by the key of its title. */
export const TAB_GROUPS = ["groupCalls", "groupMedia", "groupChat", "groupDelivery", "groupAdministration"] as const;

/** A tab. */
export interface Tab {
  /** Its address is `#name`. */
  name: string;
  /** Absent: it stands above the groups. */
  group?: (typeof TAB_GROUPS)[number];
  icon: ConsoleIconName;
  title: () => string;
  /** The sentence below the title. */
  about: () => string;
  /** It heeds the range of time, so the page offers the choice; `below`: only at `#name/..`. */
  hasRange?: boolean | "below";
  load: () => Promise<ComponentType<TabProps>>;
}

/** In their order on the page. */
export const TABS: Tab[] = [
  {
    name: "overview",
    icon: "grid",
    title: () => t("tabOverview"),
    about: () => t("aboutOverview"),
    hasRange: true,
    load: async () => (await import("./overview")).OverviewTab,
  },
  {
    name: "rooms",
    group: "groupCalls",
    icon: "camera",
    title: () => t("tabRooms"),
    about: () => t("aboutRooms"),
    load: async () => (await import("./rooms")).RoomsTab,
  },
  {
    name: "history",
    group: "groupCalls",
    icon: "clock",
    title: () => t("tabHistory"),
    about: () => t("aboutHistory"),
    load: async () => (await import("./calls/tab")).HistoryTab,
  },
  {
    name: "agents",
    group: "groupCalls",
    icon: "robot",
    title: () => t("tabAgents"),
    about: () => t("aboutAgents"),
    load: async () => (await import("./agents")).AgentsTab,
  },
  {
    name: "telephone",
    group: "groupCalls",
    icon: "phone",
    title: () => t("tabTelephone"),
    about: () => t("aboutTelephone"),
    load: async () => (await import("./telephone/tab")).TelephoneTab,
  },
  {
    name: "live",
    group: "groupMedia",
    icon: "live",
    title: () => t("tabLive"),
    about: () => t("aboutLive"),
    hasRange: "below",
    load: async () => (await import("./streams")).StreamsTab,
  },
  {
    name: "library",
    group: "groupMedia",
    icon: "film",
    title: () => t("tabLibrary"),
    about: () => t("aboutLibrary"),
    load: async () => (await import("./library")).LibraryTab,
  },
  {
    name: "tasks",
    group: "groupMedia",
    icon: "tasks",
    title: () => t("tabTasks"),
    about: () => t("aboutTasks"),
    load: async () => (await import("./tasks")).TasksTab,
  },
  {
    name: "pages",
    group: "groupMedia",
    icon: "window",
    title: () => t("tabPages"),
    about: () => t("aboutPages"),
    load: async () => (await import("./pages")).PagesTab,
  },
  {
    name: "accounts",
    group: "groupChat",
    icon: "person",
    title: () => t("tabAccounts"),
    about: () => t("aboutAccounts"),
    load: async () => (await import("./accounts")).AccountsTab,
  },
  {
    name: "groups",
    group: "groupChat",
    icon: "people",
    title: () => t("tabGroups"),
    about: () => t("aboutGroups"),
    load: async () => (await import("./groups")).GroupsTab,
  },
  {
    name: "reports",
    group: "groupChat",
    icon: "flag",
    title: () => t("tabReports"),
    about: () => t("aboutReports"),
    load: async () => (await import("./reports")).ReportsTab,
  },
  {
    name: "files",
    group: "groupChat",
    icon: "file",
    title: () => t("tabFiles"),
    about: () => t("aboutFiles"),
    load: async () => (await import("./files")).FilesTab,
  },
  {
    name: "push",
    group: "groupDelivery",
    icon: "bell",
    title: () => t("tabPush"),
    about: () => t("aboutPush"),
    load: async () => (await import("./push")).PushTab,
  },
  {
    name: "callbacks",
    group: "groupDelivery",
    icon: "link",
    title: () => t("tabCallbacks"),
    about: () => t("aboutCallbacks"),
    load: async () => (await import("./callbacks")).CallbacksTab,
  },
  {
    name: "sms",
    group: "groupDelivery",
    icon: "chat",
    title: () => t("tabSms"),
    about: () => t("aboutSms"),
    load: async () => (await import("./sms")).SmsTab,
  },
  {
    name: "nodes",
    group: "groupAdministration",
    icon: "server",
    title: () => t("tabNodes"),
    about: () => t("aboutNodes"),
    hasRange: true,
    load: async () => (await import("./nodes")).NodesTab,
  },
  {
    name: "applications",
    group: "groupAdministration",
    icon: "box",
    title: () => t("tabApplications"),
    about: () => t("aboutApplications"),
    load: async () => (await import("./applications/tab")).ApplicationsTab,
  },
  {
    name: "keys",
    group: "groupAdministration",
    icon: "key",
    title: () => t("tabKeys"),
    about: () => t("aboutKeys"),
    load: async () => (await import("./applications/keys-tab")).KeysTab,
  },
  {
    name: "usage",
    group: "groupAdministration",
    icon: "stats",
    title: () => t("tabUsage"),
    about: () => t("aboutUsage"),
    load: async () => (await import("./usage/tab")).UsageTab,
  },
  {
    name: "operators",
    group: "groupAdministration",
    icon: "shield",
    title: () => t("tabOperators"),
    about: () => t("aboutOperators"),
    load: async () => (await import("./operators/tab")).OperatorsTab,
  },
  {
    name: "audit-log",
    group: "groupAdministration",
    icon: "log",
    title: () => t("tabAuditLog"),
    about: () => t("aboutAuditLog"),
    load: async () => (await import("./operators/audit-log-tab")).AuditLogTab,
  },
];
