// Arabic, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  player: "مشغل الفيديو",
  playerOf: "مشغل الفيديو: {name}",
  play: "تشغيل",
  pause: "إيقاف مؤقت",
  mute: "كتم الصوت",
  unmute: "تشغيل الصوت",
  volume: "مستوى الصوت",
  position: "الموضع",
  elapsed: "{time} من {duration}",
  live: "● مباشر",
  settings: "الإعدادات",
  inset: "صورة داخل صورة",
  full: "ملء الشاشة",
  quality: "الجودة",
  auto: "تلقائية",
  speed: "السرعة",
  normal: "عادية",
  audio: "الصوت",
  track: "مسار",
  subtitles: "الترجمة",
  off: "إيقاف",
  on: "تشغيل",
  original: "الأصل",
  originalAudio: "الصوت الأصلي",
  automatic: "{name} (تلقائي)",
  chapter: "الفصل",
  forbidden: "هذا الفيديو غير متاح هنا، أو انتهت صلاحية رابطه.",
  notFound: "لم يعد هذا الفيديو موجودًا.",
  notReady: "هذا الفيديو غير جاهز بعد.",
  offline: "لا يوجد بث مباشر حاليًا.",
  network: "تعذر تحميل الفيديو. جارٍ إعادة المحاولة…",
  unsupported: "لا يستطيع هذا المتصفح تشغيل هذا الفيديو.",
};
