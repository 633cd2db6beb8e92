// Spanish, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  unknownLink: "Este enlace no lleva a ninguna reunión.",
  unknownLinkAdvice: "Comprueba cómo está escrito. Si es correcto, se ha sustituido: pide el nuevo al anfitrión.",
  offerSignIn: "¿Tienes una cuenta? Inicia sesión.",
  youHost: "Esta es tu sala. Entras como anfitrión.",
  verifiedName: "Has iniciado sesión, así que entras con el nombre de tu cuenta.",
  loginEnded: "Se ha cerrado tu sesión.",
  loginEndedAdvice: "La reunión continúa. Inicia sesión en la página de inicio para volver a dirigirla.",
  calendarFile: "Añadir al calendario",
  nextMeeting: "Próxima reunión: {time}",
  signInHeading: "Iniciar sesión",
  lastingLink:
    "Este enlace es el mismo para todas las reuniones de esta sala. Su propietario puede sustituirlo en la página de inicio.",
  otherLinks: "Enlaces para anfitriones o que caducan",
  unreachable: "No se puede contactar con el servidor. Comprueba la conexión e inténtalo de nuevo.",
  signedOut: "Tu acceso ha terminado. Vuelve a cargar la página.",
  tooOften: "Ha habido demasiados intentos. Espera un minuto e inténtalo de nuevo.",
  gone: "Esto ya no existe. Vuelve a cargar la página.",
  stillRuns: "Detén primero la grabación y la emisión en directo.",
  mayNotOwn:
    "Tu cuenta no puede iniciar reuniones. El operador de este servicio puede permitirlo. Aun así puedes unirte a las reuniones de otros.",
  tooMany: "Se ha alcanzado un límite. Elimina una sala que ya no necesites o consulta al operador.",
  failed: "No ha funcionado.",
  signedOutInLobby: "Vuelve a cargar la página para iniciar sesión o entrar como invitado.",
};
