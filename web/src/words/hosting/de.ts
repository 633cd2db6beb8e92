// German, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  rules: "Regeln für Gäste",
  rulesNote: "Sie gelten sofort, auch in Gruppenräumen, und bleiben für das nächste Meeting in diesem Raum.",
  onlyHostsShare: "Nur Hosts teilen ihren Bildschirm",
  onlyHostsWrite: "Nur Hosts schreiben im Chat",
  onlyHostsDraw: "Nur Hosts und von ihnen Gewählte zeichnen",
  mutedOnEntry: "Gäste jetzt und beim Beitritt stummschalten; sie können es aufheben",
  waitForHost: "Gäste warten, bis ein Host da ist",
  joinedMuted: "Gäste treten stumm bei. Sie können Ihr Mikrofon einschalten.",
  sharingClosed: "Jetzt dürfen nur noch Hosts den Bildschirm teilen.",
  makeCoHost: "Zum Co-Host machen",
  unmakeCoHost: "Co-Host-Rolle entziehen",
  youAreCoHost: "Sie sind jetzt Co-Host. Ihre Werkzeuge stehen unter „Mehr“.",
  youAreNoCoHost: "Sie sind kein Co-Host mehr.",
  stopCamera: "Kamera ausschalten",
  stopScreen: "Bildschirmfreigabe beenden",
  cameraStoppedBy: "{name} hat Ihre Kamera ausgeschaltet.",
  screenStoppedBy: "{name} hat Ihre Bildschirmfreigabe beendet.",
  cameraStopped: "Ein Host hat Ihre Kamera ausgeschaltet.",
  screenStopped: "Ein Host hat Ihre Bildschirmfreigabe beendet.",
  endForAll: "Für alle beenden",
  endQuestion: "Das Meeting für alle beenden?",
  endText:
    "Alle werden getrennt. Gruppenräume schließen, ein Livestream endet, und eine Aufnahme stoppt und bleibt erhalten. Der Chat endet; sichern Sie, was Sie daraus und vom Whiteboard noch brauchen.",
  youEnded: "Sie haben das Meeting beendet.",
  youEndedAdvice: "Es ist für alle vorbei.",
  recordingAtOwner: "Wem der Raum gehört, findet die Aufnahme auf der Startseite unter „Aufnahmen“.",
  recordingAtOperator: "Die Aufnahme bleibt erhalten. Der Betreiber dieses Servers kann sie Ihnen geben.",
  endTextOwned:
    "Alle werden getrennt. Gruppenräume schließen, ein Livestream endet, und eine Aufnahme stoppt. Der Chat endet; sichern Sie, was Sie daraus noch brauchen. Das Whiteboard bleibt, und wem der Raum gehört, findet die Aufnahmen auf der Startseite.",
  downloadFirst:
    "Um die Aufnahme herunterzuladen, stoppen Sie sie zuerst und warten Sie, bis sie fertig ist. Nach dem Anruf kann nur der Betreiber des Servers sie Ihnen geben.",
  rename: "Umbenennen",
  renameTitle: "{name} umbenennen",
  newName: "Neuer Name",
  renameNote: "Alle sehen diesen Namen bis zum Ende des Meetings.",
};
