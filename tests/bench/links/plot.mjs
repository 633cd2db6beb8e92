// A chart of the results: a bar for each browser and direction, a field for each statistic.

const FIELDS = [
  { title: "pictures a second", of: ({ rate }) => rate, most: 25, goal: 15 },
  { title: "time in which the picture stands still, %", of: ({ frozen }) => frozen, most: 50, goal: 2 },
  { title: "sound made up for what was missing, %", of: ({ concealed }) => concealed, most: 10, goal: 1 },
];
const BARS = [
  { browser: "chromium", way: "down", title: "Chromium behind the bad link sees", colour: "#2563eb" },
  { browser: "chromium", way: "up", title: "others see Chromium behind it", colour: "#93c5fd" },
  { browser: "firefox", way: "down", title: "Firefox behind the bad link sees", colour: "#ea580c" },
  { browser: "firefox", way: "up", title: "others see Firefox behind it", colour: "#fdba74" },
];
const [WIDTH, LEFT, FIELD, GAP, TOP] = [1000, 40, 150, 50, 70];

/** Draws rows `{browser, name, down, up}` in the order of `names`. */
export function plot(rows, names) {
  const each = (WIDTH - LEFT - 10) / names.length;
  const parts = BARS.map(({ title, colour }, nth) => {
    const x = LEFT + nth * 240;
    return `<rect x="${x}" y="16" width="12" height="12" fill="${colour}"/><text x="${x + 17}" y="26">${title}</text>`;
  });
  FIELDS.forEach((field, nth) => parts.push(drawField(rows, names, field, TOP + nth * (FIELD + GAP), each)));
  const height = TOP + FIELDS.length * (FIELD + GAP);
  names.forEach((name, nth) => {
    parts.push(`<text x="${LEFT + (nth + 0.5) * each}" y="${height - 20}" text-anchor="middle">${name}</text>`);
  });
  const head = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${height}" font-family="sans-serif" font-size="12">`;
  return `${head}\n<rect width="100%" height="100%" fill="white"/>\n${parts.join("\n")}\n</svg>\n`;
}

function drawField(rows, names, { title, of, most, goal }, top, each) {
  const height = (value) => (FIELD * Math.min(value, most)) / most;
  const bottom = top + FIELD;
  const goalAt = bottom - height(goal);
  const parts = [
    `<text x="${LEFT}" y="${top - 8}" font-weight="bold">${title}</text>`,
    `<line x1="${LEFT}" x2="${WIDTH - 10}" y1="${bottom}" y2="${bottom}" stroke="#444"/>`,
    `<line x1="${LEFT}" x2="${WIDTH - 10}" y1="${goalAt}" y2="${goalAt}" stroke="#16a34a" stroke-dasharray="5 4"/>`,
    `<text x="${LEFT - 6}" y="${goalAt + 4}" text-anchor="end" fill="#16a34a">${goal}</text>`,
  ];
  const bar = each / (BARS.length + 1);
  names.forEach((name, nth) => {
    BARS.forEach(({ browser, way, colour }, place) => {
      const row = rows.find((row) => row.browser === browser && row.name === name);
      if (!row) return;
      const value = of(row[way]);
      const x = LEFT + nth * each + (place + 0.5) * bar;
      const y = bottom - height(value);
      parts.push(`<rect x="${x.toFixed(1)}" y="${y.toFixed(1)}" width="${(bar - 2).toFixed(1)}" height="${height(value).toFixed(1)}" fill="${colour}"/>`);
      const shown = value < 10 ? value.toFixed(1) : value.toFixed(0);
      parts.push(`<text x="${(x + bar / 2 - 1).toFixed(1)}" y="${(y - 3).toFixed(1)}" font-size="9" text-anchor="middle">${shown}</text>`);
    });
  });
  return parts.join("\n");
}
