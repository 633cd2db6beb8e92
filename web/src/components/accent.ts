// The accents that follow from a brand's colour, by the rule that a node has for its own pages
// (node/gateway/src/web/brand/colour.rs): as near to it as stays readable. Pure.

/** Red, green and blue in sRGB, from 0 to 255. */
type Colour = number[];

/** The least contrast of text (WCAG 2.2, 1.4.3). */
const CONTRAST_MIN = 4.5;
/** The grounds under the accent that are nearest to it: `--raised-hover` of design/tokens.css. */
const LIGHT_GROUND = [0xdc, 0xe2, 0xe8];
const DARK_GROUND = [0x36, 0x3f, 0x47];
const BLACK = 0;
const WHITE = 255;
const HOVER_PERCENT = 18;

/** The declarations that make `brand` the accent, by day and by night. */
export function accentStyle(brand: string): string {
  const colour = parse(brand);
  const day = readableOn(colour, LIGHT_GROUND, BLACK);
  const night = readableOn(colour, DARK_GROUND, WHITE);

  const both = (name: string, light: string, dark: string): string =>
    `--stoa-${name}: var(--stoa--day, ${light}) var(--stoa--night, ${dark});`;
  return [
    both("accent", hex(day), hex(night)),
    both("accent-hover", hex(towards(day, BLACK, HOVER_PERCENT)), hex(towards(night, WHITE, HOVER_PERCENT))),
    both("on-accent", "#ffffff", "#000000"),
  ].join("");
}

function parse(text: string): Colour {
  if (!/^#([\da-f]{3}){1,2}$/i.test(text)) {
    throw new Error(`accent is "${text}". Write it as #rrggbb, or set the CSS variable --stoa-accent instead.`);
  }
  const digits = text.length === 4 ? text.replace(/\w/g, "$&$&") : text;
  return [1, 3, 5].map((at) => Number.parseInt(digits.slice(at, at + 2), 16));
}

function readableOn(colour: Colour, ground: Colour, away: number): Colour {
  for (let percent = 0; percent < 100; percent += 1) {
    const mixed = towards(colour, away, percent);
    if (contrast(mixed, ground) >= CONTRAST_MIN) return mixed;
  }
  return [away, away, away];
}

function towards(colour: Colour, grey: number, percent: number): Colour {
  return colour.map((channel) => Math.floor((channel * (100 - percent) + grey * percent) / 100));
}

function contrast(one: Colour, other: Colour): number {
  const ratio = (luminance(one) + 0.05) / (luminance(other) + 0.05);
  return Math.max(ratio, 1 / ratio);
}

function luminance(colour: Colour): number {
  const linear = (share: number): number => (share <= 0.04045 ? share / 12.92 : ((share + 0.055) / 1.055) ** 2.4);
  const [red = 0, green = 0, blue = 0] = colour.map((channel) => linear(channel / 255));
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
}

function hex(colour: Colour): string {
  return `#${colour.map((channel) => channel.toString(16).padStart(2, "0")).join("")}`;
}
