// Spanish, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  title: "Llamada finalizada",
  over: "La llamada ha terminado.",
  refused: "La llamada ha terminado o ya no tiene acceso a ella.",
  removed: "Se le ha retirado de la llamada. Su sesión ha terminado o ya no puede participar en esta conversación.",
  elsewhere: "La llamada continúa en otra pestaña o en otro dispositivo.",
};
