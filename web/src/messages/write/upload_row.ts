// A file under way, at the end of its conversation.

import { h, setText, show } from "../../core/dom";
import { icon } from "../../core/icons";
import { bytes } from "../../core/size";
import { iconButton, textButton } from "../parts";
import type { Upload, Uploads } from "./uploads";
import { t as messages } from "../../words/messages";
import { t } from "../../words/messages-later";

/** Name, progress and buttons. It is updated in place, so that a press or the focus is not lost. */
export class UploadRow {
  readonly element: HTMLElement;
  private readonly bar = h("progress");
  private readonly line = h("span", { class: "talk-line" });
  private readonly failure = h("span", { class: "chat-failure", attrs: { role: "alert" } });
  private readonly choices: HTMLElement;

  constructor(
    private readonly upload: Upload,
    uploads: Uploads,
  ) {
    const { blob, voiceMs, caption } = upload.kept;
    const name = voiceMs === undefined ? upload.kept.name : messages("voiceMessage");
    Object.assign(this.bar, { max: Math.max(1, blob.size), ariaLabel: t("sendingFile", { name }) });
    const about = h("span", {}, h("span", { class: "card-name", text: name, attrs: { dir: "auto" } }), this.bar, this.line);
    const cancel = iconButton("close", t("cancelFile", { name }), () => uploads.cancel(upload));
    const card = h("div", { class: "card" }, icon(voiceMs !== undefined ? "mic" : blob.type.startsWith("image/") ? "image" : "file"), about, cancel);
    this.choices = h("div", { class: "choices" }, this.failure, textButton(t("tryAgain"), "quiet", () => uploads.retry(upload)));
    this.element = h("li", { class: "said own upload" }, h("div", { class: "bubble" }, card, caption && h("span", { class: "words", text: caption.text, attrs: { dir: "auto" } })), this.choices);
  }

  /** Shows where the upload stands. */
  render(): HTMLElement {
    const { state, sentBytes, kept } = this.upload;
    const sent = sentBytes >= kept.blob.size ? t("preparing") : messages("partOf", { part: bytes(sentBytes), whole: bytes(kept.blob.size) });
    this.bar.value = sentBytes;
    show(this.bar, state.kind !== "failed");
    setText(this.line, { waiting: t("waiting"), sending: sent, interrupted: t("interrupted"), failed: messages("failed") }[state.kind]);
    setText(this.failure, state.kind === "failed" ? state.reason : "");
    show(this.choices, state.kind === "failed");
    return this.element;
  }
}
