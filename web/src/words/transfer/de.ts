// German, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  heading: "An ein anderes Konto übertragen",
  transfer: "Übertragen",
  newOwner: "Benutzername des neuen Eigentümers",
  newOwnerHint: "Namen eingeben und aus der Liste wählen",
  room: "Ein Raum wird mit Whiteboard und Aufnahmen übertragen, und die Links bleiben. Sein Anruf endet, ebenso Links für Gastgeber und befristete Links.",
  stream:
    "Ein Stream wird mit seinen Aufnahmen übertragen, und die Links bleiben. Er bekommt einen neuen Schlüssel, sodass eine laufende Sendung endet.",
  youLose: "Nur der neue Eigentümer oder ein Betreiber kann ihn zurückgeben.",
  noAccount: "Kein Konto hat diesen Benutzernamen.",
  mayNotOwn: "Der neue Eigentümer muss Meetings starten dürfen. Das entscheidet der Betreiber dieses Dienstes.",
  blocked: "Dieses Konto hat Sie blockiert.",
  isFull: "Dieses Konto hat zu viele Räume, Streams oder Folien. Dort muss zuerst etwas gelöscht werden.",
};
