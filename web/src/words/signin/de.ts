// German, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  title: "Betreiberkonsole",
  signInWith: "Mit {provider} anmelden",
  signIn: "Anmelden",
  name: "Name",
  password: "Passwort",
  useToken: "Stattdessen ein Token verwenden",
  token: "Token",
  tokenHow:
    "Erstellen Sie eines mit diesem Befehl, auf einem Knoten oder dort, wo sein API-Schlüssel konfiguriert ist:",
  openConsole: "Konsole öffnen",
  firstOperator: "Legen Sie für die Anmeldung mit Passwort den ersten Betreiber an:",
  wrongPassword: "Name oder Passwort ist falsch.",
  wrongPasswordAdvice: "Prüfen Sie beides. Ein Admin kann Ihnen ein neues Passwort geben.",
  tooManyTries: "Zu viele Versuche.",
  waitAMinute: "Warten Sie eine Minute und versuchen Sie es dann erneut.",
  sessionEnded: "Ihre Sitzung ist beendet.",
  signInAgain: "Sie ist abgelaufen, oder Ihr Konto wurde geändert. Melden Sie sich erneut an.",
  refused: "Sie können sich nicht anmelden.",
  providerRefused: "Der Identitätsanbieter hat Sie nicht angemeldet.",
  notStarted: "Diese Anmeldung wurde nicht in diesem Tab begonnen.",
  startAgain: "Versuchen Sie erneut, sich anzumelden.",
};
