// Moves the window that `conversation.timeline()` reads, as an application with one view of a conversation does.

import type { Client } from "../src/client";
import type { TimelineWindow } from "../src/state/window";

/** The conversation's shared window, which is opened at the end unless it is open. */
export function mainWindow(client: Client, id: string): TimelineWindow {
  const { shared } = client.conversation(id);
  return shared?.isOpen === true ? shared : client.openTimeline(id, { followsJumps: true });
}

/** Resolves when the shared window has the newest messages. */
export function showEnd(client: Client, id: string): Promise<void> {
  const { shared } = client.conversation(id);
  return shared?.isOpen === true ? shared.toEnd() : mainWindow(client, id).loaded;
}
