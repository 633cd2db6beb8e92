// Spanish, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  accessEnded: "Este enlace o esta sesión ya no es válido.",
  notAllowed: "No tiene permiso para hacer esto.",
  badInput: "Algún dato es demasiado largo o no es válido.",
  badLength: "Algún dato está vacío o es demasiado largo.",
  tooLarge: "Es demasiado grande.",
  tooOften: "Demasiadas solicitudes. Espere un momento.",
  gone: "No existe o ya no existe.",
  limitReached: "Este servicio alcanzó su límite de uso.",
  tooMany: "Se alcanzó el límite.",
  notMember: "Esta cuenta no es miembro del grupo.",
  alreadyMember: "Esta cuenta ya es miembro.",
  notYet: "Funcionará cuando termine la actualización del servidor.",
  other: "El servidor respondió con el error {code}.",
};
