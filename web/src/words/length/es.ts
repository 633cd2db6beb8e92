// Spanish, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  bytes: "Es demasiado largo. Caben {count} bytes como máximo, y algunas letras ocupan varios.",
  characters: "Es demasiado largo. Caben {count} caracteres como máximo.",
};
