// Spanish, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  title: "Consola de operadores",
  signInWith: "Iniciar sesión con {provider}",
  signIn: "Iniciar sesión",
  name: "Nombre",
  password: "Contraseña",
  useToken: "Usar un token",
  token: "Token",
  tokenHow: "Crea uno con este comando, en un nodo o donde esté configurada su clave de API:",
  openConsole: "Abrir la consola",
  addOperator: "Para iniciar sesión con contraseña, añade un operador:",
  noOperator:
    "Aún no hay ningún operador. Abre el enlace que mostró la instalación. En el servidor, este comando muestra uno nuevo:",
  setupTitle: "Crea el primer operador",
  setupIntro:
    "Serás admin de esta consola. Después, crea en ella cuentas para quienes se reúnan y chateen, también para ti.",
  nameHint: "Sin espacios.",
  passwordHint: "Al menos 8 caracteres.",
  passwordLength: "La contraseña es demasiado corta o demasiado larga.",
  setUp: "Crear el operador e iniciar sesión",
  noHttps:
    "Esta dirección no tiene HTTPS: tu contraseña viaja sin cifrar y los navegadores no permiten aquí cámara ni micrófono.",
  httpsHow: "Cómo configurar HTTPS",
  linkUsed: "Este enlace ya no sirve: el primer operador ya se ha creado.",
  linkUsedAdvice: "Inicia sesión. Si no tienes acceso, ejecuta esto en el servidor:",
  linkExpired: "Este enlace ha caducado.",
  linkWrong: "Este enlace está incompleto o es de otro servidor.",
  freshLinkAdvice: "En el servidor, esto muestra uno nuevo:",
  wrongPassword: "El nombre o la contraseña no son correctos.",
  wrongPasswordAdvice: "Comprueba ambos. Un administrador puede darte una contraseña nueva.",
  tooManyTries: "Demasiados intentos.",
  waitAMinute: "Espera un minuto y vuelve a intentarlo.",
  sessionEnded: "Tu sesión ha terminado.",
  signInAgain: "Ha caducado o tu cuenta ha cambiado. Vuelve a iniciar sesión.",
  refused: "No puedes iniciar sesión.",
  providerRefused: "El proveedor de identidad no ha iniciado tu sesión.",
  notStarted: "Este inicio de sesión no empezó en esta pestaña.",
  startAgain: "Intenta iniciar sesión de nuevo.",
};
