// Spanish, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  rules: "Reglas para invitados",
  rulesNote:
    "Se aplican al instante, también en las salas para grupos, y se mantienen para la próxima reunión en esta sala.",
  onlyHostsShare: "Solo los anfitriones comparten pantalla",
  onlyHostsWrite: "Solo los anfitriones escriben en el chat",
  onlyHostsDraw: "Solo dibujan los anfitriones y quienes ellos elijan",
  mutedOnEntry: "Silenciar a los invitados ahora y al entrar; pueden reactivar el micrófono",
  waitForHost: "Los invitados esperan a que llegue un anfitrión",
  joinedMuted: "Los invitados entran silenciados. Puedes activar el micrófono.",
  sharingClosed: "Ahora solo los anfitriones pueden compartir pantalla.",
  makeCoHost: "Nombrar coanfitrión",
  unmakeCoHost: "Quitar el rol de coanfitrión",
  youAreCoHost: "Ahora eres coanfitrión. Tus herramientas están en «Más».",
  youAreNoCoHost: "Ya no eres coanfitrión.",
  stopCamera: "Apagar la cámara",
  stopScreen: "Detener la pantalla compartida",
  cameraStoppedBy: "{name} ha apagado tu cámara.",
  screenStoppedBy: "{name} ha detenido tu pantalla compartida.",
  cameraStopped: "Un anfitrión ha apagado tu cámara.",
  screenStopped: "Un anfitrión ha detenido tu pantalla compartida.",
  endForAll: "Finalizar para todos",
  endQuestion: "¿Finalizar la reunión para todos?",
  endText:
    "Se desconecta a todos. Las salas para grupos se cierran, la emisión en directo termina y la grabación se detiene y se conserva. El chat termina: guarda lo que aún necesites de él y de la pizarra.",
  youEnded: "Has finalizado la reunión.",
  youEndedAdvice: "Ha terminado para todos.",
  recordingAtOwner: "El propietario de la sala encuentra la grabación en la página de inicio, en Grabaciones.",
  recordingAtOperator: "La grabación se conserva. El operador de este servidor puede dártela.",
  endTextOwned:
    "Se desconecta a todos. Las salas para grupos se cierran, la emisión en directo termina y la grabación se detiene. El chat termina: guarda lo que aún necesites de él. La pizarra se conserva, y el propietario de la sala encuentra las grabaciones en la página de inicio.",
  downloadFirst:
    "Para descargar la grabación, detenla primero y espera a que esté lista. Después de la llamada, solo el operador del servidor puede dártela.",
  rename: "Cambiar el nombre",
  renameTitle: "Cambiar el nombre de {name}",
  newName: "Nombre nuevo",
  renameNote: "Todos verán este nombre hasta que termine la reunión.",
};
