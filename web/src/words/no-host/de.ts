// German, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  hostEnded: "Der Host hat das Meeting beendet.",
  hostEndedAdvice: "Es ist für alle vorbei. Sie können diese Seite schließen.",
  noHost: "Der Host ist noch nicht da.",
  noHostAdvice: "Lassen Sie diese Seite offen. Sie treten bei, sobald ein Host da ist.",
};
