// Arabic, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  hostEnded: "أنهى المضيف الاجتماع.",
  hostEndedAdvice: "انتهى للجميع. يمكنك إغلاق هذه الصفحة.",
  noHost: "لم يصل المضيف بعد.",
  noHostAdvice: "أبقِ هذه الصفحة مفتوحة. ستنضم فور وصول مضيف.",
};
