// Pinned messages, shown above a conversation.

import { readMessage, type Client, type Message } from "@stoa/im";
import { h, setText, show } from "../core/dom";
import { icon } from "../core/icons";
import { lineParts } from "../core/parts";
import { t } from "../words/messages";
import { lineText } from "./format";

/** One pinned message at a time; a press shows it in its place, and the next press the one before. */
export class PinsView {
  readonly element: HTMLElement;
  private readonly line = h("span", { class: "talk-line" });
  private readonly count = h("span", { class: "talk-line" });
  private pinned: Message[] = [];
  private shown = 0;

  constructor(
    private readonly client: Client,
    private readonly id: string,
    reveal: (seq: number) => void,
  ) {
    const click = () => {
      const message = this.pinned[this.shown];
      if (message === undefined) return;
      reveal(message.seq);
      this.shown = (this.shown + 1) % this.pinned.length;
      this.render();
    };
    const sign = h("span", { class: "sign", attrs: { role: "img", "aria-label": t("pinned") } }, icon("pin"));
    this.element = h("button", { class: "pinned", attrs: { type: "button" }, on: { click } }, sign, this.line, this.count);
    show(this.element, false);
  }

  /** Fetches what is pinned now. */
  async refresh(): Promise<void> {
    const { client, id } = this;
    if (client.conversation(id).head === 0) return;
    const { seqs } = await client.ask<{ seqs?: string[] }>({ pinsGet: { conversation: id } });
    const all = await Promise.all((seqs ?? []).map((seq) => this.find(Number(seq))));
    this.pinned = all.filter((message) => message?.content !== undefined).reverse() as Message[];
    this.shown = 0;
    this.render();
  }

  private async find(seq: number): Promise<Message | undefined> {
    const { client, id } = this;
    const here = client.conversation(id).log?.messages.find((message) => message.seq === seq);
    if (here !== undefined) return here;
    const { messages } = await client.ask<{ messages?: Parameters<typeof readMessage>[0][] }>({ pull: { conversation: id, from: String(seq), limit: 1 } });
    const [found] = messages ?? [];
    return found !== undefined && Number(found.seq) === seq ? readMessage(found) : undefined;
  }

  private render(): void {
    const message = this.pinned[this.shown];
    show(this.element, message !== undefined);
    if (message === undefined) return;
    this.line.replaceChildren(...lineParts({ who: this.client.name(message.sender), words: lineText(message, (user) => this.client.name(user)).slice(0, 200) }));
    setText(this.count, this.pinned.length > 1 ? t("partOf", { part: this.shown + 1, whole: this.pinned.length }) : "");
  }
}
