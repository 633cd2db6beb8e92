// Spanish, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  hostEnded: "El anfitrión ha finalizado la reunión.",
  hostEndedAdvice: "Ha terminado para todos. Puedes cerrar esta página.",
  noHost: "El anfitrión aún no ha llegado.",
  noHostAdvice: "Mantén esta página abierta. Entrarás en cuanto llegue un anfitrión.",
};
