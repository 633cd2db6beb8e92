// The original of an image or video, over the page.

import { h } from "../../core/dom";
import { icon } from "../../core/icons";
import type { Attachment } from "./attachment";
import { downloadLink } from "./card";
import { openDialog } from "./dialog";
import { load } from "./load";
import { t } from "../../words/messages-later";

/** Shows it. An original on another server is opened there instead. */
export function openViewer(attachment: Attachment): void {
  const elsewhere = attachment.media.file?.url ?? "";
  if (attachment.link("original") === undefined) return void (/^https?:\/\//.test(elsewhere) && window.open(elsewhere, "_blank", "noopener,noreferrer"));
  const shown = attachment.kind === "video" ? video(attachment) : image(attachment);
  load(shown, attachment, "original", () => shown.replaceWith(h("p", { text: t("cannotShow"), attrs: { role: "alert" } })));
  const save = downloadLink(attachment, "plain");
  Object.assign(save, { title: t("download"), ariaLabel: t("download") }).append(icon("download"));
  openDialog(attachment.name, [save], [shown], () => {});
  if (shown instanceof HTMLVideoElement) shown.focus();
}

function video(attachment: Attachment): HTMLVideoElement {
  return h("video", { attrs: { controls: "", autoplay: "", playsinline: "", poster: attachment.link("large") ?? attachment.link("small") } });
}

/** Fits the window; a press, Enter or Space changes to the image's own size and back. */
function image(attachment: Attachment): HTMLImageElement {
  const element = h("img", { attrs: { alt: attachment.name, tabindex: "0" } });
  const zoom = () => element.classList.toggle("zoomed");
  element.addEventListener("click", zoom);
  element.addEventListener("keydown", (event) => {
    if (event.key !== "Enter" && event.key !== " ") return;
    event.preventDefault();
    zoom();
  });
  // The thumbnail is at hand while the original loads.
  const thumbnail = attachment.link(devicePixelRatio > 1.25 ? "large" : "small");
  if (thumbnail !== undefined) element.style.backgroundImage = `url(${JSON.stringify(thumbnail)})`;
  element.addEventListener("load", () => element.style.removeProperty("background-image"));
  return element;
}
