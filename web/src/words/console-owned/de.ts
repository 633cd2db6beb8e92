// German, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  ownedRooms: "Räume, die Konten gehören",
  meetings: "Meetings",
  title: "Titel",
  owner: "Besitzer",
  participants: "Teilnehmer",
  suspended: "ausgesetzt",
  remove: "Löschen",
  reallyRemove: "Samt Aufnahmen löschen?",
  mayStartMeetings: "Darf Meetings starten",
  mark: "Meetings erlauben",
  unmark: "Meetings verbieten",
  reallyUnmark: "Seine Meetings beenden und Links sperren?",
  mayOwn: "Dieses Konto darf Räume besitzen und darin aufnehmen und streamen.",
  mayNotOwn: "Dieses Konto darf keine Räume besitzen.",
  markIgnored: "Die Schaltfläche wirkt nicht, solange meetings.owners „{value}“ ist.",
  disableWarning:
    "{user} wird abgemeldet. Die Links zu Räumen, Streams und Aufnahmen des Kontos ruhen, bis Sie es wieder entsperren.",
  eraseWarning:
    "{user} wird endgültig gelöscht, samt Nachrichten, Dateien, Anrufen, Räumen, Streams und Aufnahmen. Die Gruppen gehen an andere Mitglieder über.",
  itsRooms: "Räume: {titles}",
  itsStreams: "Streams: {titles}",
  itsRecordings: "Aufnahmen: {number}",
  itsGroups:
    "Gruppen: {titles}. Um zu bestimmen, wer sie erhält, drücken Sie vorher unter „Gruppen“ „Mitglieder“ und „Zum Eigentümer machen“.",
  transferFirst: "Um sie samt Links zu behalten, übertragen Sie sie vorher: Drücken Sie „Meetings“ neben dem Konto.",
  otherRoomsOfTitle:
    "Diese Links gelten nicht für die Räume, die Konten unter diesem Titel besitzen. Wählen Sie dafür einen davon:",
};
