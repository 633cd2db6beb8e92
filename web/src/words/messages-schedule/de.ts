// German, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  scheduledMessages: "Geplante Nachrichten",
  noneScheduled: "In diesem Chat sind keine Nachrichten geplant.",
  schedule: "Planen",
  sendAt: "Datum und Uhrzeit",
  inAnHour: "In einer Stunde",
  tomorrowMorning: "Morgen früh",
  sendNow: "Jetzt senden",
  change: "Ändern",
  cancelSending: "Nicht senden",
  reallyCancel: "Wirklich löschen?",
  notSent: "Nicht gesendet: {reason}",
  timePassed: "Dieser Zeitpunkt ist vorbei. Wählen Sie einen späteren.",
  timeTooFar: "Eine Nachricht lässt sich höchstens ein Jahr im Voraus planen.",
  clockWrong: "Die Uhr dieses Geräts geht falsch. Jetzt ist {time}.",
  textMissing: "Die Nachricht hat keinen Text.",
  tooMany: "Es sind zu viele Nachrichten geplant. Senden oder löschen Sie zuerst eine.",
  alreadySent: "Diese Nachricht wurde schon gesendet.",
};
