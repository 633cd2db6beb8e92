// Has a page reload itself after an upgrade of its server, once that interrupts and loses nothing.

import { version } from "../../../im/package.json";
import { isReloadPostponed } from "./guards";
import { ASK_EVERY_MS, UpgradeWatcher } from "./watcher";

/** The user counts as away after this long without a key, a press or a turn of the wheel. */
const AWAY_AFTER_MS = 300_000;
const ANSWER_MS = 10_000;
/** In session storage, this and a version say that the tab has reloaded for that. */
const RELOADED_FOR = "stoa.reloaded.";

/** Starts to watch for an upgrade. `isAtRest` says whether the present view may be reloaded at all. */
export function watchForUpgrade(isAtRest: () => boolean): void {
  // A frame belongs to the page around it.
  if (window.top !== window) return;

  let activeAt = Date.now();
  const edited = new Set(document.querySelectorAll("input:focus, textarea:focus"));
  const listen = (type: string, listener: (event: Event) => void) =>
    addEventListener(type, listener, { capture: true, passive: true });
  for (const type of ["keydown", "pointerdown", "wheel"]) listen(type, () => (activeAt = Date.now()));
  listen("input", ({ target }) => {
    for (const field of edited) if (!field.isConnected) edited.delete(field);
    if (target instanceof Element) edited.add(target);
  });

  const isSafe = (): boolean =>
    isAtRest() &&
    Date.now() - activeAt >= AWAY_AFTER_MS &&
    ![...document.querySelectorAll("*")].some(isInUse) &&
    ![...edited].some(hasInput) &&
    !isReloadPostponed();
  const watcher = new UpgradeWatcher({ version, serverVersion, isSafe, claim, reload: () => location.reload() });

  // The random part keeps the pages of a large audience from asking, and reloading, all at once.
  const lookIn = (meanMs: number): void =>
    void setTimeout(() => watcher.look().then(lookIn), meanMs * (0.5 + Math.random()));
  lookIn(ASK_EVERY_MS);
}

/**
 * Whether the element is an open dialog or is in playback. A frame or a shadow root always counts, because
 * the page's queries and listeners miss the players, dialogs and fields in it.
 */
export function isInUse(element: Element): boolean {
  const name = element.localName;
  if (name === "dialog") return (element as HTMLDialogElement).open;
  if (name === "video" || name === "audio") return isInPlayback(element as HTMLMediaElement);
  return name === "iframe" || element.shadowRoot !== null;
}

/** Whether it plays, or is paused at a position that a reload would lose. */
export function isInPlayback({ paused, ended, currentTime, readyState }: HTMLMediaElement): boolean {
  return !ended && (currentTime > 0 || (!paused && readyState > 0));
}

/** Whether a field that the user has changed is still on the page, and has not been emptied by sending it. */
function hasInput(field: Element): boolean {
  return field.isConnected && (field as HTMLInputElement).value !== "";
}

/** The build writes this file, and the node serves it with a tag, so most answers are 304. */
async function serverVersion(): Promise<string | undefined> {
  // Scripts lie in `assets/`. An import of `PREFIX` would split another file off each first screen.
  const url = new URL("../version.txt", import.meta.url);
  try {
    const answer = await fetch(url, { cache: "no-cache", signal: AbortSignal.timeout(ANSWER_MS) });
    return answer.ok ? (await answer.text()).trim() : undefined;
  } catch {
    return undefined;
  }
}

function claim(version: string): boolean {
  try {
    if (sessionStorage.getItem(RELOADED_FOR + version) !== null) return false;
    sessionStorage.setItem(RELOADED_FOR + version, "1");
    return true;
  } catch {
    // Without storage, a reload could repeat for ever, and would lose the login.
    return false;
  }
}
