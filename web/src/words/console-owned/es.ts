// Spanish, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  ownedRooms: "Salas que pertenecen a cuentas",
  meetings: "Reuniones",
  title: "Título",
  owner: "Propietario",
  participants: "Participantes",
  suspended: "suspendida",
  remove: "Eliminar",
  reallyRemove: "¿Eliminarla con sus grabaciones?",
  mayStartMeetings: "Puede iniciar reuniones",
  mark: "Permitir reuniones",
  unmark: "Prohibir reuniones",
  reallyUnmark: "¿Terminar sus reuniones y desactivar sus enlaces?",
  mayOwn: "Esta cuenta puede tener salas, y grabar y emitir en ellas.",
  mayNotOwn: "Esta cuenta no puede tener salas.",
  markIgnored: "El botón no tiene efecto mientras meetings.owners sea «{value}».",
  disableWarning:
    "Se cierra la sesión de {user}. Los enlaces a sus salas, emisiones y grabaciones dejan de funcionar hasta que vuelvas a activar la cuenta.",
  eraseWarning:
    "{user} se borra definitivamente, con sus mensajes, archivos, llamadas, salas, emisiones y grabaciones. Sus grupos pasan a otros miembros.",
  itsRooms: "Salas: {titles}",
  itsStreams: "Emisiones: {titles}",
  itsRecordings: "Grabaciones: {number}",
  itsGroups:
    "Grupos: {titles}. Para elegir quién los hereda, abre antes «Grupos» y pulsa «Miembros» y «Hacer propietario».",
  transferFirst: "Para conservarlas con sus enlaces, transfiérelas antes: pulsa «Reuniones» junto a la cuenta.",
  otherRoomsOfTitle:
    "Estos enlaces no son para las salas que tienen las cuentas con este título. Para una de ellas, elígela:",
};
