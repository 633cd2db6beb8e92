// Made-up messages whose words are as unevenly frequent as those of a real language (Zipf's law).

const WORDS = 50_000;
const IDEOGRAPHS = 3_000;
const FIRST_IDEOGRAPH = 0x4e00;
/** By their frequency in English. */
const LETTERS = "eeeeeeeeeeeetttttttttaaaaaaaaoooooooiiiiiiinnnnnnnsssssshhhhhhrrrrrrddddllllcccuuummwwffggyyppbvkjxqz";
const CHINESE_SHARE = 0.25;

/** @type {(from: number, to: number) => number} A whole number, below `to`. */
export const between = (from, to) => from + Math.floor(Math.random() * (to - from));

/** @type {(count: number) => number} A rank from 0, whose chance falls in proportion. */
const zipf = (count) => Math.floor((count + 1) ** Math.random()) - 1;

/** @type {(length: number, part: () => string) => string[]} */
const several = (length, part) => Array.from({ length }, part);

/** A word of Latin letters that no message has been given. */
export const newWord = (length = 9) => several(length, () => LETTERS[between(0, LETTERS.length)]).join("");

/** The most frequent first; those are shorter. */
export const LATIN = Array.from({ length: WORDS }, (_, rank) => newWord(rank < 100 ? between(3, 6) : between(5, 10)));
export const CHINESE = several(WORDS, () =>
  several(2, () => String.fromCodePoint(FIRST_IDEOGRAPH + zipf(IDEOGRAPHS))).join(""),
);

/** About 70 bytes on average. */
export function sentence() {
  const [words, space] = Math.random() < CHINESE_SHARE ? [CHINESE, ""] : [LATIN, " "];
  let text = words[zipf(WORDS)];
  for (let left = between(2, 20); left > 0; left -= 1) text += space + words[zipf(WORDS)];
  return text;
}
