// German, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  player: "Videoplayer",
  playerOf: "Videoplayer: {name}",
  play: "Abspielen",
  pause: "Pause",
  mute: "Ton ausschalten",
  unmute: "Ton einschalten",
  volume: "Lautstärke",
  position: "Position",
  elapsed: "{time} von {duration}",
  live: "● Live",
  settings: "Einstellungen",
  inset: "Bild im Bild",
  full: "Vollbild",
  quality: "Qualität",
  auto: "Automatisch",
  speed: "Geschwindigkeit",
  normal: "Normal",
  audio: "Ton",
  track: "Spur",
  subtitles: "Untertitel",
  off: "Aus",
  on: "An",
  original: "Original",
  originalAudio: "Originalton",
  automatic: "{name} (automatisch)",
  chapter: "Kapitel",
  forbidden: "Das Video ist hier nicht verfügbar, oder der Link ist abgelaufen.",
  notFound: "Dieses Video gibt es nicht mehr.",
  notReady: "Dieses Video ist noch nicht bereit.",
  offline: "Gerade nicht live.",
  network: "Das Video lädt nicht. Neuer Versuch …",
  unsupported: "Dieser Browser kann dieses Video nicht abspielen.",
};
