// German, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  bytes: "Das ist zu lang. Es passen höchstens {count} Bytes, und manche Zeichen brauchen mehrere.",
  characters: "Das ist zu lang. Es passen höchstens {count} Zeichen.",
};
