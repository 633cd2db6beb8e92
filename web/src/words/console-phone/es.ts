// Spanish, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  off: "El teléfono está desactivado. La clave sip.secret lo activa.",
  current: "Llamadas en curso",
  noCurrent: "No hay llamadas en curso.",
  refused: "Llamadas rechazadas",
  noRefused: "No se rechazó ninguna llamada.",
  unreached: "Faltan los rechazos de estos nodos: {nodes}",
  ended: "Últimas llamadas",
  noEnded: "Aún no ha terminado ninguna llamada.",
  time: "Hora",
  direction: "Sentido",
  inbound: "Entrante",
  outbound: "Saliente",
  from: "De",
  to: "A",
  room: "Sala",
  node: "Nodo",
  answered: "Contestada",
  source: "Dirección de origen",
  count: "Veces",
  status: "Estado SIP",
  codec: "Códec",
  lost: "Paquetes perdidos",
  cause: "Causa",
};
