// Files that are chosen and wait for Send, above the text field.

import type { Client } from "@stoa/im";
import { h, show } from "../../core/dom";
import { icon } from "../../core/icons";
import { postponeReloadWhile } from "../../core/reload/guards";
import { bytes } from "../../core/size";
import { iconButton } from "../parts";
import { t } from "../../words/messages-later";

/** Images that a browser shows without running anything. */
const PREVIEWED = /^image\/(jpeg|png|gif|webp|avif)$/;

/** As many as the server takes in one message. */
const FILES_MAX = 10;

const trays = new WeakMap<Client, Map<string, Tray>>();

/** The chosen files. */
export class Tray {
  /** The tray of the composer with this key. It keeps its files while another conversation is open. */
  static of(client: Client, key: string): Tray {
    const known = trays.get(client) ?? new Map<string, Tray>();
    const tray = known.get(key) ?? new Tray();
    trays.set(client, known.set(key, tray));
    return tray;
  }

  readonly element = h("ul", { class: "tray", attrs: { "aria-label": t("filesToSend"), hidden: "" } });
  private readonly chosen = new Map<HTMLElement, File>();

  /** Called when the user takes a file away. */
  removed = (): void => {};

  constructor() {
    postponeReloadWhile(() => this.count > 0);
  }

  get count(): number {
    return this.chosen.size;
  }

  /** Takes as many as a message can have, and returns what to say about the others. */
  addAll(files: File[]): string {
    const room = FILES_MAX - this.count;
    for (const file of files.slice(0, room)) this.add(file);
    return files.length > room ? t("tooManyFiles", { count: FILES_MAX }) : "";
  }

  private add(file: File): void {
    const remove = iconButton("close", t("removeFile", { name: file.name }), () => {
      this.chosen.delete(item);
      item.remove();
      show(this.element, this.count > 0);
      this.removed();
    });
    const words = h("span", {}, h("span", { class: "card-name", text: file.name, attrs: { dir: "auto" } }), h("span", { class: "talk-line", text: bytes(file.size) }));
    const item = h("li", { class: "card" }, PREVIEWED.test(file.type) ? preview(file) : icon("file"), words, remove);
    this.chosen.set(item, file);
    this.element.append(item);
    show(this.element, true);
    item.scrollIntoView({ block: "nearest", inline: "end" });
  }

  /** Empties the tray and returns its files. */
  take(): File[] {
    const files = [...this.chosen.values()];
    this.chosen.clear();
    this.element.replaceChildren();
    show(this.element, false);
    return files;
  }
}

function preview(file: File): HTMLImageElement {
  const image = h("img", { attrs: { src: URL.createObjectURL(file), alt: "" } });
  for (const event of ["load", "error"]) image.addEventListener(event, () => URL.revokeObjectURL(image.src));
  image.addEventListener("error", () => image.replaceWith(icon("image")));
  return image;
}
