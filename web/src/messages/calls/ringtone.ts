// The sound of a call that rings.

import { chime } from "../../core/chime";

const TONES_HZ = [660, 880];
const EVERY_MS = 2_500;
/** A browser that allows sound has started it by then. */
const SOUND_STARTS_WITHIN_MS = 1_000;

/** Rings in one of this browser's tabs, until what is returned is called. */
export function ring(): () => void {
  const stop = new AbortController();
  const play = () => new Promise<void>((done) => (stop.signal.aborted ? done() : playUntil(stop.signal, done)));

  if ("locks" in navigator) navigator.locks.request("stoa.ringtone", { signal: stop.signal }, play).catch(() => {});
  else void play();
  return () => stop.abort();
}

/** Reports that the browser holds sounds back until the page is pressed, and that this is over. */
export function followSilence(setSilent: (isSilent: boolean) => void): void {
  const timer = setTimeout(() => setSilent(true), SOUND_STARTS_WITHIN_MS);
  void chime([]).then(() => {
    clearTimeout(timer);
    setSilent(false);
  });
}

function playUntil(signal: AbortSignal, done: () => void): void {
  const once = (): void => void chime(TONES_HZ, { signal });
  const timer = setInterval(once, EVERY_MS);
  once();

  signal.addEventListener("abort", () => {
    clearInterval(timer);
    done();
  });
}
