// Attachments: a photo, scaled down to fit in the message, or a URL.

import type { Content } from "@stoa/im";
import { h } from "../../core/dom";
import { bytes } from "../../core/size";
import { textButton } from "../parts";

/** Base64 of a photo that still fits into a message of 16 KiB with its name. */
const URL_CHARS_MAX = 15_000;
/** Widths and qualities that are tried, the best first. */
const TRIES: [number, number][] = [
  [480, 0.7],
  [400, 0.6],
  [320, 0.55],
  [240, 0.5],
  [160, 0.45],
  [96, 0.4],
];

/** A photo that is ready to be sent, beside the file it was made of. */
export interface Photo {
  content: Content;
  url: string;
  width: number;
  height: number;
  original: { width: number; height: number; bytes: number };
}

/** The panel. */
export function attachForm(send: (content: Content) => void, fail: (text: string) => void): HTMLElement {
  const file = h("input", { attrs: { type: "file", accept: "image/*", "aria-label": "Photo from this device" } });
  const chosen = h("div", { class: "photo-ready" });
  const choose = (photo: Photo | undefined) => {
    chosen.replaceChildren(...(photo === undefined ? [] : photoReady(photo, (content) => {
      choose(undefined);
      if (content !== undefined) send(content);
    })));
    chosen.querySelector("button")?.focus();
  };
  file.addEventListener("change", () => {
    const [one] = file.files ?? [];
    file.value = "";
    if (one !== undefined) void readPhoto(one).then(choose, () => fail("This file cannot be read as a photo."));
  });
  const address = h("input", { attrs: { type: "text", "aria-label": "Address or place", placeholder: "https://… or 48.2082, 16.3738", autocomplete: "off", spellcheck: "false", maxlength: "2000", required: "" } });
  const form = h("form", { class: "invite" }, address, h("button", { class: "quiet small", text: "Send", attrs: { type: "submit" } }));
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    const content = contentAt(address.value.trim());
    if (content === undefined) return fail("That is neither an address that begins with https:// nor a place such as 48.2082, 16.3738.");
    address.value = "";
    send(content);
  });
  const label = h("label", { class: "field" }, h("span", { class: "label", text: "Photo" }), file);
  const other = h("label", { class: "label", text: "Photo, video, audio or file by its address; or a place" });
  return h("div", { class: "attach" }, label, chosen, other, form);
}

/** Shows a photo as it will be sent; `done` gets it, or nothing when it is not to be sent. */
function photoReady(photo: Photo, done: (content: Content | undefined) => void): HTMLElement[] {
  const image = h("img", { attrs: { src: photo.url, alt: "The photo as it will be sent" } });
  const buttons = h("div", { class: "deeds" }, textButton("Send photo", "primary", () => done(photo.content)), textButton("Cancel", "quiet", () => done(undefined)));
  return [image, h("div", { class: "photo-words" }, h("p", { text: photoText(photo), attrs: { role: "status" } }), buttons)];
}

/** How large a photo will be sent, and how large it is. */
export function photoText({ url, width, height, original }: Omit<Photo, "content">): string {
  // Base64 makes four characters of three bytes.
  const sent = `${width} × ${height}, ${bytes(Math.round(((url.length - url.indexOf(",") - 1) * 3) / 4))}`;
  if (width === original.width && height === original.height) return `It will be sent as ${sent}.`;
  return `It will be sent smaller: ${sent}. The file has ${original.width} × ${original.height}, ${bytes(original.bytes)}.`;
}

/** What an address or a place is as a message; undefined when it is neither. */
export function contentAt(text: string): Content | undefined {
  const place = /^(-?\d{1,2}(?:\.\d+)?)\s*[,;]\s*(-?\d{1,3}(?:\.\d+)?)$/.exec(text);
  if (place !== null) {
    const [latitude, longitude] = [Number(place[1]), Number(place[2])];
    if (Math.abs(latitude) > 90 || Math.abs(longitude) > 180) return undefined;
    return { location: { latitudeE6: Math.round(latitude * 1e6), longitudeE6: Math.round(longitude * 1e6) } };
  }
  if (!/^https?:\/\//.test(text) || !URL.canParse(text)) return undefined;
  const url = new URL(text);
  const name = decoded(url.pathname.split("/").at(-1) ?? "") || url.host;
  const file = { url: url.href, name: name.slice(0, 100) };
  if (/\.(png|jpe?g|gif|webp|avif|svg)$/i.test(url.pathname)) return { image: { file } };
  if (/\.(mp4|webm|mov|mkv)$/i.test(url.pathname)) return { video: { file } };
  return { file: { file } };
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/** Makes a photo small enough to travel in the message itself. */
async function readPhoto(file: File): Promise<Photo> {
  const bitmap = await createImageBitmap(file);
  const original = { width: bitmap.width, height: bitmap.height, bytes: file.size };
  const canvas = document.createElement("canvas");
  for (const [side, quality] of TRIES) {
    const scale = Math.min(1, side / Math.max(bitmap.width, bitmap.height));
    canvas.width = Math.max(1, Math.round(bitmap.width * scale));
    canvas.height = Math.max(1, Math.round(bitmap.height * scale));
    const context = canvas.getContext("2d");
    if (context === null) break;
    // Transparent places get the page's paper instead of black.
    context.fillStyle = "#ffffff";
    context.fillRect(0, 0, canvas.width, canvas.height);
    context.drawImage(bitmap, 0, 0, canvas.width, canvas.height);
    const url = canvas.toDataURL("image/jpeg", quality);
    if (url.length <= URL_CHARS_MAX) {
      const { width, height } = canvas;
      return { content: { image: { file: { url, name: file.name.slice(0, 60), mime: "image/jpeg" }, width, height } }, url, width, height, original };
    }
  }
  throw new Error("it does not fit");
}
