// German, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  name: "Name",
  state: "Zustand",
  managedIn: "Verwaltet in",
  inFiles: "Konfigurationsdateien",
  inCluster: "Konsole und API",
  manual: "Mehr im Handbuch",
  save: "Speichern",
  saved: "Für alle Knoten gespeichert.",
  endAccess: "Zugang beenden",
  aboutApplications:
    "Eine Anwendung ist ein Kunde oder ein Projekt. Der Anwendung shop gehören die Räume, Streams und Nutzer, deren Namen mit shop-- beginnen, und ihre Schlüssel erreichen nichts anderes.",
  noApplications: "Es gibt noch keine Anwendungen.",
  noApplicationsAdvice: "Ein Admin kann hier eine anlegen.",
  allApplications: "Alle Anwendungen",
  noSuchApplication: "Es gibt keine Anwendung {name}. Wählen Sie eine aus der Liste aller.",
  createApplication: "Anwendung anlegen",
  nameRule: "Kleinbuchstaben, Ziffern und einzelne Bindestriche, mit einem Buchstaben am Anfang",
  adopt: "Vorhandene Namen mit ihrem Präfix übernehmen",
  active: "Aktiv",
  suspended: "Gesperrt",
  deleting: "Wird gelöscht",
  removed: "Entfernt",
  atLimit: "Am Limit abgewiesen",
  beingRefused:
    "Am Limit, sodass neue Nutzung abgewiesen wird: {names}. Öffnen Sie die Anwendung, um das Limit zu sehen.",
  reachedNote:
    "Neue Nutzung wird abgewiesen bei: {limits}. Erhöhen Sie das Limit, oder warten Sie, bis die Nutzung sinkt oder der Monat endet.",
  suspendedNote: "Nichts von dieser Anwendung funktioniert, bis ein Admin sie entsperrt. Ihre Daten bleiben erhalten.",
  deletingNote: "Ihre Daten werden entfernt. Danach verschwindet sie aus der Liste.",
  removedNote:
    "Ihr Abschnitt steht nicht mehr in der Konfiguration, und ihre Daten bleiben erhalten. Fügen Sie ihn wieder ein, oder löschen Sie die Anwendung.",
  fromFile:
    "Ihre Limits und Webhooks stehen im Abschnitt {section} der Konfiguration. Ändern Sie sie dort auf jedem Knoten, und laden Sie neu.",
  limitsAndUse: "Limits und ihre Nutzung",
  limitUse: "{limit}: {used} von {maximum}",
  noLimit: "Kein Limit",
  settings: "Limits und Webhooks",
  aboutLimits:
    "Am Limit wird neue Nutzung abgewiesen, laufende Anrufe und Encoder bleiben verbunden. Ein leeres Feld setzt kein Limit, und 0 erlaubt nichts.",
  inGibibytes: "{limit} (GiB)",
  inMinutes: "{limit} (Minuten)",
  usedNow: "Genutzt: {used}",
  subAppId: "SubAppId in der API von Tencent Cloud",
  webhookUrls: "Webhook-URLs, eine pro Zeile",
  signUp: "Personen dürfen selbst Konten mit ihrem Präfix anlegen",
  suspend: "Sperren",
  reallySuspend: "Wirklich sperren?",
  aboutSuspend:
    "Das Sperren beendet sofort ihre Anrufe, Streams und Chatverbindungen und weist ihre Schlüssel, Anmeldungen und Links ab. Ihre Daten bleiben erhalten, und Sie können sie entsperren.",
  resume: "Entsperren",
  aboutResume: "Das Entsperren lässt ihre Schlüssel und Nutzer wieder herein.",
  endLinks: "Alle ihre Links beenden",
  reallyEndLinks: "Wirklich endgültig beenden?",
  aboutEndLinks:
    "Beenden Sie nach einem Leck die Streamschlüssel und Zuschauerlinks ihrer Streams und die Videolinks, die ihre Schlüssel angefordert haben. Ihre API-Schlüssel gelten weiter und können neue Links anfordern. Links, die Schlüssel aus der Konfiguration signiert haben, bleiben gültig.",
  linksEnded: "Ihre Links sind beendet.",
  deleteApplication: "Anwendung löschen",
  aboutDelete:
    "Das Löschen entfernt ihre Konten, Nachrichten, Dateien und Videos endgültig. Ihre Nutzungsdaten bleiben erhalten. Ihr Name kann nie wieder verwendet werden.",
  suspendFirst: "Sperren Sie sie zuerst, um sie zu löschen.",
  typeName: "Zur Bestätigung „{name}“ eingeben",
  apiKey: "API-Schlüssel",
  secret: "Geheimnis",
  secretNote:
    "Das Geheimnis wird nur jetzt angezeigt. Kopieren Sie es in das Backend, das Tokens signiert. Geht es verloren, erneuern Sie den Schlüssel.",
  aboutKeys:
    "Öffnen Sie einen Schlüssel, um ihn einzuschränken, zu erneuern oder zu widerrufen. Ein Schlüssel des ganzen Servers erreicht jede Anwendung; geben Sie ihn nie einem Kunden.",
  noKeys: "Es gibt keine Schlüssel.",
  allKeys: "Alle API-Schlüssel",
  noSuchKey: "Es gibt keinen Schlüssel {name}. Wählen Sie einen aus der Liste aller.",
  createKey: "Schlüssel anlegen",
  optionalName: "Name (optional)",
  belongsTo: "Gehört zu",
  choose: "Auswählen …",
  wholeCluster: "Ganzer Server",
  grants: "Rechte",
  allGrants: "Alle",
  someGrants: "Nur die gewählten",
  aboutGrants: "Die Tokens des Schlüssels verlieren ein Recht, das Sie entziehen, auch die schon signierten.",
  valid: "Gültig",
  rotating: "Gültig, mit zwei Geheimnissen",
  revoked: "Widerrufen",
  lastUse: "Letzte Nutzung",
  lastUsed: "Letzte Nutzung: {time}",
  noUse: "Keine erfasst",
  createdAt: "Angelegt am {time}",
  keyFromFile:
    "Dieser Schlüssel steht in den Konfigurationsdateien der Knoten. Sobald Sie ihn hier ändern, verwaltet ihn der Cluster, und sein Eintrag in den Dateien zählt nicht mehr.",
  removedKeyNote:
    "Dieser Schlüssel steht nicht mehr in den Konfigurationsdateien. Widerrufen Sie ihn, um zu beenden, was von ihm bleibt, etwa Anmeldungen.",
  revokedNote:
    "Dieser Schlüssel ist endgültig widerrufen, und sein Name bleibt vergeben. Legen Sie an seiner Stelle einen neuen an.",
  newSecret: "Neues Geheimnis",
  aboutRotate:
    "Das Erneuern gibt dem Schlüssel ein neues Geheimnis. Mit dem alten signierte Tokens und Einladungslinks enden nach der Übergangszeit; Anmeldungen, Zuschauerlinks und Streamschlüssel gelten weiter. Nach einem Leck widerrufen Sie den Schlüssel stattdessen.",
  overlap: "Das alte Geheimnis gilt noch",
  noOverlap: "Gar nicht mehr",
  previousUntil: "Das vorige Geheimnis gilt bis {time}. Ein Erneuern ohne Übergangszeit beendet es sofort.",
  rotate: "Erneuern",
  reallyRotate: "Wirklich erneuern?",
  aboutRevoke:
    "Das Widerrufen beendet den Schlüssel und alles, was von ihm stammt, sofort und endgültig: Tokens, Anmeldungen, Verbindungen, Streams, Stream-Schlüssel von Räumen, geplante Nachrichten, Links und Push-Ziele. Seine Zuweisungsregeln zeichnen nicht mehr auf.",
  revoke: "Widerrufen",
  reallyRevoke: "Wirklich widerrufen?",
};
