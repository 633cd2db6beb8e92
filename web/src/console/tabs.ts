// The console's tabs. Each but the first is loaded when it is chosen.

import type { ComponentType } from "preact";
import { t } from "../words/console";
import type { TabProps } from "./kit/tab";
import { legacy } from "./legacy";
import { OverviewTab } from "./overview";

/** A tab. */
export interface Tab {
  /** Its address is `#name`. */
  name: string;
  title: () => string;
  /** It heeds the range of time, so the page offers the choice. */
  hasRange?: boolean;
  load: () => Promise<ComponentType<TabProps>>;
}

/** In their order on the page. */
export const TABS: Tab[] = [
  { name: "overview", title: () => t("tabOverview"), hasRange: true, load: async () => OverviewTab },
  { name: "rooms", title: () => t("tabRooms"), load: async () => legacy((await import("./rooms")).RoomsView) },
  { name: "history", title: () => t("tabHistory"), load: async () => (await import("./calls/tab")).HistoryTab },
  { name: "agents", title: () => t("tabAgents"), load: async () => legacy((await import("./agents")).AgentsView) },
  { name: "live", title: () => t("tabLive"), load: async () => legacy((await import("./streams")).StreamsView) },
  { name: "library", title: () => t("tabLibrary"), load: async () => legacy((await import("./library")).LibraryView) },
  { name: "tasks", title: () => t("tabTasks"), load: async () => legacy((await import("./tasks")).TasksView) },
  { name: "pages", title: () => t("tabPages"), load: async () => legacy((await import("./pages")).PagesView) },
  { name: "accounts", title: () => t("tabAccounts"), load: async () => legacy((await import("./accounts")).AccountsView) },
  { name: "groups", title: () => t("tabGroups"), load: async () => legacy((await import("./groups")).GroupsView) },
  { name: "push", title: () => t("tabPush"), load: async () => legacy((await import("./push")).PushView) },
  { name: "files", title: () => t("tabFiles"), load: async () => legacy((await import("./files")).FilesView) },
  { name: "callbacks", title: () => t("tabCallbacks"), load: async () => legacy((await import("./callbacks")).CallbacksView) },
  { name: "sms", title: () => t("tabSms"), load: async () => legacy((await import("./sms")).SmsView) },
  { name: "nodes", title: () => t("tabNodes"), hasRange: true, load: async () => (await import("./nodes")).NodesTab },
];
