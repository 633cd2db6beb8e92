// Spanish, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  scheduledMessages: "Mensajes programados",
  noneScheduled: "No hay mensajes programados en este chat.",
  schedule: "Programar",
  sendAt: "Fecha y hora",
  inAnHour: "Dentro de una hora",
  tomorrowMorning: "Mañana por la mañana",
  sendNow: "Enviar ahora",
  change: "Cambiar",
  cancelSending: "Cancelar el envío",
  reallyCancel: "¿Eliminarlo de verdad?",
  notSent: "No enviado: {reason}",
  timePassed: "Esa hora ya pasó. Elige una posterior.",
  timeTooFar: "Un mensaje se puede programar con un año de antelación como máximo.",
  clockWrong: "El reloj de este dispositivo está mal. Ahora es {time}.",
  textMissing: "El mensaje no tiene texto.",
  tooMany: "Hay demasiados mensajes programados. Envía o cancela uno primero.",
  alreadySent: "Este mensaje ya se envió.",
};
