// How search compares texts. The rules, and the reasons for them, are those of `proto::folding`, so that the
// device finds what the server finds. Both are tested with tests/conformance/search-vectors.json.

/** Further terms of a query are not looked for. */
const TERMS_MAX = 64;

/** All but single Korean letters, of which NFKC would make syllables. */
const NORMALISED = /[^\u3131-\u3163]+/g;
const INVISIBLE = /\p{Default_Ignorable_Code_Point}/gu;
/** Single quotation marks, letters that look like them, and the Hebrew geresh. */
const APOSTROPHES = /['\u2018-\u201b\u2039\u203a\u02bb\u02bc\u05f3]/;
const QUOTATION_MARKS = /[\p{Quotation_Mark}\u02bb\u02bc\u05f3\u05f4]/gu;
const DIGIT = /\p{Nd}/u;
/** The final sigma, Persian yeh, alef maksura, and keheh. */
const USUAL_LETTERS: Record<string, string> = { ς: "σ", "\u06cc": "\u064a", "\u0649": "\u064a", "\u06a9": "\u0643" };

/** The marks of the scripts in which they are optional, but not the voicing of kana. */
const OPTIONAL_MARK =
  /(?!\u3099|\u309a)(?=\p{Mn})[\p{sc=Inherited}\p{sc=Cyrillic}\p{sc=Hebrew}\p{sc=Arabic}\p{sc=Syriac}]/u;
/** Skin tones, the Arabic tatweel, and the Devanagari nukta. */
const OTHER_MARK = /\p{Emoji_Modifier}|\u0640|\u093c/u;
/** Letters that Unicode does not take apart. */
const PLAIN_LETTERS: Record<string, string> = {
  ł: "l",
  ø: "o",
  đ: "d",
  ð: "d",
  ħ: "h",
  æ: "ae",
  œ: "oe",
  þ: "th",
  "\u0671": "\u0627",
  "\u0629": "\u0647",
  "\u06d5": "\u0647",
};
/** A flag that another one follows. */
const FLAG_IN_A_ROW = /\p{Regional_Indicator}{2}(?=\p{Regional_Indicator})/gu;
const NOT_ASCII = /\P{ASCII}/gu;

/** What a query asks for, folded: each phrase between quotation marks, and each other word. */
export function termsOf(words: string): string[] {
  const query = searchable(words);
  const parts = query.split('"');
  const isPhrase = (index: number): boolean => index % 2 === 1 && index < parts.length - 1;
  const terms = parts.flatMap((part, index) => (isPhrase(index) ? [part.trim()] : part.split(" "))).filter(Boolean);

  // With nothing else, the quotation marks themselves are meant.
  return (terms.length > 0 ? terms : query.split(" ").filter(Boolean)).slice(0, TERMS_MAX);
}

/** Whether there are terms, and a text has them all. One without marks matches letters with and without them. */
export function hasTerms(text: string, terms: string[]): boolean {
  const folded = searchable(text);
  const plain = withoutMarks(folded);
  return terms.length > 0 && terms.every((term) => folded.includes(term) || plain.includes(term));
}

/** A text as terms are looked for in it: folded, and with one space between its words and flags. */
export function searchable(text: string): string {
  return text
    .replace(NORMALISED, fold)
    .replace(FLAG_IN_A_ROW, "$& ")
    .replaceAll("\0", " ")
    .replace(/\p{White_Space}+/gu, " ")
    .trim();
}

/** A folded text without accents, vowel points and skin tones. */
export function withoutMarks(folded: string): string {
  return folded.replace(NOT_ASCII, (letter) => {
    const parts = [...letter.normalize("NFD")];
    const kept = parts.some(isMark) ? parts.filter((part) => !isMark(part)) : [letter];
    return kept.map((part) => PLAIN_LETTERS[part] ?? part).join("");
  });
}

function fold(text: string): string {
  // By way of the capitals, so that a sharp s is ss.
  const small = text.replace(INVISIBLE, "").normalize("NFKC").toLowerCase().toUpperCase().toLowerCase();
  // The dot of the Turkish capital I says nothing more.
  const dotless = small.replace(/i\u0307+/g, "i");

  const punctuated = dotless
    .replace(QUOTATION_MARKS, (mark) => (APOSTROPHES.test(mark) ? "'" : '"'))
    .replace(/\p{Dash}/gu, "-");
  return punctuated
    .replace(NOT_ASCII, (letter) => (DIGIT.test(letter) ? asciiDigit(letter) : (USUAL_LETTERS[letter] ?? letter)))
    .normalize("NFC");
}

/** Unicode promises that decimal digits stand in rows of ten, from zero up. */
function asciiDigit(digit: string): string {
  const code = digit.codePointAt(0) ?? 0;
  let lower = 0;
  while (DIGIT.test(String.fromCodePoint(code - lower - 1))) lower += 1;
  return String(lower % 10);
}

function isMark(letter: string): boolean {
  return OPTIONAL_MARK.test(letter) || OTHER_MARK.test(letter);
}
