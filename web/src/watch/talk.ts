// Chat panel of the watch page. Reading needs no name, writing does.

import type { Message } from "../chat/message";
import { ChatView } from "../chat/view";
import { h } from "../core/dom";
import { NAME_BYTES_MAX, tidyName } from "../core/options";
import { recall, remember } from "../core/remember";

/** The panel. */
export class Talk {
  readonly element: HTMLElement;
  private readonly chat: ChatView;
  private readonly name = h("input", { attrs: { type: "text", autocomplete: "name", maxlength: String(NAME_BYTES_MAX), required: "", placeholder: "Your name", dir: "auto", "aria-label": "Your name" } });
  private waiting: (() => void)[] = [];

  /** `named` receives the name once there is one; `say` resolves when the message is sent. */
  constructor(
    private readonly named: (name: string) => Promise<void>,
    say: (text: string) => Promise<void>,
  ) {
    this.chat = new ChatView();
    this.chat.send = say;
    const form = h("form", { class: "chat-form talk-name" }, this.name, h("button", { class: "primary", text: "Chat", attrs: { type: "submit" } }));
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      void this.take(tidyName(this.name.value));
    });
    this.element = h("aside", { class: "panel talk", attrs: { "aria-label": "Chat" } }, this.chat.element, form);
    this.element.classList.toggle("nameless", this.kept === "");
  }

  /** The name from an earlier visit, or empty. */
  get kept(): string {
    return recall("name") ?? "";
  }

  /** Calls `then` when there is a name; asks for one if need be. */
  whenNamed(then: () => void): void {
    if (this.kept !== "") return then();
    this.waiting = [then];
    this.name.focus();
  }

  addEarlier(messages: Message[]): void {
    this.chat.addEarlier(messages);
  }

  add(message: Message): void {
    this.chat.add(message);
  }

  private async take(name: string): Promise<void> {
    if (name === "") return;
    remember("name", name);
    await this.named(name).catch(() => {});
    this.element.classList.remove("nameless");
    for (const then of this.waiting.splice(0)) then();
  }
}
