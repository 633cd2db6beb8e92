// Spanish, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  messages: "Mensajes",
  message: "Mensaje",
  placeholder: "Mensaje para todos",
  tooLong: "El mensaje es demasiado largo: {length} de {max} caracteres.",
  send: "Enviar",
  you: "Tú",
  emptyUnkept: "Aún no hay mensajes. Llegan a quienes están aquí ahora y no se guardan.",
  emptyKept: "Aún no hay mensajes. Llegan a todos; quien entre después verá los más recientes.",
  notSent: "No se envió el mensaje. Inténtalo de nuevo.",
  onAir: "En directo: los espectadores leen lo que escribas aquí.",
  onlyHostsWrite: "Ahora solo los anfitriones pueden escribir aquí.",
  chatOf: "Chat de esta sala: {room}",
  placeholderRoom: "Mensaje para esta sala",
  viewer: "Espectador",
  deleteOf: "Eliminar el mensaje de {name}",
  notDeleted: "No se eliminó el mensaje. Inténtalo de nuevo.",
};
