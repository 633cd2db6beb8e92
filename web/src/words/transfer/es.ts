// Spanish, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  heading: "Transferir a otra cuenta",
  transfer: "Transferir",
  newOwner: "Nombre de usuario del nuevo propietario",
  newOwnerHint: "Escribe un nombre y elige de la lista",
  room: "Una sala se transfiere con su pizarra y sus grabaciones, y sus enlaces se conservan. Su llamada termina, igual que los enlaces para anfitriones y los que caducan.",
  stream:
    "Una emisión se transfiere con sus grabaciones, y sus enlaces se conservan. Recibe una clave nueva, así que la emisión en curso termina.",
  youLose: "Solo el nuevo propietario o un operador puede devolverla.",
  noAccount: "Ninguna cuenta tiene este nombre de usuario.",
  mayNotOwn: "El nuevo propietario debe poder iniciar reuniones. Lo decide el operador de este servicio.",
  blocked: "Esta cuenta te ha bloqueado.",
  isFull: "Esta cuenta tiene demasiadas salas, emisiones o diapositivas. Su usuario debe eliminar algunas primero.",
};
