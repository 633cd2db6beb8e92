// Byte size formatting. Pure.

/** A size, for display. */
export function bytes(value: number | undefined): string {
  if (value === undefined) return "";
  const steps: [number, string][] = [
    [2 ** 40, "TiB"],
    [2 ** 30, "GiB"],
    [2 ** 20, "MiB"],
    [2 ** 10, "KiB"],
  ];
  for (const [step, unit] of steps) if (value >= step) return `${(value / step).toFixed(value / step >= 100 ? 0 : 1)} ${unit}`;
  return `${value} B`;
}
