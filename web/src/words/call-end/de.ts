// German, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  title: "Anruf beendet",
  over: "Der Anruf ist vorbei.",
  refused: "Der Anruf ist vorbei, oder Sie haben keinen Zugang mehr.",
  removed:
    "Sie wurden aus dem Anruf entfernt. Ihre Anmeldung ist beendet, oder Sie dürfen an dieser Unterhaltung nicht mehr teilnehmen.",
  elsewhere: "Der Anruf geht in einem anderen Tab oder auf einem anderen Gerät weiter.",
};
