// German, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  off: "Das Telefon ist aus. Der Schlüssel sip.secret schaltet es ein.",
  current: "Laufende Anrufe",
  noCurrent: "Kein Anruf läuft.",
  refused: "Abgewiesene Anrufe",
  noRefused: "Kein Anruf wurde abgewiesen.",
  unreached: "Die Abweisungen dieser Knoten fehlen: {nodes}",
  ended: "Letzte Anrufe",
  noEnded: "Noch kein Anruf ist beendet.",
  time: "Zeit",
  direction: "Richtung",
  inbound: "Eingehend",
  outbound: "Ausgehend",
  from: "Von",
  to: "An",
  room: "Raum",
  node: "Knoten",
  answered: "Angenommen",
  source: "Quelladresse",
  count: "Anzahl",
  status: "SIP-Status",
  codec: "Codec",
  lost: "Verlorene Pakete",
  cause: "Ursache",
};
