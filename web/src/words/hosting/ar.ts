// Arabic, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  hostTools: "أدوات المضيف",
  view: "العرض",
  inCall: "في هذه المكالمة",
  setup: "الإعداد والمساعدة",
  rules: "قواعد الضيوف",
  rulesNote: "تسري فورًا، وفي الغرف الفرعية أيضًا، وتبقى للاجتماع التالي في هذه الغرفة.",
  rulesNotYet: "تتوفر القواعد بعد اكتمال ترقية هذا الخادم.",
  onlyHostsShare: "المضيفون فقط يشاركون الشاشة",
  onlyHostsWrite: "المضيفون فقط يكتبون في الدردشة",
  onlyHostsDraw: "يرسم المضيفون ومن يختارونهم فقط",
  mutedOnEntry: "كتم الضيوف الآن وعند الانضمام؛ ويمكنهم إلغاء الكتم",
  waitForHost: "ينتظر الضيوف حتى يصل مضيف",
  joinedMuted: "ينضم الضيوف مكتومي الصوت. يمكنك إلغاء الكتم.",
  sharingClosed: "يمكن للمضيفين فقط مشاركة الشاشة الآن.",
  makeCoHost: "تعيين مضيفًا مشاركًا",
  unmakeCoHost: "إلغاء دور المضيف المشارك",
  youAreCoHost: "أنت الآن مضيف مشارك. أدواتك في «المزيد».",
  youAreNoCoHost: "لم تعد مضيفًا مشاركًا.",
  stopCamera: "إيقاف الكاميرا",
  stopScreen: "إيقاف مشاركة الشاشة",
  cameraStoppedBy: "أوقف {name} كاميرتك.",
  screenStoppedBy: "أوقف {name} مشاركة شاشتك.",
  cameraStopped: "أوقف أحد المضيفين كاميرتك.",
  screenStopped: "أوقف أحد المضيفين مشاركة شاشتك.",
  endForAll: "إنهاء للجميع",
  endQuestion: "إنهاء الاجتماع للجميع؟",
  endText:
    "سيُفصل الجميع. تُغلق الغرف الفرعية، وينتهي البث المباشر، ويتوقف التسجيل ويُحتفظ به. تنتهي الدردشة، فاحفظ ما تحتاجه منها ومن السبورة.",
};
