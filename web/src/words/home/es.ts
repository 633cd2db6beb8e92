// Spanish, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  heading: "Reuniones",
  startHeading: "Iniciar una reunión",
  signInNote: "Inicia sesión para empezar una reunión y ver tus salas y sus grabaciones.",
  signIn: "Iniciar sesión",
  signOut: "Cerrar sesión",
  newNote:
    "Has iniciado sesión como {user}. Cada reunión tiene una sala que conserva su enlace, diapositivas y grabaciones.",
  newMeeting: "Nueva reunión",
  newTitle: "Reunión del {time}",
  allRoomsUsed: "Tienes el máximo de salas por cuenta: {max}. Inicia una de ellas o elimina una en sus ajustes.",
  joinHeading: "Unirse a una reunión",
  linkOrCode: "Enlace o código",
  join: "Unirse",
  noCode: "Eso no es un enlace ni un código de este servicio.",
  noCodeAdvice: "Un código tiene diez letras y nunca lleva i, l ni o.",
  withToken: "Unirse con un token de acceso",
  yourRooms: "Tus salas",
  startMeeting: "Iniciar",
  copyLink: "Copiar enlace",
  copied: "Enlace copiado.",
  notCopied: "Selecciona el enlace y cópialo tú.",
  calendarFile: "Añadir al calendario",
  recordings: "Grabaciones",
  settings: "Ajustes",
  nextWeekly: "Cada semana; la próxima: {time}",
  inside: "Ahora en la llamada: {number}",
  suspended: "El enlace de esta sala no funciona mientras tu cuenta no pueda iniciar reuniones.",
  title: "Título",
  titleLength: "Un título tiene de 1 a {max} caracteres.",
  scheduled: "Fijar una hora",
  start: "Inicio",
  minutes: "Duración en minutos",
  timeZone: "Zona horaria",
  weekly: "Repetir cada semana",
  save: "Guardar",
  replaceLink: "Sustituir el enlace",
  replaceLinkWarning:
    "El enlace actual dejará de funcionar, también en los calendarios. Quienes estén en la llamada se quedan.",
  deleteRoom: "Eliminar la sala",
  deleteRoomWarning: "Su llamada termina. Su enlace, pizarra, diapositivas y grabaciones se eliminan para siempre.",
};
