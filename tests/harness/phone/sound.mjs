// Tones as samples, and how much of a tone some samples have.

/** So many samples of a sine wave, at a quarter of full scale. */
export function tone(hertz, rate, count) {
  return Int16Array.from({ length: count }, (_, at) => 8000 * Math.sin((2 * Math.PI * hertz * at) / rate));
}

/** The amplitude of one frequency in some samples, where that of `tone` is 1. */
export function amplitude(samples, hertz, rate) {
  let real = 0;
  let imaginary = 0;
  for (const [at, sample] of samples.entries()) {
    real += sample * Math.cos((2 * Math.PI * hertz * at) / rate);
    imaginary += sample * Math.sin((2 * Math.PI * hertz * at) / rate);
  }
  return (2 * Math.hypot(real, imaginary)) / Math.max(1, samples.length) / 8000;
}

/** The sample of a byte of G.711 mu-law. */
export function fromMulaw(byte) {
  const code = ~byte & 0xff;
  const magnitude = ((((code & 0x0f) << 3) + 0x84) << ((code >> 4) & 7)) - 0x84;
  return code & 0x80 ? -magnitude : magnitude;
}

/** The byte of a sample. */
export function toMulaw(sample) {
  const biased = Math.min(Math.abs(sample) + 0x84, 0x7fff);
  const segment = 24 - Math.clz32(biased);
  return ~((sample < 0 ? 0x80 : 0) | (segment << 4) | ((biased >> (segment + 3)) & 0x0f)) & 0xff;
}
