// Spanish, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  copy: "Copiar",
  copied: "Copiado.",
  notCopied: "Selecciona el texto y cópialo tú.",
  open: "Abrir",
  createLink: "Crear enlace",
  validFor: "Válido durante",

  createAccount: "Crear cuenta",
  userName: "Nombre de usuario",
  userNameHint: "Hasta 64 letras sin tilde, cifras y -_.@+=|~",
  displayName: "Nombre visible (opcional)",
  userTaken: "El nombre de usuario {user} ya existe.",
  userTakenAdvice:
    "Elige otro, o restablece la contraseña si acabas de crear la cuenta. Una cuenta eliminada conserva su nombre.",
  resetPassword: "Restablecer contraseña",
  reallyReset: "¿Restablecer y cerrar todas las sesiones?",
  passwordOf: "Contraseña de {user}",
  loginPage: "Página de inicio de sesión",
  passwordNote: "La contraseña solo se muestra ahora. El usuario puede cambiarla tras iniciar sesión.",

  anyRoom: "Cualquier sala, abierta o no",
  allRooms: "Todas las salas",
  linksAndKeys: "Enlaces y claves de emisión",
  inviteLinks: "Enlaces de invitación",
  linkFor: "Enlace para",
  hosts: "Anfitriones",
  guests: "Invitados",
  hostLink: "Enlace para anfitriones",
  guestLink: "Enlace para invitados",
  hostLinkNote:
    "Quien tenga este enlace es anfitrión hasta el {time} y puede admitir, expulsar, grabar e invitar. Solo se muestra ahora.",
  guestLinkNote: "Quien tenga este enlace puede unirse hasta el {time}, sin cuenta. Solo se muestra ahora.",
  hostRevoke: "Revocar todos los enlaces de anfitrión",
  guestRevoke: "Revocar todos los enlaces de invitado",
  reallyRevoke: "¿Revocar?",
  hostRevoked: "Los enlaces de anfitrión ya no funcionan.",
  guestRevoked: "Los enlaces de invitado ya no funcionan.",
  participantsStay: "Quienes están en la llamada siguen en ella hasta que los expulses.",

  streamKeys: "Claves de emisión",
  streamKeysAbout:
    "Con una clave de emisión, un codificador como OBS emite a esta sala. Lo que envía es también una emisión en directo, cuya página para espectadores no muestra a nadie más de la sala.",
  keysAreInRooms: "Crea una clave de emisión para OBS en Salas",
  nameInCall: "Nombre en la llamada",
  createKey: "Crear clave de emisión",
  noKeys: "Esta sala no tiene claves de emisión.",
  state: "Estado",
  created: "Creada",
  showKey: "Mostrar clave",
  hideKey: "Ocultar clave",
  delete: "Eliminar",
  reallyDelete: "¿Eliminar?",
  server: "Servidor",
  streamKey: "Clave de emisión",
  keyNote:
    "En OBS, abre Ajustes, luego Emisión, y elige el servicio Personalizado. Quien tenga la clave puede emitir a esta sala hasta que la elimines.",
  whipKeyNote:
    "En OBS, elige el servicio WHIP e introduce la clave como token de portador. Quien tenga la clave puede emitir a esta sala hasta que la elimines.",
  keyUnreadable: "Esta clave aún funciona, pero no se puede mostrar: se quitó la clave de API que la creó.",

  watchPage: "Página para espectadores",
  viewerLink: "Enlace para espectadores",
  viewerLinkNote: "Quien tenga este enlace puede ver esta emisión y lo grabado de ella hasta el {time}, sin cuenta.",
  viewerLinkOpenNote:
    "La reproducción es libre en este servidor: quien conozca el nombre de la emisión puede verla en cualquier momento.",
  streamHostLink: "Enlace para un anfitrión",

  share: "Compartir",
  playerPage: "Enlace a la página del reproductor",
  assetLinkOpenNote:
    "La reproducción es libre en este servidor: quien tenga este enlace puede reproducir este recurso hasta que se bloquee o elimine.",
  assetLinkNote:
    "Quien tenga este enlace puede reproducir este recurso y abrir sus archivos hasta el {time}, sin cuenta. Para impedirlo antes, bloquea o elimina el recurso.",
  assetExpiresSooner: "El recurso caduca antes, el {time}.",
  uploading: "Subiendo {name}…",
  uploaded: "Se subió {name}.",
  notUploaded: "No se subió {name}. La causa está al principio de la página.",

  keysOfAnyStream:
    "Abre cualquier nombre para obtener su clave para OBS y sus enlaces. La emisión no tiene que existir aún.",
  keyAndLinks: "Clave de emisión y enlaces",
  encoderKey: "Clave para OBS",
  obsSettings: "En OBS, abre Ajustes, luego Emisión, y elige el servicio Personalizado.",
  encoderKeyNote:
    "Quien tenga la clave puede iniciar esta emisión hasta el {time}. Para impedirlo antes, bloquea la emisión.",
  encoderKeyOpenNote:
    "La publicación está abierta en este servidor: quien conozca el nombre de la emisión puede enviarla.",
  streamHostLinkNote:
    "Hasta el {time}, quien tenga este enlace también puede editar la página, escribir como anfitrión y moderar su chat. Termina antes si dejas de ser administrador. Solo se muestra ahora.",
  streamHostRevoked: "Los enlaces de anfitrión ya solo reproducen la emisión.",
  streamChat: "Silenciados y expulsados del chat",
  nobodyRestricted: "No hay nadie silenciado ni expulsado.",
  chatName: "Nombre",
  chatIdentity: "Identidad",
  chatMuted: "silenciado",
  chatBanned: "expulsado",
  slowModeIs: "Modo lento: los espectadores esperan {pause} entre dos mensajes.",
  endSlowMode: "Terminar el modo lento",

  whatToCreate: "Clave o enlace",
  create: "Crear",
};
