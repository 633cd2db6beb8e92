// A message whose files are under way, at the end of its conversation.

import type { Client, Outgoing } from "@stoa/im";
import { h, setText, show } from "../../core/dom";
import { icon } from "../../core/icons";
import { bytes } from "../../core/size";
import { t as messages } from "../../words/messages";
import { t } from "../../words/messages-later";
import { refusalText } from "../failure";
import { listText } from "../format";
import { iconButton, textButton } from "../parts";
import { Drafts } from "./drafts";
import { typedText } from "./members";

const rows = new WeakMap<Outgoing, UploadRow>();

/** Names, progress and buttons. The row is updated in place, so that a press or the focus is not lost. */
export function uploadRow(client: Client, id: string, outgoing: Outgoing): HTMLElement {
  const row = rows.get(outgoing) ?? new UploadRow(client, id, outgoing);
  rows.set(outgoing, row);
  return row.render();
}

class UploadRow {
  private readonly element: HTMLElement;
  private readonly bar = h("progress");
  private readonly line = h("span", { class: "talk-line" });
  private readonly failure = h("span", { class: "chat-failure", attrs: { role: "alert" } });
  private readonly choices: HTMLElement;
  private readonly allBytes: number;

  constructor(
    private readonly client: Client,
    private readonly id: string,
    private readonly outgoing: Outgoing,
  ) {
    const { cmid, content, files = [] } = outgoing;
    const isVoice = files.some(({ voiceMs }) => voiceMs);
    const name = isVoice ? messages("voiceMessage") : listText(files.map((file) => file.name));
    const shape = isVoice ? "mic" : files.every(({ mime }) => mime.startsWith("image/")) ? "image" : "file";
    const text = content.text?.text;
    this.allBytes = files.reduce((sum, file) => sum + file.bytes, 0);
    Object.assign(this.bar, { max: Math.max(1, this.allBytes), ariaLabel: t("sendingFile", { name }) });

    const about = h("span", {}, h("span", { class: "card-name", text: name, attrs: { dir: "auto" } }), this.bar, this.line);
    const cancel = iconButton("close", t("cancelFile", { name }), () => this.cancel());
    const words = text ? h("span", { class: "words", text, attrs: { dir: "auto" } }) : undefined;
    const bubble = h("div", { class: "bubble" }, h("div", { class: "card" }, icon(shape), about, cancel), words);
    const retry = textButton(t("tryAgain"), "quiet", () => client.outbox.resend(cmid));
    this.choices = h("div", { class: "choices" }, this.failure, retry);
    this.element = h("li", { class: "said own upload" }, bubble, this.choices);
  }

  render(): HTMLElement {
    const { upload, failure } = this.outgoing;
    this.bar.value = upload?.sentBytes ?? 0;
    show(this.bar, failure === undefined);
    show(this.choices, failure !== undefined);
    setText(this.line, this.stateText());
    setText(this.failure, this.failureText());
    return this.element;
  }

  private stateText(): string {
    const { upload, failure } = this.outgoing;
    const sentBytes = upload?.sentBytes ?? 0;
    if (failure !== undefined) return messages("failed");
    if (upload?.isInterrupted) return t("interrupted");
    if (sentBytes === 0 || this.client.state.kind !== "online") return t("waiting");
    if (sentBytes >= this.allBytes) return t("preparing");
    return t("partOf", { part: bytes(sentBytes), whole: bytes(this.allBytes) });
  }

  private failureText(): string {
    const { failure, failureCode, failureName } = this.outgoing;
    if (failure === undefined) return "";
    // Only what the browser throws has no name.
    return failureName === undefined ? t("unreadableFile") : refusalText(failureCode, failure);
  }

  /** The text becomes a draft again. */
  private cancel(): void {
    const { client, id } = this;
    const { cmid, content, options } = this.outgoing;
    const text = content.text?.text;
    client.outbox.discard(cmid);
    if (text) new Drafts(client, id, Number(options.thread) || undefined).giveBack(typedText(client, id, text, options));
  }
}
