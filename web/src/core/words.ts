// The catalogue of wording. Each folder of `words/` has the texts of one area in every language. English comes with the
// area's code; another language is loaded when it is needed.
//
// A page calls `startWords()` before it draws, and loads its lazy parts through `withWords()`.

import { recall, remember } from "./remember";

/** The languages, each with its own name. */
export const LANGUAGES = { en: "English", de: "Deutsch", es: "Español", zh: "中文", ar: "العربية" } as const;

export type Language = keyof typeof LANGUAGES;

/** The forms of a text that depends on the value `count`, by the categories of `Intl.PluralRules`. */
export type Plural = Readonly<Partial<Record<Intl.LDMLPluralRule, string>>> & { readonly other: string };

/** An area's texts. `{name}` stands for a value. */
export type Words = Readonly<Record<string, string | Plural>>;

/** The texts of `English` in another language. */
export type Translation<English> = { readonly [Key in keyof English]: English[Key] extends string ? string : Plural };

type Placeholders<Text> = Text extends `${string}{${infer Name}}${infer Rest}` ? Name | Placeholders<Rest> : never;

type ValueNames<Entry> = Entry extends Plural ? "count" | Placeholders<Entry["other"]> : Placeholders<Entry>;

type Values<Entry> = [ValueNames<Entry>] extends [never] ? [] : [values: Record<ValueNames<Entry>, string | number>];

/** Gives the text of a key with its values filled in. Numbers are written as the language does. */
export type Translate<English> = <Key extends keyof English>(key: Key, ...values: Values<English[Key]>) => string;

type Loaders<English> = Record<Exclude<Language, "en">, () => Promise<{ words: Translation<English> }>>;

const RIGHT_TO_LEFT: readonly Language[] = ["ar"];
/** Letters that run from right to left, and the controls that turn a text's direction. */
const TURNS_TEXT = /[\u0590-\u08ff\u202a-\u202e]/;

const chosenLocale: string =
  typeof document === "undefined" ? "en" : chooseLocale(wishedLanguage(), navigator.languages);
const loading: Promise<void>[] = [];

/** The locale for `Intl`, such as `en-GB`. */
export function locale(): string {
  return chosenLocale;
}

/** The language of the page. */
export function language(): Language {
  return languageOf(chosenLocale) ?? "en";
}

/** Keeps a language for this browser's next pages. */
export function keepLanguage(chosen: Language): void {
  remember("language", chosen);
}

/** The wished language if we have it, or else the browser's first that we have; with the browser's region for it. */
export function chooseLocale(wished: string | undefined, preferred: readonly string[]): string {
  const chosen = [wished ?? "", ...preferred].map(languageOf).find((found) => found !== undefined) ?? "en";
  const regional = preferred.find((tag) => languageOf(tag) === chosen);
  try {
    return Intl.getCanonicalLocales(regional)[0] ?? chosen;
  } catch {
    // Browsers pass on system locales such as `en-US@posix`, which `Intl` refuses.
    return chosen;
  }
}

/** Makes an area's `t`, and begins to load its texts in the page's language. Without them it speaks English. */
export function catalogue<const English extends Words>(
  english: English,
  loaders: Loaders<English>,
): Translate<English> {
  let spoken: { words: Words; locale: string } = { words: english, locale: language() === "en" ? locale() : "en" };

  const wanted = language();
  if (wanted !== "en") {
    const adopt = ({ words }: { words: Translation<English> }): void => {
      spoken = { words: words as Words, locale: locale() };
    };
    loading.push(loaders[wanted]().then(adopt, () => {}));
  }

  return (key, ...values) => format(spoken.words[key as string] ?? String(key), spoken.locale, values[0] ?? {});
}

/** A text with its values. A value is never searched for placeholders. */
export function format(
  entry: string | Plural,
  inLocale: string,
  values: Readonly<Record<string, string | number>>,
): string {
  const text =
    typeof entry === "string"
      ? entry
      : (entry[new Intl.PluralRules(inLocale).select(Number(values.count))] ?? entry.other);

  return text.replace(/\{(\w+)\}/g, (placeholder: string, name: string) => {
    const value = values[name] ?? placeholder;
    if (typeof value === "number") return value.toLocaleString(inLocale);

    // An isolate (Unicode's UAX 9) keeps such a name from reordering a sentence that runs from left to right.
    return TURNS_TEXT.test(value) && !TURNS_TEXT.test(text) ? `\u2068${value}\u2069` : value;
  });
}

/** Gives the document its language and direction, and waits for the texts of the code that is loaded. */
export async function startWords(): Promise<void> {
  document.documentElement.lang = language();
  document.documentElement.dir = RIGHT_TO_LEFT.includes(language()) ? "rtl" : "ltr";
  await Promise.all(loading);
}

/** Waits for a lazy part and for its texts: `await withWords(import("./part"))`. */
export async function withWords<Part>(part: Promise<Part>): Promise<Part> {
  const loaded = await part;
  await Promise.all(loading);
  return loaded;
}

function wishedLanguage(): string | undefined {
  return new URLSearchParams(location.search).get("lang") ?? recall("language");
}

function languageOf(tag: string): Language | undefined {
  const [primary = ""] = tag.toLowerCase().split(/[-_]/);
  return Object.hasOwn(LANGUAGES, primary) ? (primary as Language) : undefined;
}
