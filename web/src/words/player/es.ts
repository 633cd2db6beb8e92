// Spanish, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  player: "Reproductor de vídeo",
  playerOf: "Reproductor de vídeo: {name}",
  play: "Reproducir",
  pause: "Pausar",
  mute: "Silenciar",
  unmute: "Activar sonido",
  volume: "Volumen",
  position: "Posición",
  elapsed: "{time} de {duration}",
  live: "● En directo",
  settings: "Ajustes",
  inset: "Imagen en imagen",
  full: "Pantalla completa",
  quality: "Calidad",
  auto: "Automática",
  speed: "Velocidad",
  normal: "Normal",
  audio: "Audio",
  track: "Pista",
  subtitles: "Subtítulos",
  off: "No",
  on: "Sí",
  original: "original",
  originalAudio: "Original",
  automatic: "{name} (automático)",
  chapter: "Capítulo",
  forbidden: "El vídeo no está disponible aquí o su enlace ha caducado.",
  notFound: "Este vídeo ya no existe.",
  notReady: "Este vídeo aún no está listo.",
  offline: "No está en directo ahora.",
  network: "No se puede cargar el vídeo. Reintentando…",
  unsupported: "Este navegador no puede reproducir este vídeo.",
};
