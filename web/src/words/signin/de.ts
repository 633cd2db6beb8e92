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
  addOperator: "Legen Sie für die Anmeldung mit Passwort einen Betreiber an:",
  noOperator:
    "Es gibt noch keinen Betreiber. Öffnen Sie den Link, den die Installation ausgegeben hat. Auf dem Server gibt dieser Befehl einen neuen aus:",
  setupTitle: "Ersten Betreiber anlegen",
  setupIntro:
    "Sie werden Admin dieser Konsole. Legen Sie dort danach Konten für Besprechungen und Chats an, auch für sich selbst.",
  nameHint: "Ohne Leerzeichen.",
  passwordHint: "Mindestens 8 Zeichen.",
  passwordLength: "Das Passwort ist zu kurz oder zu lang.",
  setUp: "Betreiber anlegen und anmelden",
  noHttps:
    "Diese Adresse hat kein HTTPS: Ihr Passwort wird unverschlüsselt übertragen, und Browser erlauben hier weder Kamera noch Mikrofon.",
  httpsHow: "HTTPS einrichten",
  linkUsed: "Dieser Link gilt nicht mehr: Der erste Betreiber wurde schon angelegt.",
  linkUsedAdvice: "Melden Sie sich an. Ohne Zugang führen Sie auf dem Server dies aus:",
  linkExpired: "Dieser Link ist abgelaufen.",
  linkWrong: "Dieser Link ist unvollständig oder gehört zu einem anderen Server.",
  freshLinkAdvice: "Auf dem Server gibt dies einen neuen aus:",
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
