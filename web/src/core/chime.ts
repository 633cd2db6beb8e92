// Short tones, made here so that there is no file to load.

const TONE_S = 0.35;
const VOLUME = 0.15;

/** Plays tones one after the other. Each fades while the next begins. */
export function chime(context: AudioContext, tonesHz: readonly number[]): void {
  for (const [index, frequency] of tonesHz.entries()) {
    const start = context.currentTime + index * TONE_S;
    const volume = new GainNode(context);
    volume.gain.setValueAtTime(VOLUME, start);
    volume.gain.exponentialRampToValueAtTime(0.001, start + 2 * TONE_S);

    const tone = new OscillatorNode(context, { frequency });
    tone.connect(volume).connect(context.destination);
    tone.start(start);
    tone.stop(start + 2 * TONE_S);
  }
}
