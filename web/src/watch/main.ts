// Entry point of the watch page, at /watch/STREAM, and at /s/CODE for the short link of an owned stream.

import { createElement, render } from "preact";
import { PREFIX } from "../core/base";
import { fitPageAboveKeyboard } from "../core/screen_keyboard";
import { startWords, withWords } from "../core/words";
import { takeHostToken } from "./host_token";
import { parsePlace } from "./place";
import type { ShortLink } from "./short_link";
import { type Invitation, WatchView } from "./view";

const app = document.getElementById("app") ?? document.body;
const code = /^\/s\/([^/]+)$/.exec(location.pathname.slice(PREFIX.length))?.[1];
const addressed = parsePlace(location.pathname, location.search);
const hostToken = takeHostToken(addressed.stream);
let link: ShortLink | undefined;

async function begin(): Promise<void> {
  await startWords();
  if (code !== undefined) {
    const { openShortLink } = await withWords(import("./short_link"));
    link = await openShortLink(code, mountRoot());
    if (link === undefined) return;
  }
  watch();
}

function mountRoot(): HTMLElement {
  const root = document.createElement("div");
  root.className = "watch";
  mount(root, "watch");
  return root;
}

function watch(note = ""): void {
  const root = mountRoot();
  const invited = (invitation: Invitation): void => void onAir(root, invitation);
  render(createElement(WatchView, { place: link?.place ?? addressed, link, hostToken, note, invited }), root);
}

/** From here on the user is in the call, until they watch again. */
async function onAir(root: HTMLElement, invitation: Invitation): Promise<void> {
  // It is built with the call's page, whose parts it needs.
  const script = new URL(document.body.dataset.callScript ?? "", location.href).href;
  const { goOnAir } = (await import(script)) as typeof import("./onair");

  render(null, root);
  watch(await goOnAir(invitation, mount));
}

function mount(element: HTMLElement, name: string): void {
  document.body.dataset.view = name;
  app.replaceChildren(element);
}

fitPageAboveKeyboard();
// It is loaded now, since an upgraded node no longer has it.
void import("./reload");
void begin();
