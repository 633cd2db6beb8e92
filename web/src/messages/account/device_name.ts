// What this browser is called in the list of an account's devices. Pure.

// The first match counts: Edge also claims to be Chrome, Chrome to be Safari, and Android to be Linux.
const BROWSERS = { Firefox: /Firefox|FxiOS/, Edge: /Edg/, Chrome: /Chrome|CriOS/, Safari: /Safari/ };
const SYSTEMS = {
  Android: /Android/,
  iOS: /iPhone|iPad/,
  Windows: /Windows/,
  macOS: /Mac/,
  ChromeOS: /CrOS/,
  Linux: /Linux/,
};

/** Such as `Firefox, Windows`; empty if the user agent says neither. */
export function deviceName(userAgent: string): string {
  const first = (names: Record<string, RegExp>) =>
    Object.entries(names).find(([, pattern]) => pattern.test(userAgent))?.[0];
  return [first(BROWSERS), first(SYSTEMS)].filter(Boolean).join(", ");
}
