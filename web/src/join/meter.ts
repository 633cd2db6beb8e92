// A level meter for the microphone.

import type { LocalAudioTrack } from "livekit-client";

/** How often the meter moves. Faster costs CPU, slower looks stuck. */
const PERIOD_MS = 60;
/** The levels between which a frequency counts as silent and as loud. */
const DECIBELS = { minDecibels: -100, maxDecibels: -80 };

/** Shows `track`'s level as the `--level` (0 to 1) of `element`; the returned function ends that. */
export function runMeter(track: LocalAudioTrack, element: HTMLElement): () => void {
  const context = new AudioContext();
  const source = context.createMediaStreamSource(new MediaStream([track.mediaStreamTrack]));
  const analyser = new AnalyserNode(context, { ...DECIBELS, smoothingTimeConstant: 0.5 });
  source.connect(analyser);
  const levels = new Uint8Array(analyser.frequencyBinCount);
  // Browsers start audio contexts asleep until the user touches the page.
  const wake = () => void context.resume().catch(() => {});
  wake();
  document.addEventListener("pointerdown", wake);
  document.addEventListener("keydown", wake);

  const timer = setInterval(() => {
    analyser.getByteFrequencyData(levels);
    element.style.setProperty("--level", meterLevel(volume(levels)).toFixed(3));
  }, PERIOD_MS);

  return () => {
    clearInterval(timer);
    document.removeEventListener("pointerdown", wake);
    document.removeEventListener("keydown", wake);
    element.style.setProperty("--level", "0");
    void context.close().catch(() => {});
  };
}

/** The volume of 0 to 1 of frequencies with levels of 0 to 255. */
export function volume(levels: Uint8Array): number {
  const power = levels.reduce((sum, level) => sum + (level / 255) ** 2, 0);
  return Math.sqrt(power / levels.length);
}

/** What to show for a volume of 0 to 1: speech sits low on a linear scale, so quiet levels are lifted. */
export function meterLevel(volume: number): number {
  return Math.min(1, Math.sqrt(Math.max(0, volume)) * 1.2);
}
