// The bar for changes that wait for a connection, and for those of an earlier visit that were refused.

import type { Client, WaitingChange } from "@stoa/im";
import { h, setText, show } from "../core/dom";
import { t as messages } from "../words/messages";
import { t } from "../words/messages-later";
import { refusalText } from "./failure";
import { textButton } from "./parts";

/** Nobody thinks of these as something that they have done. */
const UNNOTICED: WaitingChange["kind"][] = ["read", "draft", "mark"];

export class ChangesBar {
  readonly element: HTMLElement;
  private readonly text = h("span", { attrs: { role: "status" } });
  private readonly button: HTMLButtonElement;
  /** What the button discards. */
  private shown: WaitingChange | undefined;

  constructor(
    private readonly client: Client,
    private readonly id: string,
  ) {
    this.button = textButton("", "quiet", () => void client.changes.discard(this.shown?.id ?? ""));
    this.element = h("div", { class: "changes-bar" }, this.text, this.button);
  }

  render(): void {
    const changes = this.client.changes.list(this.id).filter(({ kind }) => !UNNOTICED.includes(kind));
    const refused = changes.find(({ failure }) => failure !== undefined);
    this.shown = refused ?? (this.client.state.kind === "online" ? undefined : changes.at(-1));

    show(this.element, this.shown !== undefined);
    if (this.shown === undefined) return;
    setText(
      this.text,
      refused === undefined
        ? t("changesWait")
        : `${t("changeRefused")} ${refusalText(refused.failureCode, refused.failure ?? "")}`,
    );
    setText(this.button, refused === undefined ? t("takeBackChange") : messages("discard"));
  }
}
