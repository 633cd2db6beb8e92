// German, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  copy: "Kopieren",
  copied: "Kopiert.",
  notCopied: "Markieren und kopieren Sie den Text selbst.",
  open: "Öffnen",
  createLink: "Link erstellen",
  validFor: "Gültig für",

  createAccount: "Konto erstellen",
  userName: "Benutzername",
  userNameHint: "Bis zu 64 Buchstaben ohne Umlaute, Ziffern und -_.@+=|~",
  displayName: "Anzeigename (optional)",
  userTaken: "Der Benutzername {user} ist vergeben.",
  userTakenAdvice:
    "Wählen Sie einen anderen, oder setzen Sie das Passwort zurück, falls Sie das Konto gerade erstellt haben. Ein gelöschtes Konto behält seinen Namen.",
  resetPassword: "Passwort zurücksetzen",
  reallyReset: "Wirklich zurücksetzen und überall abmelden?",
  passwordOf: "Passwort von {user}",
  loginPage: "Anmeldeseite",
  passwordNote: "Das Passwort wird nur jetzt angezeigt. Nach der Anmeldung lässt es sich ändern.",

  anyRoom: "Beliebiger Raum, offen oder nicht",
  allRooms: "Alle Räume",
  linksAndKeys: "Links und Streamschlüssel",
  inviteLinks: "Einladungslinks",
  linkFor: "Link für",
  hosts: "Hosts",
  guests: "Gäste",
  hostLink: "Link für Hosts",
  guestLink: "Link für Gäste",
  hostLinkNote:
    "Wer diesen Link hat, ist bis {time} Host und kann einlassen, entfernen, aufzeichnen und einladen. Er wird nur jetzt angezeigt.",
  guestLinkNote: "Wer diesen Link hat, kann bis {time} ohne Konto beitreten. Er wird nur jetzt angezeigt.",
  hostRevoke: "Alle Host-Links widerrufen",
  guestRevoke: "Alle Gast-Links widerrufen",
  reallyRevoke: "Wirklich widerrufen?",
  hostRevoked: "Die Host-Links funktionieren nicht mehr.",
  guestRevoked: "Die Gast-Links funktionieren nicht mehr.",
  participantsStay: "Wer im Anruf ist, bleibt dort, bis Sie die Person entfernen.",

  streamKeys: "Streamschlüssel",
  streamKeysAbout:
    "Mit einem Streamschlüssel sendet ein Encoder wie OBS in diesen Raum. Was er sendet, ist auch ein Livestream, dessen Zuschauerseite niemanden sonst aus dem Raum zeigt.",
  keysAreInRooms: "Streamschlüssel für OBS unter Räume erstellen",
  nameInCall: "Name im Anruf",
  createKey: "Streamschlüssel erstellen",
  noKeys: "Dieser Raum hat keinen Streamschlüssel.",
  state: "Zustand",
  created: "Erstellt",
  showKey: "Schlüssel zeigen",
  hideKey: "Schlüssel verbergen",
  delete: "Löschen",
  reallyDelete: "Wirklich löschen?",
  server: "Server",
  streamKey: "Streamschlüssel",
  keyNote:
    "Öffnen Sie in OBS Einstellungen, dann Stream, und wählen Sie die Plattform Benutzerdefiniert. Wer den Schlüssel hat, kann in diesen Raum senden, bis Sie ihn löschen.",
  whipKeyNote:
    "Wählen Sie in OBS die Plattform WHIP, und geben Sie den Schlüssel als Bearer-Token ein. Wer den Schlüssel hat, kann in diesen Raum senden, bis Sie ihn löschen.",
  keyUnreadable:
    "Dieser Schlüssel gilt noch, kann aber nicht angezeigt werden: Der API-Schlüssel, der ihn erstellt hat, wurde entfernt.",

  watchPage: "Zuschauerseite",
  viewerLink: "Link für Zuschauer",
  viewerLinkNote: "Wer diesen Link hat, kann diesen Stream und seine Aufzeichnungen bis {time} ohne Konto ansehen.",
  viewerLinkOpenNote:
    "Die Wiedergabe ist auf diesem Server offen: Wer den Namen des Streams kennt, kann jederzeit zusehen.",
  streamHostLink: "Link für einen Host",

  share: "Teilen",
  playerPage: "Link zur Player-Seite",
  assetLinkOpenNote:
    "Die Wiedergabe ist auf diesem Server offen: Wer diesen Link hat, kann dieses Medium abspielen, bis es gesperrt oder gelöscht wird.",
  assetLinkNote:
    "Wer diesen Link hat, kann dieses Medium bis {time} ohne Konto abspielen und seine Dateien öffnen. Früher endet das nur, wenn es gesperrt oder gelöscht wird.",
  assetExpiresSooner: "Das Medium läuft schon vorher ab, am {time}.",
  uploading: "{name} wird hochgeladen…",
  uploaded: "{name} wurde hochgeladen.",
  notUploaded: "{name} wurde nicht hochgeladen. Der Grund steht oben auf der Seite.",

  keysOfAnyStream:
    "Öffnen Sie einen beliebigen Namen für seinen OBS-Schlüssel und seine Links. Den Stream muss es noch nicht geben.",
  keyAndLinks: "Streamschlüssel und Links",
  encoderKey: "Schlüssel für OBS",
  obsSettings: "Öffnen Sie in OBS die Einstellungen, dann Stream, und wählen Sie den Dienst Benutzerdefiniert.",
  encoderKeyNote:
    "Mit dem Schlüssel kann man diesen Stream bis {time} beginnen. Um das früher zu beenden, sperren Sie den Stream.",
  encoderKeyOpenNote: "Das Senden ist auf diesem Server offen: Wer den Namen des Streams kennt, kann ihn senden.",
  streamHostLinkNote:
    "Bis {time} kann man mit diesem Link auch die Seite bearbeiten, als Host schreiben und den Chat moderieren. Das endet früher, wenn Sie nicht mehr Admin sind. Er wird nur jetzt angezeigt.",
  streamHostRevoked: "Die Host-Links spielen den Stream nur noch ab.",
  streamChat: "Stummschaltungen und Sperren im Chat",
  nobodyRestricted: "Niemand ist stummgeschaltet oder gesperrt.",
  chatName: "Name",
  chatIdentity: "Kennung",
  chatMuted: "stumm",
  chatBanned: "gesperrt",
  slowModeIs: "Langsamer Modus: Zuschauer warten {pause} zwischen zwei Nachrichten.",
  endSlowMode: "Langsamen Modus beenden",

  whatToCreate: "Schlüssel oder Link",
  create: "Erstellen",
};
