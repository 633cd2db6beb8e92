// Arabic, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  off: "الهاتف متوقف. يشغّله المفتاح sip.secret.",
  current: "المكالمات الجارية",
  noCurrent: "لا توجد مكالمة جارية.",
  refused: "المكالمات المرفوضة",
  noRefused: "لم تُرفض أي مكالمة.",
  unreached: "سجلات الرفض لهذه العقد ناقصة: {nodes}",
  ended: "آخر المكالمات",
  noEnded: "لم تنتهِ أي مكالمة بعد.",
  time: "الوقت",
  direction: "الاتجاه",
  inbound: "واردة",
  outbound: "صادرة",
  from: "من",
  to: "إلى",
  room: "الغرفة",
  node: "العقدة",
  answered: "وقت الرد",
  source: "عنوان المصدر",
  count: "العدد",
  status: "حالة SIP",
  codec: "الترميز",
  lost: "الحزم المفقودة",
  cause: "السبب",
};
