// All that the components take from the messages page.

export { hue, initials } from "../../../src/call/model";
export { connectionText } from "../../../src/messages/connection_text";
export { failureText, refusalText } from "../../../src/messages/failure";
export {
  clock,
  lastLine,
  lineText,
  messageText,
  tipText,
  title,
  when,
  writingText,
} from "../../../src/messages/format";
export { layOut, progress, quote } from "../../../src/messages/layout";
export { parseMarkup, plainText, type Span } from "../../../src/messages/markup";
export { deleteOwn, REACTIONS, REASONS, senderRights } from "../../../src/messages/offers";
export { CHARS_MAX } from "../../../src/messages/write/limits";
export { t as common } from "../../../src/words/common";
export { t as contacts } from "../../../src/words/contacts";
export { t } from "../../../src/words/messages";
export { t as later } from "../../../src/words/messages-later";
