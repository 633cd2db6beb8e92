// The header of a call.

import type { ComponentChildren, JSX } from "preact";
import { badge } from "./model";
import { Icon } from "../core/preact";
import { locale } from "../core/words";
import { t } from "../words/call";
import type { Panel } from "./actions";
import { Mount } from "./mount";

interface HeaderProps {
  logo: HTMLElement;
  room: string;
  people: number;
  unread: number;
  panel: Panel | undefined;
  togglePanel(panel: Panel): void;
  invite: ComponentChildren;
  /** The marks beside the name. */
  children: ComponentChildren;
}

/** The room's name, what goes on in it, and the buttons of the panels. */
export function Header({ logo, room, people, unread, panel, togglePanel, invite, children }: HeaderProps): JSX.Element {
  return (
    <header class="call-header">
      <Mount element={logo} />
      <h1 dir="auto" title={room}>
        {room}
      </h1>
      {children}
      <button
        type="button"
        class="plain count-button"
        title={`${t("people")} (P)`}
        aria-label={t("peopleCount", { number: people })}
        aria-keyshortcuts="P"
        aria-expanded={panel === "people"}
        onClick={() => togglePanel("people")}
      >
        <Icon name="people" />
        <span class="count">{people.toLocaleString(locale())}</span>
      </button>
      <button
        type="button"
        class="plain chat-button"
        title={`${t("chat")} (C)`}
        aria-label={unread > 0 ? t("chatUnread", { number: unread }) : t("chat")}
        aria-keyshortcuts="C"
        aria-expanded={panel === "chat"}
        onClick={() => togglePanel("chat")}
      >
        <Icon name="chat" />
        {unread > 0 && <span class="badge">{badge(unread)}</span>}
      </button>
      {invite}
    </header>
  );
}
