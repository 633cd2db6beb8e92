// The menu of a conversation: the user's own settings for it.

import type { Client } from "@stoa/im";
import { t as messages } from "../../words/messages";
import { t } from "../../words/messages-later";
import { backToList, browsing, named } from "../route";
import { menuItem, openMenu } from "./menu";

export function openChatMenu(client: Client, id: string, anchor: DOMRect, fail: (error: unknown) => void): void {
  const { settings } = client;
  const conversation = client.conversation(id);
  const { pinned } = conversation;
  const isMuted = client.muted(id);
  const isArchived = conversation.isMarked("archived");

  const leave = (): void => {
    if (named(browsing.hash) === id) backToList(browsing);
  };
  const item = (text: string, change: () => Promise<void>): HTMLElement =>
    menuItem(text, () => void change().catch(fail));
  const items = [
    item(t(isMuted ? "unmuteChat" : "muteChat"), () => settings.mute(id, !isMuted)),
    item(t(isArchived ? "unarchive" : "archive"), () =>
      settings.mark(id, "archived", !isArchived).then(isArchived ? undefined : leave),
    ),
    item(t(pinned ? "unpinChat" : "pinChat"), () => settings.pin(id, !pinned)),
    item(t("markUnread"), () => settings.mark(id, "unread", true).then(leave)),
    item(t("hideChat"), () => settings.hide(id).then(leave)),
  ];
  openMenu({ label: messages("chatActions"), anchor, items });
}
