// The button above the composer that counts a conversation's scheduled messages, and opens their list.

import type { Client } from "@stoa/im";
import { setText, show } from "../../core/dom";
import { withWords } from "../../core/words";
import { t } from "../../words/messages-later";
import { failureText } from "../failure";
import { textButton } from "../parts";

export class ScheduledButton {
  readonly element: HTMLButtonElement;

  constructor(
    private readonly client: Client,
    private readonly id: string,
    fail: (text: string) => void,
  ) {
    const press = (): void => void this.openList().catch((error: unknown) => fail(failureText(error)));
    this.element = textButton("", "quiet", press);
    this.element.classList.add("scheduled-count");
  }

  render(): void {
    const scheduled = this.client.scheduled.messages.filter(({ conversation }) => conversation === this.id);
    const hasFailed = scheduled.some(({ failure }) => failure !== undefined);
    setText(this.element, hasFailed ? t("scheduledFailed") : t("scheduledCount", { count: scheduled.length }));
    show(this.element, scheduled.length > 0);
  }

  private async openList(): Promise<void> {
    const { openScheduledList } = await withWords(import("./dialogs"));
    if (this.element.isConnected) openScheduledList(this.client, this.id);
  }
}
