// Slack's markup as plain text. Emphasis such as *bold* stays as it was typed.

import { createRequire } from "node:module";

const ENTITIES = { "&lt;": "<", "&gt;": ">", "&amp;": "&" };
/** Slack's skin tone 2 is the first of Unicode's five modifiers. */
const SKIN_TONE_2 = 0x1f3fb;
const CODE = /(```[\s\S]*?```|`[^`\n]+`)/;

/** By the short names that Slack uses. */
const EMOJI = new Map(
  createRequire(import.meta.url)("emoji-datasource").flatMap((emoji) => emoji.short_names.map((name) => [name, emoji])),
);

/** The emoji of a name such as `+1::skin-tone-3`. A workspace's own emoji stays `:name:`. */
export function emoji(fullName) {
  const [name, toneName] = fullName.split("::");
  const found = EMOJI.get(name);
  if (!found) return `:${fullName}:`;

  const tone = /^skin-tone-([2-6])$/.exec(toneName)?.[1];
  const modifier = tone && (SKIN_TONE_2 + Number(tone) - 2).toString(16).toUpperCase();
  const { unified } = found.skin_variations?.[modifier] ?? found;
  return String.fromCodePoint(...unified.split("-").map((digits) => Number.parseInt(digits, 16)));
}

/** `names` has the names of users and channels by their ids. */
export function plainText(markup, names) {
  const withEmoji = (words) => words.replace(/:([\w+-]+(?:::skin-tone-\d)?):/g, (_, name) => emoji(name));
  const convert = (part, isCode) =>
    splitAt(part, /<([^<>]*)>/, (piece, isTag) => (isTag ? tagText(piece, names) : isCode ? piece : withEmoji(piece)));
  return splitAt(markup, CODE, convert).replace(/&(?:lt|gt|amp);/g, (entity) => ENTITIES[entity]);
}

/** Converts the pieces of a text, and tells for each whether it is what the pattern's group matched. */
function splitAt(text, pattern, convert) {
  return text
    .split(pattern)
    .map((piece, index) => convert(piece, index % 2 === 1))
    .join("");
}

/** What stands between `<` and `>`: a mention, a channel, a special word or a link, and perhaps `|label`. */
function tagText(tag, names) {
  const [target, ...rest] = tag.split("|");
  const label = rest.join("|");
  const id = target.slice(1);
  if (target.startsWith("@") || target.startsWith("#")) return target[0] + (names.get(id) ?? (label || id));
  // `!here`, `!subteam^ID|@team` and `!date^TIME^FORMAT|text`.
  if (target.startsWith("!")) return id.includes("^") && label ? label : `@${id}`;

  // Slack makes a link of an address that was typed without its scheme.
  const isTyped = target.replace(/^(?:https?:\/\/|mailto:|tel:)/, "") === label;
  if (isTyped) return label;
  return label && label !== target ? `${label} (${target})` : target;
}
