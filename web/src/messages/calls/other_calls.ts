// Says beforehand what a new call does to those that this browser is in.

import { openCalls } from "../../core/open_calls";
import { t } from "../../words/messages-later";

/** Empty while there is no other call. */
export async function effectOnOtherCalls(): Promise<string> {
  return (await openCalls()).map((kind) => t(kind === "chat" ? "endsOtherCall" : "mutesMeeting")).join(" ");
}

/** Adds that to the hint of a button that starts a call. */
export async function explainCallButton(button: HTMLElement): Promise<void> {
  button.title = `${button.getAttribute("aria-label")}\n${await effectOnOtherCalls()}`.trim();
}
