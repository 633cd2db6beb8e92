// Arabic, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  title: "انتهت المكالمة",
  over: "لم تعد المكالمة جارية.",
  refused: "انتهت المكالمة أو لم يعد بإمكانك الانضمام إليها.",
  removed: "أُخرجت من المكالمة. انتهى تسجيل دخولك أو لم يعد بإمكانك المشاركة في هذه المحادثة.",
  elsewhere: "المكالمة مستمرة في علامة تبويب أخرى أو على جهاز آخر.",
};
