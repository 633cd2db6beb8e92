// German, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  unknownLink: "Dieser Link führt zu keinem Meeting.",
  unknownLinkAdvice:
    "Prüfen Sie die Schreibweise. Stimmt sie, wurde er ersetzt: Bitten Sie den Gastgeber um den neuen.",
  offerSignIn: "Sie haben ein Konto? Melden Sie sich an.",
  youHost: "Das ist Ihr Raum. Sie treten als Gastgeber bei.",
  verifiedName: "Sie sind angemeldet und treten unter dem Namen Ihres Kontos bei.",
  loginEnded: "Sie wurden abgemeldet.",
  loginEndedAdvice: "Das Meeting geht weiter. Melden Sie sich auf der Startseite an, um es wieder zu leiten.",
  calendarFile: "Zum Kalender hinzufügen",
  nextMeeting: "Nächstes Meeting: {time}",
  signInHeading: "Anmelden",
  lastingLink:
    "Dieser Link gilt für jedes Meeting in diesem Raum. Der Besitzer des Raums kann ihn auf der Startseite ersetzen.",
  otherLinks: "Links für Gastgeber oder mit Ablauf",
  unreachable: "Der Server ist nicht erreichbar. Prüfen Sie die Verbindung und versuchen Sie es erneut.",
  signedOut: "Ihr Zugang ist beendet. Laden Sie die Seite neu.",
  tooOften: "Es gab zu viele Versuche. Warten Sie eine Minute und versuchen Sie es erneut.",
  gone: "Das gibt es nicht mehr. Laden Sie die Seite neu.",
  stillRuns: "Beenden Sie zuerst die Aufnahme und den Livestream.",
  mayNotOwn:
    "Ihr Konto darf keine Meetings starten. Der Betreiber dieses Dienstes kann das erlauben. An Meetings anderer können Sie trotzdem teilnehmen.",
  tooMany:
    "Eine Grenze ist erreicht. Löschen Sie einen Raum, den Sie nicht mehr brauchen, oder fragen Sie den Betreiber.",
  failed: "Das hat nicht geklappt.",
  signedOutInLobby: "Laden Sie die Seite neu, um sich anzumelden oder als Gast beizutreten.",
};
